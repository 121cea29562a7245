// Finds the ports at which traffic enters switches without sampling. Spines without sampling are common and hide
// nothing, but samples cannot show their links. So a port also counts as a link if it has the rates of another switch's
// port, in the opposite directions.

internal import AgentRecords
internal import Bytes
internal import PacketCounting

extension UnsampledSwitches {
    init(_ periods: [IPAddress: Period], in graph: NetworkGraph, isSelected: (IPAddress) -> Bool) {
        let devices = graph.inventory.devices
        let selected = devices.indices.filter { !devices[$0].isHost && isSelected(devices[$0].agent) }
        let unsampled = selected.filter { periods[devices[$0].agent] != nil }
        var search = EntrySearch(graph, unsampled: Set(unsampled), among: Set(selected))
        let switches: [Switch] = search.run().filter(\.mayHideTraffic).compactMap { balance in
            let agent = devices[balance.device].agent
            return periods[agent].map { (agent, $0, balance.hidden, balance.received) }
        }
        self.init(switches)
    }
}

/// The traffic of an unsampled switch. Unit: bits per second.
private struct Balance {
    let device: Int
    /// At all interfaces, so a LAG counts twice, as it does in a sum of counters.
    var received = 0.0
    /// The busy ports that are not known to be links.
    var entries: [UInt32: Rates] = [:]
    var sentToSwitches = 0.0, sentToSamplingPorts = 0.0

    private var entering: Double { entries.values.reduce(0) { $0 + $1.input } }
    private var leaving: Double { entries.values.reduce(0) { $0 + $1.output } }
    /// What goes to sampling ports may all be transit traffic, while that of its own hosts stays on the switch.
    var hidden: Double { max(entering - sentToSamplingPorts, entries.count > 1 ? min(entering, leaving) : 0) }
    /// One that is idle now shows nothing about its past.
    var mayHideTraffic: Bool { hidden > 0 || received == 0 }
    /// Whether all that enters may go on to other switches, as from a core to the leaves of a spine.
    var mayBeTransit: Bool { entering <= sentToSwitches * Rates.tolerance }

    mutating func addLink(at ifIndex: UInt32, isPeerSampled: Bool) {
        let sent = entries.removeValue(forKey: ifIndex)?.output ?? 0
        sentToSwitches += sent
        if isPeerSampled { sentToSamplingPorts += sent }
    }
}

/// The input and output rates of a port. Unit: whole bits per second, whose sums do not depend on their order.
private struct Rates {
    let input: Double, output: Double

    /// The ends of a link are polled at different times.
    static let tolerance = 1.25
    /// A direction with less of the traffic counts as idle.
    private static let idleShare = 0.01
    /// The exponent and three bits of a number give eight classes for each doubling.
    private static let ignoredBits = Double.significandBitCount - 3
    private static let similarOffsets = [0, -1, 1].flatMap { x in [0, -1, 1].map { SIMD2<Int>(x, $0) } }

    /// nil for an idle port.
    init?(_ poll: PortPoll) {
        input = Double(poll.inputRate).rounded()
        output = Double(poll.outputRate).rounded()
        guard (input + output).isFinite, input + output > 0 else { return nil }
    }

    var rateClass: SIMD2<Int> { SIMD2(level(of: input), level(of: output)) }

    /// The most similar first.
    var classesOfPeer: [SIMD2<Int>] { Self.similarOffsets.map { SIMD2(level(of: output), level(of: input)) &+ $0 } }

    private func level(of rate: Double) -> Int {
        Int(max(rate, Self.idleShare * (input + output)).bitPattern >> Self.ignoredBits)
    }
}

/// Works outwards from the sampling switches, so that equally busy hosts of two unsampled ones are not paired.
private struct EntrySearch {
    private let graph: NetworkGraph
    private let selected: Set<Int>
    private var balances: [Int: Balance] = [:]
    /// The ports that may lead to an unsampled switch, by the class of their rates.
    private var openPorts: [SIMD2<Int>: [Endpoint]] = [:]

    private static let tiersMax = 3

    init(_ graph: NetworkGraph, unsampled: Set<Int>, among selected: Set<Int>) {
        self.graph = graph
        self.selected = selected
        for device in unsampled { balances[device] = balance(of: device) }
    }

    mutating func run() -> [Balance] {
        var pending = balances.keys.ordered()
        var reached = selected.subtracting(pending).ordered()
        for _ in 0..<Self.tiersMax where pending.contains(where: { balances[$0]?.hidden ?? 0 > 0 }) {
            for device in reached { offerPorts(of: device) }
            for device in pending { matchPorts(of: device) }
            reached = pending.filter { balances[$0]?.mayBeTransit == true }
            pending = pending.filter { balances[$0]?.mayBeTransit == false }
        }
        return Array(balances.values)
    }

    private func balance(of device: Int) -> Balance {
        let state = graph.inventory.devices[device]
        var balance = Balance(device: device)
        for port in state.ports {
            guard let rates = Rates(port.counters) else { continue }
            let end = Endpoint(device: device, ifIndex: port.ifIndex)
            let kind = graph.kind(of: end)
            balance.received += rates.input
            guard graph.inventory.lags[end] == nil, kind != .virtual else { continue }
            balance.entries[port.ifIndex] = rates
            let neighbor = graph.neighbor(of: state.agent, port.ifIndex).flatMap { graph.inventory.indexOfAgent[$0] }
            guard kind == .fabric, neighbor.map(selected.contains) ?? (selected.count > 1) else { continue }
            balance.addLink(at: port.ifIndex, isPeerSampled: graph.link(at: end)?.peer.map(isSampled) ?? false)
        }
        return balance
    }

    private func isSampled(_ end: Endpoint) -> Bool {
        graph.inventory.physicalPorts(end).contains { graph.inventory[$0]?.frames.samples ?? 0 > 0 }
    }

    private mutating func offerPorts(of device: Int) {
        let entries = balances[device]?.entries
        for port in graph.inventory.devices[device].ports where !port.frames.comeFromOneHost {
            let end = Endpoint(device: device, ifIndex: port.ifIndex)
            guard entries?.keys.contains(port.ifIndex) != false, let rates = Rates(port.counters) else { continue }
            if graph.kind(of: end) == .unknown { openPorts[rates.rateClass, default: []].append(end) }
        }
    }

    private mutating func matchPorts(of device: Int) {
        for (ifIndex, rates) in (balances[device]?.entries ?? [:]).ordered(by: { $0.key < $1.key }) {
            guard graph.kind(of: Endpoint(device: device, ifIndex: ifIndex)) == .unknown else { continue }
            let similar = rates.classesOfPeer.first { openPorts[$0]?.isEmpty == false }
            guard let similar, let peer = openPorts[similar]?.popLast() else { continue }
            let isPeerSampled = isSampled(peer)
            balances[device]?.addLink(at: ifIndex, isPeerSampled: isPeerSampled)
            balances[peer.device]?.addLink(at: peer.ifIndex, isPeerSampled: false)
        }
    }
}
