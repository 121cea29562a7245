// The inventory as stored records, one for each switch with its links, and as a response.

internal import AgentCoverage
internal import AgentRecords
package import Bytes
package import JSON
internal import Labels

extension StoredInventory.Switch {
    package var record: JSONValue {
        let links = links.ordered { $0.key < $1.key }.map { $1.record(at: $0, until: nil) }
        return .members([
            "hostName": hostName.map(JSONValue.string), "node": node.map(JSONValue.string),
            "pollingInterval": .time(pollingInterval),
            "firstSeen": .time(firstSeen), "lastSeen": .time(lastSeen), "silent": .bool(isSilent),
            "returned": returned.map(JSONValue.time),
            "links": .array(links),
            "formerLinks": .array(formerLinks.map(\.json)),
            "past": past.json, "unsampledSince": unsampled.map { .time($0.lowerBound) },
            "unsampledUntil": unsampled.flatMap { $0.upperBound < .max ? .time($0.upperBound) : nil },
            "unsampledPeak": .known(unsampledPeak),
            "unsampledPorts": unsampledPorts.isEmpty ? nil : .byIfIndex(unsampledPorts.mapValues(Self.record(of:))),
            "lagAware": unsampledPorts.isEmpty ? nil : .bool(true),
            "takeover": storedTakeover.first?.json,
            "portNames": .byIfIndex(portNames.mapValues(JSONValue.string)),
            "renumbering": renumbering?.json, "fingerprint": fingerprint.json,
            "lagOfMember": .byIfIndex(lags.lagOfMember.mapValues { .count(Int($0)) }),
            "lagSystems": lagSystemsOfMember.isEmpty ? nil : .byIfIndex(lagSystemsOfMember.mapValues(\.json)),
            "retiredPorts": .array(retiredPorts.ordered().map { .count(Int($0)) }),
            "disabledPorts": disabledPorts.isEmpty ? nil : .byIfIndex(disabledPorts.mapValues(JSONValue.time)),
            "usedPorts": .array(usedPorts.ordered().map { .count(Int($0)) }),
        ])
    }

    private static func record(of interval: Range<Int64>) -> JSONValue {
        let until = interval.upperBound < .max ? JSONValue.time(interval.upperBound) : nil
        return .members(["since": .time(interval.lowerBound), "until": until])
    }

    private static func interval(of record: JSONValue) -> Range<Int64>? {
        record.object?["since"]?.nanoseconds.map { $0..<max($0, record.object?["until"]?.nanoseconds ?? .max) }
    }

    /// nil if the record is damaged.
    package init?(record: JSONValue) {
        guard let stored = record.object, let interval = stored["pollingInterval"]?.nanoseconds,
            (1...Nanoseconds.hour).contains(interval),
            let firstSeen = stored["firstSeen"]?.nanoseconds, let lastSeen = stored["lastSeen"]?.nanoseconds
        else { return nil }
        self.init(
            hostName: stored["hostName"]?.text, node: stored["node"]?.text, pollingInterval: interval,
            firstSeen: firstSeen,
            lastSeen: lastSeen, isSilent: stored["silent"] == .bool(true))
        returned = stored["returned"]?.nanoseconds
        links.reserveCapacity(stored["links"]?.elements.count ?? 0)
        for case .object(let entry) in stored["links"]?.elements ?? [] {
            guard let ifIndex = entry["ifindex"]?.ifIndex, let link = StoredInventory.Link(entry) else { return nil }
            links[ifIndex] = link
        }
        formerLinks = (stored["formerLinks"]?.elements ?? []).compactMap(StoredInventory.FormerLink.init(json:))
        past = SwitchPast(json: stored["past"])
        unsampled = stored["unsampledSince"]?.nanoseconds.map {
            $0..<max($0, stored["unsampledUntil"]?.nanoseconds ?? .max)
        }
        if case .number(let peak)? = stored["unsampledPeak"], peak >= 0 { unsampledPeak = peak }
        unsampledPorts = stored["unsampledPorts"]?.membersByIfIndex.compactMapValues(Self.interval) ?? [:]
        storedTakeover = [stored["takeover"].flatMap(AddressTakeover.init(json:))].compactMap(\.self)
        portNames = stored["portNames"]?.membersByIfIndex.compactMapValues(\.text) ?? [:]
        renumbering = stored["renumbering"].flatMap(Renumbering.init)
        fingerprint = Fingerprint(stored: stored["fingerprint"]?.object ?? JSONObject())
        lags = DeviceLAGs(stored["lagOfMember"]?.membersByIfIndex.compactMapValues(\.ifIndex) ?? [:])
        lagSystemsOfMember = stored["lagSystems"]?.membersByIfIndex.compactMapValues(LAGSystems.init(json:)) ?? [:]
        retiredPorts = Set((stored["retiredPorts"]?.elements ?? []).compactMap(\.ifIndex))
        disabledPorts = stored["disabledPorts"]?.membersByIfIndex.compactMapValues(\.nanoseconds) ?? [:]
        usedPorts = Set((stored["usedPorts"]?.elements ?? []).compactMap(\.ifIndex))
        if stored["lagAware"] == nil { mergeUnsampledLAGs() }
    }

