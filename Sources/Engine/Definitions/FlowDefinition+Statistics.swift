// A value such as `p95:bps` reads like a statistic of the rate, but live functions apply to single packets.

package import FlowLanguage

extension FlowDefinition {
    /// `bps` for `p95:bps`; nil unless the value is a function of a rate.
    package static func rate(underFunction value: String) -> String? {
        let words = value.split { ":[] ".contains($0) }
        guard words.count == 2, !["rate", "count"].contains(words[0]) else { return nil }
        // A count is 1 for each sample, so only its rate has a distribution.
        return ["bps", "Bps", "frames", "fps", "requests"].first { $0 == words[1] }
    }

    /// The problem with the first such value.
    var statisticOfRate: DefinitionError? {
        guard let text = ([value] + values).first(where: { Self.rate(underFunction: $0) != nil }) else { return nil }
        return DefinitionError(
            .badValue, at: text == value ? "value" : "values",
            "\(text) describes single packets; for a statistic of the rate, query /history/flows or /history/usage"
        )
    }
}
