// The JSON form of an assignment, and what a client's request does to the table.

internal import Bytes
package import JSON
package import Workloads

package struct WorkloadError: Error, CustomStringConvertible {
    package enum Reason: Sendable { case invalid, notFound, full }

    package let reason: Reason
    package let description: String

    package init(_ reason: Reason, _ description: String) {
        self.reason = reason
        self.description = description
    }
}

/// Omitted members are nil.
package struct WorkloadRequest: Sendable {
    private let name: String
    package private(set) var start: Int64?, end: Int64?, hosts: [String]?
    private var addresses: [AddressPrefix]?, labels: [String: String]?
    private var isShared = false

    static let textBytesMax = 512, labelsMax = 64
    /// Of the addresses and hosts together, so that an assignment fits into a value of every cluster store.
    private static let listBytesMax = 600_000
    /// Inserting the assignments of one name, address or host in reverse order takes quadratic time.
    private static let repetitionsMax = 10_000
    /// The year 2100.
    private static let millisecondsMax = 4_102_444_800_000.0
    /// The last three are ignored, so that a response can be sent back.
    private static let members = [
        "addresses", "hosts", "start", "end", "labels", "shared", "name", "source", "hostAddresses",
    ]

    /// - Parameter name: nil if the body has it.
    package init(_ body: JSONValue, name: String? = nil) throws {
        guard let object = body.object else {
            throw WorkloadError(.invalid, "expected a workload as an object, found \(body.kind)")
        }
        self.name = name ?? body.text("name") ?? ""
        _ = try text(.string(self.name), "name")
        if let unknown = object.members.first(where: { !WorkloadRequest.members.contains($0.name) }) {
            throw invalid(
                """
                unknown member \(JSONValue.quotedPrefix(of: unknown.name)); valid members: addresses, hosts, \
                start, end, labels, shared
                """
            )
        }
        (start, end) = (try time(body["start"], "start"), try time(body["end"], "end"))
        hosts = try texts(body["hosts"], "hosts")
        addresses = try texts(body["addresses"], "addresses")?.map { text in
            guard let prefix = AddressPrefix(exactly: text) else {
                let problem: String? = AddressPrefix.hostBitsProblem(in: text)
                throw invalid(
                    "addresses: " + (problem ?? "\(JSONValue.quotedPrefix(of: text)) is not an IP address or prefix"))
            }
            return prefix
        }
        labels = try body["labels"].map(parseLabels)
        guard case .bool(let shared) = body["shared"] ?? .bool(false) else {
            throw invalid("shared: expected true or false")
        }
        isShared = shared
        // A short list cannot reach the limit, even if every byte is escaped.
        let isLong = (addresses?.count ?? 0) + (hosts?.count ?? 0) > 500
        if isLong,
            JSONValue.array([body["addresses"] ?? .null, body["hosts"] ?? .null]).bytes(indent: 0).count
                > Self.listBytesMax
        {
            throw invalid("addresses and hosts exceed \(WorkloadRequest.listBytesMax) bytes; use prefixes")
        }
    }

    package static func bulk(_ elements: [JSONValue]) throws -> [WorkloadRequest] {
        var counts: [String: Int] = [:]
        return try elements.map { element in
            let request = try WorkloadRequest(element)
            guard elements.count > repetitionsMax else { return request }
            let hosts = (request.hosts ?? []).map { $0.prefix { $0 != "." }.lowercased() }
            for key in Set([request.name] + hosts + (request.addresses ?? []).map(\.description)) {
                counts[key, default: 0] += 1
                guard counts[key, default: 0] <= repetitionsMax else {
                    throw request.invalid(
                        "more than \(repetitionsMax) assignments of \(JSONValue.quotedPrefix(of: key)) in one request")
                }
            }
            return request
        }
    }

    /// Whether another workload has one of the same addresses or prefixes when this one starts.
    package func takesAddress(in table: WorkloadTable, now: Int64) -> Bool {
        let time = start ?? now
        return (addresses ?? []).contains { prefix in
            guard let other = table.timeline(of: prefix).latest(startingBefore: time + 1) else { return false }
            return other.name != name && time < other.end ?? .max
        }
    }

    /// A name has one assignment at a time: the new one ends that in which it starts, and replaces those that start
    /// during it.
    package func apply(to table: inout WorkloadTable, now: Int64) throws {
        guard let new = try resolved(in: table, now: now) else { return }
        guard !new.addresses.isEmpty || !new.hosts.isEmpty else { throw invalid("addresses or hosts are required") }
        guard new.start < new.end ?? .max else {
            throw invalid(
                """
                end must be after start, which is \
                \(new.start / Workload.millisecond)\(start == nil ? " by default" : "")
                """
            )
        }
        if let earlier = table.timeline(ofName: name).latest(startingBefore: new.start),
            table.effectiveEnd(of: earlier) > new.start
        {
            table.insert(earlier.ending(at: new.start))
        }
        for replaced in table.timeline(ofName: name).starting(in: new.start + 1..<(new.end ?? .max)) {
            table.remove(replaced.id)
        }
        table.insert(new)
    }

    /// - Returns: nil for a repeated or delayed request, which must not undo what has happened since.
    private func resolved(in table: WorkloadTable, now: Int64) throws -> Workload? {
        let timeline = table.timeline(ofName: name)
        let known = start.map { timeline.starting(in: $0..<$0 + 1).first } ?? timeline.latest()
        guard let known else { return workload(start: start ?? now) }
        let hasSameLists = Set(addresses ?? []) == Set(known.addresses) && Set(hosts ?? []) == Set(known.hosts)
        let changesSharing = end == nil && known.end == nil && isShared != known.isShared
        let isSame = hasSameLists && !changesSharing && labels ?? [:] == known.labels
        let continues = isSame && table.effectiveEnd(of: known) > now
        guard let end else {
            if let start { return isSame ? nil : workload(start: start) }
            return workload(start: continues && !table.isSuperseded(known, at: now) ? known.start : now)
        }
        let extendsEnded = known.end.map { $0 <= now && $0 < end } ?? false
        if addresses == nil, hosts == nil {
            guard start != nil || !extendsEnded else {
                throw invalid("it has already ended; to extend it, specify its start too")
            }
            return Workload(
                name: name, start: known.start, end: end, addresses: known.addresses, hosts: known.hosts,
                labels: labels ?? known.labels)
        }
        // A client that adds the end to its request means the same assignment.
        let endsKnown = end <= now && hasSameLists && !extendsEnded
        return workload(start: start ?? (continues || endsKnown ? known.start : now))
    }

    fileprivate func workload(
        start: Int64, source: Workload.Source = .api, instance: String = "", isSharedOrEndInferred: Bool = false
    ) -> Workload {
        Workload(
            name: name, source: source, instance: instance, start: start, end: end, addresses: addresses ?? [],
            hosts: hosts ?? [],
            labels: labels ?? [:], isEndInferred: isSharedOrEndInferred, isShared: isShared || isSharedOrEndInferred)
    }

    // MARK: Members

    /// Names become flow keys, which have no control characters.
    static func isValid(text: String) -> Bool {
        (1...textBytesMax).contains(text.utf8.count)
            && !text.unicodeScalars.contains { $0.value < 0x20 || $0.value >= 0x7F && $0.value <= 0x9F }
    }

    private func invalid(_ problem: String) -> WorkloadError {
        WorkloadError(.invalid, "workload \(JSONValue.quotedPrefix(of: name)): \(problem)")
    }

    private func text(_ value: JSONValue, _ member: String) throws -> String {
        guard case .string(let text) = value, WorkloadRequest.isValid(text: text) else {
            throw invalid(
                "\(member): expected a string of 1 to \(WorkloadRequest.textBytesMax) bytes without control characters")
        }
        return text
    }

    private func texts(_ value: JSONValue?, _ member: String) throws -> [String]? {
        guard let value else { return nil }
        guard case .array(let elements) = value else {
            throw invalid("\(member): expected an array, found \(value.kind)")
        }
        var seen: Set<String> = []
        return try elements.map { try text($0, member) }.filter { seen.insert($0).inserted }
    }

    private func time(_ value: JSONValue?, _ member: String) throws -> Int64? {
        guard let value else { return nil }
        guard case .number(let number) = value, (0...WorkloadRequest.millisecondsMax).contains(number) else {
            throw invalid("\(member): expected epoch milliseconds or seconds before the year 2100")
        }
        // As milliseconds, such a number would be in January or February 1970.
        let isInSeconds: Bool = (1e9...WorkloadRequest.millisecondsMax / 1e3).contains(number)
        return Int64(isInSeconds ? number * 1e3 : number) * Workload.millisecond
    }

    /// As in Prometheus, an empty label is an absent one.
    private func parseLabels(_ value: JSONValue) throws -> [String: String] {
        guard let object = value.object, object.count <= WorkloadRequest.labelsMax else {
            throw invalid("labels: expected an object with at most \(WorkloadRequest.labelsMax) members")
        }
        return try object.members.filter { $0.value != .string("") }.reduce(into: [:]) { labels, member in
            labels[try text(.string(member.name), "labels")] = try text(member.value, "labels")
        }
    }
}

