// Gives queries the labels, links and hosts of their time.

internal import Bytes
internal import Facts
internal import History
internal import Labels
internal import Monitors
internal import ResponseCodes

struct DatedFacts: DatedFactSource {
    let labels: LabelMonitor
    let warn: @Sendable (ResponseWarning) -> Void

    /// They are sent with each scan, at about 50 bytes each.
    private static let changedHostsMax: Int = 500_000

    func facts(for needs: FactNeeds, during interval: Range<Int64>) async -> PastFacts? {
        let past: LabelMonitor.Past = await labels.past(during: interval)
        if let warning = past.warning { warn(warning) }
        return past.network.map { facts(for: needs, in: $0) }
    }

    func portNames(of agent: IPAddress) -> [UInt32: Dated<[String]>] { labels.portNames(of: agent) }

    private func facts(for needs: FactNeeds, in network: PastNetwork) -> PastFacts {
        var facts = PastFacts()
        for name in needs.labels { facts.labels[name] = network.values(of: name) }
        if !needs.labels.isEmpty { facts.accessPorts = network.accessPorts }
        if needs.hostAddresses { facts.primaryAddresses = network.primaryAddresses }
        if needs.sharedAddresses { facts.sharedAddresses = network.sharedAddresses }
        if needs.links { facts.links = network.links }
        if facts.accessPorts.count + facts.primaryAddresses.count > Self.changedHostsMax {
            warn(
                ResponseWarning(
                    .currentFacts, "the current hosts are used, because more than \(Self.changedHostsMax) have changed")
            )
            (facts.accessPorts, facts.primaryAddresses) = ([:], [:])
        }
        if needs.hostAddresses || needs.sharedAddresses, network.precedes(.hostsTruncated) {
            warn(
                ResponseWarning(
                    .missingFacts, "earlier hosts may be missing: the oldest were deleted at their size limit")
            )
        }
        return facts
    }
}
