// A filter of the flow language as a value. It begins as a comparison of a `SampleKey`, or as what a user has written.

internal import Bytes

/// A condition on samples. Its parts are evaluated in their order, so the cheap ones should come first.
package struct SampleFilter: Hashable, Sendable {
    /// In the flow language.
    package let text: String
    /// Whether an adjacent operator could take only a part of the text as its operand.
    private let needsParentheses: Bool

    init(_ text: String, needsParentheses: Bool) {
        self.text = text
        self.needsParentheses = needsParentheses
    }

    /// A filter from a request or a definition. It is checked when a definition with it is compiled.
    package init(written text: String) { self.init(text, needsParentheses: true) }

    /// The text that can stand beside any operator but `!`.
    package var operandText: String { needsParentheses ? FlowText.parenthesized(text) : text }

    // MARK: Operators

    package static func all(_ filters: [SampleFilter]) -> SampleFilter {
        guard !filters.isEmpty else { return .always }
        return SampleFilter(FlowText.conjunction(filters.map(\.operandText)), needsParentheses: false)
    }

    package static func any(_ filters: [SampleFilter]) -> SampleFilter {
        guard !filters.isEmpty else { return .never }
        return SampleFilter(FlowText.disjunction(filters.map(\.operandText)), needsParentheses: true)
    }

    /// - Parameter other: nil for no further condition.
    package func and(_ other: SampleFilter?) -> SampleFilter { other.map { .all([self, $0]) } ?? self }

    package func or(_ other: SampleFilter) -> SampleFilter { .any([self, other]) }

    package var negated: SampleFilter { SampleFilter(FlowText.negation(text), needsParentheses: false) }

    /// The same condition, with parentheses that only help a reader.
    package var parenthesized: SampleFilter { SampleFilter(FlowText.parenthesized(text), needsParentheses: false) }
}

// MARK: Translated filters

extension SampleFilter {
    package enum Symbol: String, Sendable {
        case and = "&"
        case or = "|"
        case not = "!"
        case opening = "("
        case closing = ")"
    }

    package enum Token: Sendable {
        /// A comparison in the flow language, or the `operandText` of a filter.
        case operand(String)
        case symbol(Symbol)
    }

    /// A filter with the structure that a user has written. It is checked when a definition with it is compiled.
    package init(written tokens: [Token]) { self.init(written: FlowText.filter(tokens)) }
}

// MARK: Common conditions

extension SampleFilter {
    /// Every sample has an agent.
    static var always: SampleFilter { SampleKey.agent.isPresent }
    static var never: SampleFilter { SampleKey.agent.isMissing }

    package static var isIngress: SampleFilter { SampleKey.direction.equals(.ingress) }

    /// A packet has one of the addresses or prefixes at this end, in any of the headers.
    /// - Parameter headers: by default, those of the packet and of the one that it encapsulates.
    package static func has(_ networks: [String], at end: PacketEnd, in headers: [HeaderPosition] = [.first, .second])
        -> SampleFilter
    {
        .any(IPVersion.allCases.flatMap { comparisons(with: networks, of: $0, at: end, in: headers) })
    }

    /// One for each header, or none if no network has this version.
    static func comparisons(
        with networks: [String], of version: IPVersion, at end: PacketEnd, in headers: [HeaderPosition]
    ) -> [SampleFilter] {
        let ofVersion: [String] = networks.filter { IPVersion(ofNetwork: $0) == version }
        guard !ofVersion.isEmpty else { return [] }
        return headers.map { SampleKey.address(of: end, version, in: $0).isIn(networks: ofVersion) }
    }
}