extension Workload {
    /// Without the addresses and hosts, which may be thousands.
    package var summaryJSON: JSONObject {
        var object = JSONObject()
        object.set("name", .string(name))
        object.set("source", .string(source.rawValue))
        object.set("start", .number(Double(start / Workload.millisecond)))
        if let end { object.set("end", .number(Double(end / Workload.millisecond))) }
        if isShared { object.set("shared", .bool(true)) }
        object.set(
            "labels",
            .object(labels.ordered { $0.key < $1.key }.reduce(into: JSONObject()) { $0.set($1.key, .string($1.value)) })
        )
        return object
    }

    package var json: JSONObject {
        var object = summaryJSON
        object.set("addresses", .array(addresses.map { .string($0.description) }))
        object.set("hosts", .array(hosts.map(JSONValue.string)))
        return object
    }

    var record: JSONValue {
        var object = json.without("shared")
        if !instance.isEmpty { object.set("instance", .string(instance)) }
        if isSharedOrEndInferred { object.set("endInferred", .bool(true)) }
        return .object(object)
    }

    static func restored(from record: JSONValue) throws -> Workload {
        let request = try WorkloadRequest(
            record.object.map { .object($0.without("instance").without("endInferred")) } ?? record)
        guard let start = request.start, let source = record.text("source").flatMap(Source.init(rawValue:)) else {
            throw WorkloadError(.invalid, "a workload has no start or source")
        }
        return request.workload(
            start: start, source: source, instance: record.text("instance") ?? "",
            isSharedOrEndInferred: record["endInferred"] == .bool(true))
    }
}

extension JSONValue {
    /// nil for null too.
    subscript(member: String) -> JSONValue? { object?[member].flatMap { $0 == .null ? nil : $0 } }

    var string: String? { if case .string(let text) = self { text } else { nil } }
    var elements: [JSONValue] { if case .array(let elements) = self { elements } else { [] } }

    func text(_ member: String) -> String? { self[member]?.string }
    func list(_ member: String) -> [JSONValue] { self[member]?.elements ?? [] }
}
