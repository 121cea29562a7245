// A server's agent and its switch port sample the same packets, and the switch port counts them. A quiet server may
// have no sample at its switch by chance. Counting it at its own agent for that reason would inflate the total, so all
// such servers are judged together.

internal import PacketCounting

struct RareServers {
    /// The observations of servers' own packets whose source also counts at a switch, and the other ones.
    private var found: [Int] = []
    private var missed: [Int] = []
    /// If switches sample all servers, these two are about equal (Good-Turing): the servers that were sampled twice or
    /// more but never at a switch, and those with exactly one sample at a switch.
    private var missedRepeatedly = Volume()
    private var foundOnce = Volume()

    /// With a larger share of unexplained packets, the missed servers are taken to have no sampling switch.
    private static let unexplainedShareMax = 0.5

    init(_ traffic: SampledTraffic, _ traits: PortTraits, _ verdicts: [CountingVerdict], isFrequent: [Bool]) {
        for source in traffic.sources where !isFrequent[source.lowerBound] {
            let own = source.filter { traffic.isAtServer(traffic.observations[$0]) }
            guard !own.isEmpty else { continue }
            let entries = source.filter { index in
                let port = traffic.observations[index].port
                return verdicts[index].isCounted && traffic.sampling(at: port) != .egress && !traits[port].isReceiver
            }
            let atServer = traffic.volume(of: own)
            let atSwitches = traffic.volume(of: entries)
            if entries.isEmpty { missed += own } else { found += own }
            if entries.isEmpty, atServer.samples > 1 { missedRepeatedly += atServer }
            if atSwitches.samples == 1 { foundOnce += atSwitches }
        }
    }

    /// Changes nothing if too few servers are rare to compare them.
    func apply(to verdicts: inout [CountingVerdict]) {
        guard found.count >= SampledTraffic.conclusiveSamples else { return }
        for index in found { verdicts[index] = .repeated }
        let unexplainedShare = 1 - foundOnce.packets / max(1, missedRepeatedly.packets)
        guard unexplainedShare <= Self.unexplainedShareMax else { return }
        for index in missed { verdicts[index] = CountingVerdict(isCounted: false, uncertainty: unexplainedShare) }
    }
}
