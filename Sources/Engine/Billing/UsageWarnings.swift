// When a row of usage is not reliable enough for a bill.

package import ResponseCodes

/// The reasons why the figures of a row may be wrong.
package struct UsageWarnings: OptionSet, Sendable {
    package let rawValue: UInt32

    package init(rawValue: UInt32) { self.rawValue = rawValue }

    package static let impossibleRate = UsageWarnings(rawValue: 1)
    package static let unknownLAGMembers = UsageWarnings(rawValue: 2)
    package static let silentDevice = UsageWarnings(rawValue: 4)
    package static let beyondSpeed = UsageWarnings(rawValue: 8)
    package static let approximateHour = UsageWarnings(rawValue: 16)
    package static let lostDatagrams = UsageWarnings(rawValue: 32)

    private static let warnings: [(UsageWarnings, ResponseWarning)] = [
        (
            .impossibleRate,
            ResponseWarning(
                .impossibleRate, "a counter jumped by more than its port can carry, and that poll is left out")
        ),
        (
            .unknownLAGMembers,
            ResponseWarning(
                .unknownLAGMembers,
                "an agent does not report the members of a LAG, so they are inferred from their traffic")
        ),
        (
            .beyondSpeed,
            ResponseWarning(
                .beyondSpeed,
                "a port has counted more than twice its speed, so either its speed or its counter is wrong")
        ),
        (
            .silentDevice,
            ResponseWarning(.silentAgent, "a switch with some of these ports has no counters in the interval")
        ),
        (
            .approximateHour,
            ResponseWarning(
                .approximateHour, "an hour in which a shard moved is approximate, because its polls could not be merged"
            )
        ),
        (
            .lostDatagrams,
            ResponseWarning(
                .lostDatagrams,
                "no replica has all datagrams of the interval, so some rates may be means of several polls")
        ),
    ]

    package var all: [ResponseWarning] { Self.warnings.filter { contains($0.0) }.map(\.1) }
}

extension UsageFigures {
    /// A row warns about less, because it may become a bill: about the accuracy of volumes.
    package static let billableCoverage = 0.999
    /// With less, the true 95th percentile may be above all known rates.
    private static let percentileCoverage = 0.95

    package var coverageWarnings: [ResponseWarning] {
        func warning(_ code: WarningCode, _ subject: String, _ share: Double) -> ResponseWarning {
            let text = "the \(subject) covers only \((1_000 * share).rounded(.down) / 10) % of the time"
            return ResponseWarning(code, text, ["share": share])
        }
        if volumeCoverage < Self.billableCoverage { return [warning(.lowVolumeCoverage, "volume", volumeCoverage)] }
        return coverage < Self.percentileCoverage ? [warning(.lowPercentileCoverage, "percentile", coverage)] : []
    }
}