    /// Release 0.5 stored whichever of a LAG and its members samples did not name. Only both mean no sampling.
    private mutating func mergeUnsampledLAGs() {
        let listed = unsampledPorts
        for (member, lag) in lags.lagOfMember where usedPorts.contains(lag) {
            unsampledPorts[lag] = nil
            if listed[lag] == nil { unsampledPorts[member] = nil }
        }
    }
}

extension LAGSystems {
    fileprivate var json: JSONValue { .array([.string(actor.description), .string(partner.description)]) }

    fileprivate init?(json: JSONValue) {
        let systems = json.elements.compactMap(\.text).compactMap { UInt64($0, radix: 16) }
        guard systems.count == 2 else { return nil }
        self.init(actor: MACAddress(systems[0]), partner: MACAddress(systems[1]))
    }
}

extension StoredInventory.FormerLink {
    fileprivate var json: JSONValue { link.record(at: ifIndex, until: until) }
    var fact: String { json.text(indent: 0) }

    fileprivate init?(json: JSONValue?) {
        guard let entry = json?.object, let ifIndex = entry["ifindex"]?.ifIndex else { return nil }
        guard let link = StoredInventory.Link(entry), let until = entry["until"]?.nanoseconds else { return nil }
        self.init(ifIndex: ifIndex, link: link, until: until)
    }

    init?(fact: String) { self.init(json: try? RelaxedJSON.parse(Array(fact.utf8), sizeMax: .max)) }
}

extension StoredInventory.Link {
    fileprivate func record(at ifIndex: UInt32, until: Int64?) -> JSONValue {
        .members([
            "ifindex": .count(Int(ifIndex)), "port": portName.map(JSONValue.string), "peer": .string("\(peer)"),
            "peerIfindex": .count(Int(peerIfIndex)), "peerPort": peerPortName.map(JSONValue.string),
            "lastSeen": .time(lastSeen), "since": since.map(JSONValue.time), "until": until.map(JSONValue.time),
        ])
    }

    fileprivate init?(_ stored: JSONObject) {
        guard let peer = stored["peer"]?.text.flatMap({ IPAddress($0) }),
            let peerIfIndex = stored["peerIfindex"]?.ifIndex,
            let seen = stored["lastSeen"]?.nanoseconds
        else { return nil }
        self.init(
            peer: peer, peerIfIndex: peerIfIndex, portName: stored["port"]?.text,
            peerPortName: stored["peerPort"]?.text,
            lastSeen: seen, since: stored["since"]?.nanoseconds)
    }
}

