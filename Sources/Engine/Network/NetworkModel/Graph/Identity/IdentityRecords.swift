// The parts of a stored switch that identify it. A damaged one is left out, since the rest is useful without it.

package import AgentCoverage
internal import Bytes
package import JSON

extension SwitchPast {
    /// nil if it is empty.
    package var json: JSONValue? {
        guard !isEmpty else { return nil }
        return .members([
            "addresses": .array(addresses.map(\.json)), "renumberings": .array(renumberings.map(\.json)),
            "arrived": arrived.map(JSONValue.time),
        ])
    }

    /// The value of a dated fact.
    package var fact: String { json?.text(indent: 0) ?? "" }

    package init(fact: String) { self.init(json: try? RelaxedJSON.parse(Array(fact.utf8), sizeMax: .max)) }

    package init(json: JSONValue?) {
        func elements(_ name: String) -> [JSONValue] { (json?.object?[name]?.elements ?? []).suffix(Self.changesMax) }
        self.init(
            addresses: elements("addresses").compactMap(FormerAddress.init),
            renumberings: elements("renumberings").compactMap(Renumbering.init),
            arrived: json?.object?["arrived"]?.nanoseconds)
    }
}

extension FormerAddress {
    package var json: JSONValue {
        .members([
            "agent": .string("\(address)"), "since": .time(since), "until": .time(until),
            "reused": reused.map(JSONValue.time),
        ])
    }

    package init?(json: JSONValue) {
        guard let stored = json.object, let address = stored["agent"]?.text.flatMap({ IPAddress($0) }),
            let since = stored["since"]?.nanoseconds, let until = stored["until"]?.nanoseconds
        else { return nil }
        self.init(address: address, since: since, until: until, reused: stored["reused"]?.nanoseconds)
    }
}

extension Renumbering {
    /// Stored times have whole milliseconds, and the period must still include its last poll.
    private static let roundingUp: Int64 = 999_999

    var json: JSONValue {
        .members([
            "since": .time(period.lowerBound), "until": .time(period.upperBound + Renumbering.roundingUp),
            "ifindexes": .byIfIndex(moves.mapValues { .count(Int($0)) }),
        ])
    }

    init?(json: JSONValue) {
        guard let stored = json.object, let since = stored["since"]?.nanoseconds,
            let until = stored["until"]?.nanoseconds, since <= until, let moves = stored["ifindexes"]?.membersByIfIndex
        else { return nil }
        self.init(period: since...until, moves: moves.compactMapValues(\.ifIndex))
    }
}

extension Fingerprint {
    var json: JSONValue {
        let cables = cables.map { cable in
            JSONValue.members([
                "ifindex": .count(Int(cable.ifIndex)), "port": cable.name.map(JSONValue.string),
                "local": .string(String(cable.local.bits, radix: 16)),
                "remote": .string(String(cable.remote.bits, radix: 16)),
            ])
        }
        return .members([
            "cables": .array(cables), "octets": .known(counters?.octets), "rate": .known(counters?.octetsPerSecond),
            "polled": counters.map { .time($0.polled) },
            "datapath": datapathID.map { .string(String($0, radix: 16)) },
        ])
    }

    init(stored: JSONObject) {
        self.init()
        datapathID = stored["datapath"]?.text.flatMap { UInt64($0, radix: 16) }
        func mac(_ value: JSONValue?) -> MACAddress? {
            value?.text.flatMap { UInt64($0, radix: 16) }.flatMap { $0 >> 48 == 0 ? MACAddress($0) : nil }
        }
        for case .object(let cable) in (stored["cables"]?.elements ?? []).prefix(Fingerprint.cablesMax) {
            guard let ifIndex = cable["ifindex"]?.ifIndex, let local = mac(cable["local"]),
                let remote = mac(cable["remote"])
            else { continue }
            cables.append(Cable(ifIndex: ifIndex, name: cable["port"]?.text, local: local, remote: remote))
        }
        guard case .number(let octets)? = stored["octets"], case .number(let rate)? = stored["rate"],
            let polled = stored["polled"]?.nanoseconds
        else { return }
        counters = Counters(octets: octets, octetsPerSecond: rate, polled: polled)
    }
}

extension AddressTakeover {
    var json: JSONValue {
        .members([
            "time": .time(time), "hostName": hostName.map(JSONValue.string), "predecessor": predecessor?.record,
            "identified": .bool(isIdentified),
        ])
    }

    init?(json: JSONValue) {
        guard let stored = json.object, let time = stored["time"]?.nanoseconds else { return nil }
        self.init(
            time: time, hostName: stored["hostName"]?.text,
            predecessor: stored["predecessor"].flatMap(StoredInventory.Switch.init(record:)),
            isIdentified: stored["identified"] == .bool(true))
    }
}
