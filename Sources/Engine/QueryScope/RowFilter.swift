// Conditions on the metrics of a row: they select the rows of a query, and where a threshold applies.

internal import Labels
package import MetricCatalogue

/// A set of conditions: every named metric must exist and match one of its patterns.
package struct RowFilter: Hashable, Sendable {
    package struct Condition: Hashable, Sendable {
        package let metric: MetricName
        package let patterns: [Pattern]
        /// Set if the name is that of a label, as in `label.site`.
        package let label: String?
        /// nil for a few patterns, which are faster one by one.
        private let index: PatternIndex?

        package init(metric: MetricName, patterns: [Pattern]) {
            self.metric = metric
            self.patterns = patterns
            label = LabelSelector.labelName(in: metric.name)
            index = patterns.count > 2 ? PatternIndex(patterns) : nil
        }

        /// Whether any of the patterns matches.
        package func matches(_ value: MetricValue) -> Bool { index?.matches(value) ?? patterns.contains { $0.matches(value) } }
    }

    package let conditions: [Condition]

    package static let none = RowFilter(conditions: [])
    /// The name by which a condition selects agent addresses, unless a metric has it.
    package static let agent = "agent"

    package init(conditions: [Condition]) { self.conditions = conditions }

    /// Groups `name=pattern` pairs: patterns with the same name are alternatives, and all names must match.
    package init(grouping pairs: [(name: String, pattern: String)], in catalogue: Catalogue) {
        var order: [String] = []
        var patterns: [String: [Pattern]] = [:]
        for (name, pattern) in pairs {
            if patterns[name] == nil { order.append(name) }
            patterns[name, default: []].append(Pattern(pattern))
        }
        conditions = order.map { Condition(metric: MetricName($0, in: catalogue), patterns: patterns[$0] ?? []) }
    }
}

/// A pattern for a metric's value: text in which `*` stands for any characters. A number without `*` is compared by value,
/// so that `1e9` finds `1000000000`, and so is an IPv6 address.
package struct Pattern: Hashable, Sendable {
    package let text: String
    let number: Double?
    let isPlain: Bool
    private let addresses: AddressPatterns

    package init(_ text: String) {
        self.text = text
        isPlain = !text.utf8.contains(UInt8(ascii: "*"))
        number = isPlain ? Double(text) : nil
        addresses = AddressPatterns([text])
    }

    package func matches(_ value: MetricValue) -> Bool {
        switch value {
        case .number(let value):
            if let number { return value == number }
            return !isPlain && Wildcards.pattern(Array(text.utf8), matches: Array(value.decimalText.utf8))
        case .text(let value):
            if addresses.matches(value) { return true }
            return isPlain ? value.utf8.elementsEqual(text.utf8) : Wildcards.pattern(Array(text.utf8), matches: Array(value.utf8))
        }
    }
}

extension Double {
    /// The decimal text that all answers use: whole values without a fraction, others in the shortest form that reads back as
    /// the same number. For finite values only.
    package var decimalText: String {
        // From 2^54 on the shortest form has an exponent and no fraction.
        if self == rounded(), abs(self) < 0x1p54 { return String(Int64(self)) }
        return description
    }
}
