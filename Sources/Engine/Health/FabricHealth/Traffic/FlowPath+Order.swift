// Numbers the hops of a path: by the graph's links, by TTL where it has none, and by the sides of their ports where
// bridges leave the TTL unchanged. Switches with the same number are alternatives, which share the traffic.
// A server with an agent is a hop of its own, before or after its switches.

internal import AgentRecords
internal import Bytes
internal import NetworkModel

extension FlowPath {
    /// Ends the search in a forwarding loop. A round settles at least one hop.
    private static let roundsMax: Int = 64

    private enum Stage: Comparable { case sending, switching, receiving }

    mutating func numberHops() {
        let routers: [Int?] = branches.map(\.routers)
        let fewest: Int = routers.compactMap(\.self).min() ?? 0
        let byTTL: [Int] = routers.map { 1 + ($0 ?? fewest) - fewest }
        let links = BranchLinks(self)
        let stages: [Stage?] = self.stages
        var hops: [Int] = byTTL
        var earliest: [Int] = byTTL.map { _ in 1 }
        // The links of a loop, or of many flows together, form a cycle and never settle.
        var settled: [Int] = byTTL
        for _ in 0..<Self.roundsMax {
            let previous: [Int?] = links.previousHops(hops)
            // Bridges do not change the TTL, but postpone all later hops.
            var latest: [Int: Int] = [:]
            for case (let index, let count?) in routers.enumerated() where stages[index] != .receiving {
                latest[count] = max(latest[count, default: 0], hops[index])
            }
            let next: [Int] = hops.indices.map { index in
                let before: Int? = previous[index] ?? routers[index].flatMap { Self.hop(before: $0, in: latest) }
                return max(earliest[index], before.map { $0 + 1 } ?? byTTL[index])
            }
            guard next == hops else {
                hops = next
                continue
            }
            settled = hops
            var later: [Int] = Self.firstBranchesOfLaterStages(hops, stages)
            if later.isEmpty { later = firstBranchesInSeries(hops, unordered: previous.map { $0 == nil }) }
            if later.isEmpty { break }
            for index in later { earliest[index] = hops[index] + 1 }
        }
        for index in branches.indices { branches[index].hop = settled[index] }
    }

    /// Routers without samples leave a gap.
    /// - Parameter latest: the last hop after each number of routers.
    private static func hop(before routers: Int, in latest: [Int: Int]) -> Int? {
        let nearest = latest.filter { $0.key < routers }.max { $0.key < $1.key }
        return nearest.map { $0.value + routers - 1 - $0.key }
    }

    /// By branch; nil at a server that may be anywhere on the path, such as a router.
    private var stages: [Stage?] {
        let own: [Stage?] = branches.map(stage(of:))
        let byAgent = Dictionary(zip(branches.map(\.ports.agent), own)) { $0 == $1 ? $0 : nil }
        // Where a router's samples name only one port each, it seems to send some packets and to receive others.
        return zip(branches, own).map { branch, stage in
            branch.ports.input != 0 && branch.ports.output != 0 ? stage : byAgent[branch.ports.agent] ?? nil
        }
    }

    private func stage(of branch: Branch) -> Stage? {
        guard survey.isServer(branch.ports.agent) else { return .switching }
        return switch (branch.ports.input != 0, branch.ports.output != 0, branch.sides.input, branch.sides.output) {
        case (false, true, _, _): .sending
        case (true, false, _, _): .receiving
        // A hypervisor forwards between its guests and its uplink.
        case (true, true, .edge, .transit): .sending
        case (true, true, .transit, .edge): .receiving
        default: nil
        }
    }

    /// The branches of the lowest hop that has several stages, except for those of its first stage.
    private static func firstBranchesOfLaterStages(_ hops: [Int], _ stages: [Stage?]) -> [Int] {
        for (_, hop) in Dictionary(grouping: hops.indices, by: { hops[$0] }).ordered(by: { $0.key < $1.key }) {
            guard let first = hop.compactMap({ stages[$0] }).min() else { continue }
            let later: [Int] = hop.filter { stages[$0] ?? first > first }
            if !later.isEmpty { return later }
        }
        return []
    }

    /// The branches of the lowest hop that follow another switch of that hop.
    /// - Parameter unordered: for each branch, whether no link leads to it from another one.
    private func firstBranchesInSeries(_ hops: [Int], unordered: [Bool]) -> [Int] {
        let atSwitches: [Int] = branches.indices.filter { !survey.isServer(branches[$0].ports.agent) }
        guard let first = atSwitches.map({ hops[$0] }).min() else { return [] }
        let routersMax: Int? = atSwitches.compactMap { branches[$0].routers }.max()
        let entering: [Int] = atSwitches.filter { hops[$0] == first || branches[$0].sides.input == .edge }
        let agents = Set(branches.map(\.ports.agent))
        for (number, hop) in Dictionary(grouping: atSwitches, by: { hops[$0] }).ordered(by: { $0.key < $1.key }) {
            let movable: [Int] = hop.filter { unordered[$0] && branches[$0].sides.input != .edge }
            guard !movable.isEmpty else { continue }
            var later: [Int] = number == first ? following(entriesOf: hop, among: movable) : []
            if later.isEmpty {
                // With an earlier TTL, a packet that leaves the network is one of other hosts.
                let last: [Int] = movable.filter { branches[$0].routers == routersMax }
                later = following(transitOf: hop, among: last, sampledAt: agents)
            }
            if later.isEmpty { later = exceeding(rateOf: entering, at: hop, among: movable) }
            if !later.isEmpty { return later }
        }
        return []
    }

