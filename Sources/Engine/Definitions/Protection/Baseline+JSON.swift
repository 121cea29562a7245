// The baseline as JSON:
// `{"web":{"1766372400000":{"hosts":{"ntp":{"packets":3000,"bits":1200000,"sources":4}},"prefixes":{}}}}`, by the begin
// of each hour.

internal import Bytes
package import JSON
internal import Packets
package import Protection

extension Baseline: DefinitionValue {
    private static let millisecondsPerHour: Int64 = 3_600_000
    fileprivate static let scopes = [("hosts", true), ("prefixes", false)]
    /// Hours of a group: more than a week.
    private static let hoursMax = 400

    package init(json: JSONValue, _: inout [DefinitionWarning]) throws(DefinitionError) {
        let groups = try MemberReader(json, at: "", what: "an object with a member for each group")
        var hours: [Int: Hour] = [:]
        for group in groups.names where group != ProtectionState.member {
            guard let value = groups.value(group) else { continue }
            let times = try MemberReader(
                value, at: groups.place(of: group), what: "an object with a member for each hour")
            guard times.names.count <= Baseline.hoursMax else {
                throw DefinitionError(
                    .limitExceeded, at: groups.place(of: group), "at most \(Baseline.hoursMax) hours are allowed")
            }
            for time in times.names {
                guard let value = times.value(time) else { continue }
                guard let milliseconds = Int64(time), milliseconds >= 0 else {
                    throw DefinitionError(
                        .badValue, at: times.place(of: time),
                        "expected the start of an hour, in milliseconds since 1970")
                }
                let number = Int(milliseconds / Baseline.millisecondsPerHour)
                let members = try MemberReader(
                    value, at: times.place(of: time), what: "an object with hosts and prefixes")
                try hours[number, default: Hour()].add(group, members)
            }
        }
        self.init(hours: hours)
    }

    package var json: JSONValue {
        var groups: [String: JSONObject] = [:]
        for (number, hour) in hours.ordered(by: { $0.key < $1.key }) {
            for group in hour.groups {
                var object = JSONObject()
                for (scope, isOfHosts) in Baseline.scopes {
                    let loads = hour.loads.filter { $0.key.group == group && $0.key.isOfHosts == isOfHosts }
                    guard !loads.isEmpty else { continue }
                    var kinds = JSONObject()
                    for (series, load) in loads.ordered(by: { $0.key.kind.name < $1.key.kind.name }) {
                        kinds.set(series.kind.name, load.json)
                    }
                    object.set(scope, .object(kinds))
                }
                groups[group, default: JSONObject()].set(
                    "\(Int64(number) * Baseline.millisecondsPerHour)", .object(object))
            }
        }
        return .object(
            groups.ordered { $0.key < $1.key }.reduce(into: JSONObject()) { $0.set($1.key, .object($1.value)) })
    }
}

extension Baseline.Hour {
    fileprivate mutating func add(_ group: String, _ members: MemberReader) throws(DefinitionError) {
        groups.insert(group)
        for (scope, isOfHosts) in Baseline.scopes {
            guard let value = members.value(scope) else { continue }
            let kinds = try MemberReader(
                value, at: members.place(of: scope), what: "an object with a member for each kind")
            for name in kinds.names {
                guard let value = kinds.value(name) else { continue }
                guard let kind = FloodKind(name: name) else {
                    throw DefinitionError(.unknownMember, at: kinds.place(of: name), "unknown attack kind")
                }
                let load = try MemberReader(
                    value, at: kinds.place(of: name), what: "an object such as {\"packets\":3000}")
                loads[.init(group: group, kind: kind, isOfHosts: isOfHosts)] = Load(
                    packets: try load.amount("packets", in: 0...1e15) ?? 0,
                    bits: try load.amount("bits", in: 0...1e15) ?? 0,
                    sources: try load.amount("sources", in: 0...1e15) ?? 0)
            }
        }
    }
}

extension Load {
    fileprivate var json: JSONValue {
        var object = JSONObject()
        for (name, value) in [("packets", packets), ("bits", bits), ("sources", sources)] {
            object.set(name, .number(value))
        }
        return .object(object)
    }
}
