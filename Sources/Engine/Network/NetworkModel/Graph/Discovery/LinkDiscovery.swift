// Finds the links between switches. Every kind of evidence proposes links; a proposal that is ambiguous, or that
// contradicts more reliable evidence, is dropped. A missing link is better than a false one.

internal import AgentRecords
internal import Bytes

/// Maps keys to values, except keys that were given different values.
struct UniqueIndex<Key: Hashable, Value: Equatable> {
    private var values: [Key: Value?] = [:]

    mutating func add(_ key: Key, _ value: Value) {
        if let old = values.updateValue(value, forKey: key), old != value { values[key] = .some(nil) }
    }

    subscript(key: Key) -> Value? { values[key] ?? nil }
}

/// A value, unless different ones were given.
struct Unique<Value: Equatable> {
    private(set) var value: Value?
    private var isSet = false

    mutating func add(_ new: Value) {
        value = !isSet || value == new ? new : nil
        isSet = true
    }
}

struct LinkDiscovery {
    let inventory: Inventory
    let stored: StoredInventory
    /// Unit: nanoseconds since the Unix epoch.
    let now: Int64
    let polled: [IPAddress: PolledDevice]

    /// How long evidence counts without being confirmed, and how long after its port has come up again. Unit:
    /// nanoseconds.
    private static let lifetime: Int64 = 86_400_000_000_000, grace: Int64 = 300_000_000_000

    /// The links that remain of some proposals, without names.
    /// - Parameter all: with each one, all others that share a port or a LAG with it.
    func links(from all: [LinkProposal]) -> [FabricLink] {
        guard all.allSatisfy({ $0.hasSameEnds(as: all[0]) }) else { return links(fromCompeting: all) }
        var link: FabricLink?
        for kind in LinkEvidence.Kind.allCases {
            guard let proposal = all.first(where: { $0.evidence.kind == kind && !$0.isUnconfirmed }) else { continue }
            if link == nil { link = proposal.link } else { link?.evidence += proposal.link.evidence }
        }
        return link.map { [$0] } ?? []
    }

    private func links(fromCompeting all: [LinkProposal]) -> [FabricLink] {
        var links: [FabricLink?] = []
        var linkAt: [Endpoint: Int] = [:]
        func accept(_ all: [FabricLink]) {
            let proposals = withoutReplaced(all)
            var peers = UniqueIndex<Endpoint, Endpoint>()
            for link in proposals {
                peers.add(link.ends[0], link.ends[1])
                peers.add(link.ends[1], link.ends[0])
            }
            for link in proposals where link.ends.allSatisfy({ peers[$0] != nil }) {
                if let known = linkAt[link.ends[0]], linkAt[link.ends[1]] == known {
                    if links[known]?.evidence.last?.kind != link.evidence[0].kind {
                        links[known]?.evidence += link.evidence
                    }
                    continue
                }
                // A LAG replaces the links of its members, unless all of those are known or one leads elsewhere.
                let members = link.ends.flatMap(inventory.physicalPorts)
                let replaced = members.compactMap { linkAt[$0] }
                guard link.ends.allSatisfy({ linkAt[$0] == nil }), replaced.count < members.count,
                    replaced.allSatisfy({ links[$0]?.ends.allSatisfy(members.contains) ?? true })
                else { continue }
                for index in replaced { links[index] = nil }
                for end in link.ends + members { linkAt[end] = links.count }
                links.append(link)
            }
        }
        for kind in LinkEvidence.Kind.allCases {
            accept(all.filter { $0.evidence.kind == kind && !$0.isUnconfirmed }.map(\.link))
        }
        return links.compactMap(\.self)
    }

    /// Whether counters show more than two stations. Without packet counts, an unconfirmed new link waits for them.
    func isSharedSegment(_ proposal: LinkProposal, wasAccepted: Bool) -> Bool {
        guard proposal.restsOnAddresses else { return false }
        let hasCounts = inventory.hasSeries(proposal.origin) && inventory.hasSeries(proposal.target)
        if hasCounts { return inventory.receivesMoreThanSent(proposal.origin, proposal.target) }
        return !wasAccepted && inventory.mayReceiveMoreThanSent(proposal.origin, proposal.target)
    }

    /// Whether the cable may have been moved since: a port has come up again, or its switch is no longer heard.
    private func mayHaveMoved(_ end: Endpoint, since seen: Int64) -> Bool {
        if inventory.devices[end.device].isSilent(at: now), seen <= inventory.devices[end.device].lastArrival {
            return true
        }
        return inventory.counters(end).map { $0.hasChanged && $0.status == .up && $0.statusSince > seen } ?? false
    }

    /// Such evidence yields to newer evidence, instead of making it ambiguous.
    private func withoutReplaced(_ proposals: [FabricLink]) -> [FabricLink] {
        let isOld = proposals.map { link in link.ends.contains { mayHaveMoved($0, since: link.evidence[0].seen) } }
        guard isOld.contains(true) else { return proposals }
        var newest: [Endpoint: (seen: Int64, ends: [Endpoint])] = [:]
        for link in proposals {
            let seen = link.evidence[0].seen
            for end in link.ends where seen > newest[end]?.seen ?? .min { newest[end] = (seen, link.ends) }
        }
        return zip(proposals, isOld).filter { link, isOld in
            !isOld
                || link.ends.compactMap { newest[$0] }.allSatisfy {
                    $0.ends == link.ends || $0.seen == link.evidence[0].seen
                }
        }.map(\.0)
    }

    /// A port that went down and came up again may have another cable.
    func isCurrent(_ seen: Int64, _ counters: PortPoll) -> Bool {
        let isOutdated =
            counters.hasChanged && counters.status == .up && counters.statusSince - seen > LinkDiscovery.grace / 5
        return now - seen <= LinkDiscovery.lifetime && !(isOutdated && now - counters.statusSince > LinkDiscovery.grace)
    }
}