extension StoredInventory {
    /// The latest ones, which bounds the record.
    package var retirementsRecord: JSONValue {
        let latest = retired.ordered { ($1.value.time, $0.key) < ($0.value.time, $1.key) }.prefix(1_000)
        return .array(
            latest.map {
                .members([
                    "agent": .string("\($0.key)"), "time": .time($0.value.time), "reason": .string($0.value.reason),
                ])
            })
    }

    package mutating func restore(retirements record: JSONValue?) {
        for case .object(let entry) in record?.elements ?? [] {
            guard let agent = entry["agent"]?.text.flatMap({ IPAddress($0) }), switches[agent] == nil,
                let time = entry["time"]?.nanoseconds,
                let reason = entry["reason"]?.text
            else { continue }
            retired[agent] = (time, reason)
        }
    }

    /// A page has some switches, and the links of which they are the first end. Exact matches come first.
    package func json(_ page: ListPage, naming inventory: Inventory, isReporting: (IPAddress) -> Bool) -> JSONValue {
        // Records are expensive to copy.
        typealias Entry = [IPAddress: Switch].Index
        let records = self.switches
        func texts(_ entry: Entry) -> [String?] {
            let agent: IPAddress = records.keys[entry]
            let assignedName: String? = inventory.assignedNames[agent]?.name
            return [agent.description, assignedName, records.values[entry].hostName, records.values[entry].node]
        }
        func isExact(_ entry: Entry) -> Bool { page.hasSearch && texts(entry).contains(page.search) }
        let matching = records.indices.filter { page.scope.contains(records.keys[$0]) && page.matches(texts($0)) }
            .ordered { records.keys[$0] < records.keys[$1] }
        let exact = matching.filter(isExact)
        let all = page.part(of: exact + matching.filter { !isExact($0) }).map { records[$0] }
        let limits = reachedLimits
        let switches = all.map { agent, record in
            JSONValue.members([
                "agent": .string("\(agent)"), "name": .string(inventory.location(agent: agent, ifIndex: nil).node),
                "hostName": inventory.assignedNames[agent]?.name == nil ? nil : record.hostName.map(JSONValue.string),
                "state": .string(record.isSilent ? "silent" : isReporting(agent) ? "up" : "unknown"),
                "firstSeen": .time(record.firstSeen), "lastSeen": .time(record.lastSeen),
                "pollingSeconds": .number((Double(record.pollingInterval) / 1e9).rounded()),
                "formerAddresses": record.past.addresses.isEmpty ? nil : .array(record.past.addresses.map(\.json)),
                "renumbering": record.renumbering?.json,
            ])
        }
        func json(_ agent: IPAddress, _ ifIndex: UInt32, _ link: Link, until: Int64?) -> JSONValue {
            var ends = [
                inventory.location(agent: agent, ifIndex: ifIndex),
                inventory.location(agent: link.peer, ifIndex: link.peerIfIndex),
            ]
            if until != nil { (ends[0].port, ends[1].port) = (link.portName, link.peerPortName) }
            return .members([
                "name": .string(FabricLink.name(ends)), "ends": .array(ends.map(\.json)),
                "lastSeen": .time(link.lastSeen),
                "since": link.since.map(JSONValue.time), "until": until.map(JSONValue.time),
            ])
        }
        let links = all.flatMap { agent, record in
            record.links.ordered { $0.key < $1.key }.map { json(agent, $0, $1, until: nil) }
        }
        let former = all.flatMap { agent, record in
            record.formerLinks.map { json(agent, $0.ifIndex, $0.link, until: $0.until) }
        }
        return .members([
            "switches": .array(switches), "links": .array(links), "formerLinks": former.isEmpty ? nil : .array(former),
            "count": all.count == matching.count ? nil : .count(matching.count),
            "reachedLimits": limits.isEmpty ? nil : .array(limits.map(JSONValue.string)),
        ])
    }
}