    /// What a switch receives from another one has entered the network before.
    private func following(entriesOf hop: [Int], among movable: [Int]) -> [Int] {
        let entries = Set(hop.filter { branches[$0].sides.input == .edge }.map { branches[$0].ports.agent })
        return movable.filter { branches[$0].sides.input == .transit && entries.hasOther(than: branches[$0]) }
    }

    /// What leaves the network does so after a switch has sent it to another one, which no link identifies.
    private func following(transitOf hop: [Int], among movable: [Int], sampledAt agents: Set<IPAddress>) -> [Int] {
        let passing: [Ports] = hop.filter { branches[$0].sides.output == .transit }.map { branches[$0].ports }
        let unfollowed: [Ports] = passing.filter {
            survey.neighbor(of: $0.agent, $0.output).map(agents.contains) != true
        }
        let senders = Set(unfollowed.map(\.agent))
        return movable.filter { branches[$0].sides.output == .edge && senders.hasOther(than: branches[$0]) }
    }

    /// A hop carries the traffic once. Loss only lowers its rate, so the switches with the lowest rates come later.
    private func exceeding(rateOf entering: [Int], at hop: [Int], among movable: [Int]) -> [Int] {
        let total: SampledLoad = load(of: entering)
        guard load(of: hop).lowerBound > total.upperBound, !branches.contains(where: \.isFlooded) else { return [] }
        let unlinked = Set(movable.filter { !hasLink(branches[$0].ports.agent, branches[$0].ports.input) })
        let switches = Dictionary(grouping: hop) { branches[$0].ports.agent }.map { agent, indices in
            (agent: agent, indices: indices, rate: load(of: indices).rate, isMovable: unlinked.isSuperset(of: indices))
        }
        var carried: Double = switches.filter { !$0.isMovable }.reduce(0) { $0 + $1.rate }
        var later: [Int] = []
        for one in switches.filter(\.isMovable).ordered(by: { ($1.rate, $0.agent) < ($0.rate, $1.agent) }) {
            let bringsSumCloser: Bool = carried + one.rate / 2 <= total.rate
            if carried == 0 || bringsSumCloser { carried += one.rate } else { later += one.indices }
        }
        return later
    }

    private func load(of indices: [Int]) -> SampledLoad {
        // The two halves of a Linux router's traffic have the same packets.
        let received = Set(indices.filter { branches[$0].ports.input != 0 }.map { branches[$0].ports.agent })
        let counted: [Branch] = indices.map { branches[$0] }.filter {
            $0.ports.input != 0 || !received.contains($0.ports.agent)
        }
        return SampledLoad(
            rate: counted.reduce(0) { $0 + $1.bitsPerSecond }, samples: counted.reduce(0) { $0 + $1.samples })
    }
}

private struct SampledLoad {
    /// Unit: bits per second.
    let rate: Double
    let samples: Int

    /// In standard deviations, for each of the two loads that are compared.
    private static let margin: Double = 2

    private var error: Double { Self.margin / Double(max(1, samples)).squareRoot() }
    var lowerBound: Double { rate * (1 - error) }
    var upperBound: Double { samples > 0 ? rate * (1 + error) : .infinity }
}

/// The known links between the branches of a path. Its arrays are indexed like the branches.
private struct BranchLinks {
    private let agents: [IPAddress]
    /// The sending ends of the links at the input and at the output.
    private let inputs: [Endpoint?], outputs: [Endpoint?]
    /// The switches beyond the input and the output.
    private let senders: [IPAddress?], receivers: [IPAddress?]
    /// A branch that names no output, or a tunnel interface, may leave through any link of its switch.
    private let undirected: [Int]
    /// Whether any link of its switch may lead to it: no sample there names an input, or only the members of its LAG
    /// have links.
    private let arrivesByAnyLink: [Bool]

    init(_ path: FlowPath) {
        let survey: FabricSurvey = path.survey
        let all: [FlowPath.Ports] = path.branches.map(\.ports)
        let inputs: [Endpoint?] = all.map { path.link($0.agent, $0.input)?.peer }
        let outputs: [Endpoint?] = all.map { path.link($0.agent, $0.output)?.peer.flatMap { survey.peers[$0] } }
        let withInputs = Set(all.filter { $0.input != 0 }.map(\.agent))
        (self.inputs, self.outputs) = (inputs, outputs)
        agents = all.map(\.agent)
        senders = inputs.map { peer in peer.map { survey.inventory.devices[$0.device].agent } }
        receivers = all.map { survey.neighbor(of: $0.agent, $0.output) }
        undirected = all.indices.filter { outputs[$0] == nil && !path.isPhysical(all[$0].agent, all[$0].output) }
        arrivesByAnyLink = zip(all, inputs).map { ports, peer in
            !withInputs.contains(ports.agent) || peer == nil && survey.neighbor(of: ports.agent, ports.input) != nil
        }
    }

    /// For each branch, the earliest hop that leaves through the other end of its input's link.
    func previousHops(_ hops: [Int]) -> [Int?] {
        let leaving = Dictionary(zip(outputs, hops).filter { $0.0 != nil }, uniquingKeysWith: min)
        let atSwitch = Dictionary(undirected.map { (agents[$0], hops[$0]) }, uniquingKeysWith: min)
        let towardsSwitch = Dictionary(zip(receivers, hops).filter { $0.0 != nil }, uniquingKeysWith: min)
        return hops.indices.map { index in
            if arrivesByAnyLink[index] { return towardsSwitch[agents[index]] }
            return leaving[inputs[index]] ?? senders[index].flatMap { atSwitch[$0] }
        }
    }
}

extension Set<IPAddress> {
    fileprivate func hasOther(than branch: FlowPath.Branch) -> Bool { count > (contains(branch.ports.agent) ? 1 : 0) }
}
