// Which packets a rule is for: the components of a flow specification (RFC 8955 section 4.2, RFC 8956 section 3) and
// the texts that people write for them, which are those of sFlow-RT.

internal import Bytes

/// What is wrong with a text, for whoever wrote it.
package struct RuleError: Error, Hashable, Sendable {
    package let message: String

    package init(_ message: String) { self.message = message }
}

package struct PacketMatch: Hashable, Sendable {
    /// In the order in which they are encoded; the raw value is the one on the wire.
    package enum Component: UInt8, CaseIterable, Sendable {
        case destination = 1
        case source, `protocol`, port, destinationPort, sourcePort, icmpType, icmpCode, tcpFlags, length, dscp, fragment

        package var name: String {
            switch self {
            case .destination: "destination"
            case .source: "source"
            case .protocol: "protocol"
            case .port: "port"
            case .destinationPort: "destination-port"
            case .sourcePort: "source-port"
            case .icmpType: "icmp-type"
            case .icmpCode: "icmp-code"
            case .tcpFlags: "tcp-flags"
            case .length: "length"
            case .dscp: "dscp"
            case .fragment: "fragment"
            }
        }

        /// The largest value that packets have.
        fileprivate var valueMax: UInt16 {
            switch self {
            case .protocol, .icmpType, .icmpCode: 255
            case .dscp: 63
            case .tcpFlags: 0xFFF
            case .fragment: 15
            default: .max
            }
        }

        /// Bits by their letters, where values are sets of bits.
        fileprivate var letters: [Character: UInt16]? {
            switch self {
            case .tcpFlags:
                ["F": 0x01, "S": 0x02, "R": 0x04, "P": 0x08, "A": 0x10, "U": 0x20, "E": 0x40, "C": 0x80, "N": 0x100]
            // Don't fragment, is a fragment, first, last.
            case .fragment: ["D": 1, "I": 2, "F": 4, "L": 8]
            default: nil
            }
        }
    }

    package let isIPv6: Bool
    private var prefixes: [Component: AddressPrefix] = [:]
    private var conditions: [Component: Condition] = [:]

    package init(isIPv6: Bool) { self.isIPv6 = isIPv6 }

    /// Whether no packet of its version is left out.
    package var isEverything: Bool {
        prefixes.values.allSatisfy { $0.length == 0 } && conditions.allSatisfy { $0.value.isAlwaysTrue(for: $0.key) }
    }

    /// Whether its condition on the protocol, if any, holds for this one.
    package func admits(protocol number: UInt8) -> Bool {
        conditions[.protocol]?.holds(for: UInt16(number), isBits: false) ?? true
    }

    /// Components with more comparisons than FRR accepts: it resets the session instead.
    package var overlongComponents: [Component] {
        Component.allCases.filter { conditions[$0]?.encodedCount(for: $0) ?? 0 > PacketMatch.portableComparisonsMax }
    }

    package static let portableComparisonsMax = 5

    /// Components whose alternatives together match every packet, such as `>=1024 <2048`: "and" was probably meant.
    package var tautologies: [Component] {
        Component.allCases.filter { component in
            conditions[component].map { $0.hasAlternatives && $0.isAlwaysTrue(for: component) } ?? false
        }
    }

    /// Takes what a component must be: `198.51.100.0/24`, `=17`, `=80|=443`, `>=1024&<2048`, `=SA`.
    package mutating func set(_ component: Component, to text: String) throws(RuleError) {
        guard component == .destination || component == .source else {
            conditions[component] = try Condition(text, for: component, isIPv6: isIPv6)
            return
        }
        guard let prefix = AddressPrefix(text) else {
            throw RuleError("expected a prefix such as 198.51.100.0/24 or 2001:db8::/32")
        }
        guard prefix.address.isIPv6 == isIPv6 else {
            throw RuleError("expected an IPv\(isIPv6 ? 6 : 4) prefix, like the rest of the rule")
        }
        prefixes[component] = prefix
    }

    /// A whole rule as in an update: its length, then its components.
    func encoded() -> [UInt8] {
        var bytes: [UInt8] = []
        for component in Component.allCases {
            if let prefix = prefixes[component] {
                bytes += [component.rawValue, UInt8(prefix.length)]
                // IPv6 prefixes could begin at any bit: at the first.
                if isIPv6 { bytes.append(0) }
                bytes.appendBits(of: prefix)
            } else if let condition = conditions[component] {
                bytes.append(component.rawValue)
                condition.encode(for: component, into: &bytes)
            }
        }
        let length =
            bytes.count < 240 ? [UInt8(bytes.count)] : [0xF0 | UInt8(bytes.count >> 8), UInt8(bytes.count & 255)]
        return length + bytes
    }

    /// Comparisons, of which those joined by `&` must hold together.
    private struct Condition: Hashable, Sendable {
        /// The bits of an operator on the wire: less, greater, equal; of sets of bits `not` and `all of them`.
        struct Comparison: Hashable, Sendable {
            let isJoined: Bool
            let operation: UInt8
            let value: UInt16
        }

        private static let less: UInt8 = 4, greater: UInt8 = 2, equal: UInt8 = 1, not: UInt8 = 2, all: UInt8 = 1
        /// All twelve components with as many comparisons stay below the 4095 bytes that a rule may have.
        private static let comparisonsMax = 64
        private static let operators: [(text: String, operation: UInt8)] = [
            ("<=", less | equal), (">=", greater | equal), ("!=", less | greater), ("=", equal), ("<", less),
            (">", greater),
        ]
        private static let bitOperators: [(text: String, operation: UInt8)] = [
            ("!=", not | all), ("=", all), ("!", not),
        ]

        private var comparisons: [Comparison] = []

        init(_ text: String, for component: Component, isIPv6: Bool) throws(RuleError) {
            // A space means "or", except next to `&`.
            let terms = text.replacing("&&", with: "&").split(separator: "&", omittingEmptySubsequences: false)
            for (index, term) in terms.enumerated() {
                let bare = term.filter { $0 != " " }
                let isDangling =
                    index > 0 && bare.first.map("|,".contains) ?? true
                    || index < terms.count - 1 && bare.last.map("|,".contains) ?? true
                guard !isDangling else {
                    throw RuleError("& needs a comparison on each side, as in \(Condition.example(of: component))")
                }
                for (position, part) in term.split(whereSeparator: { "|, ".contains($0) }).enumerated() {
                    comparisons.append(
                        try Condition.comparison(part, isJoined: index > 0 && position == 0, component, isIPv6))
                }
            }
            guard !comparisons.isEmpty else {
                throw RuleError("expected a comparison such as \(Condition.example(of: component))")
            }
            guard comparisons.count <= Condition.comparisonsMax else {
                throw RuleError("has more than \(Condition.comparisonsMax) comparisons")
            }
        }

        var hasAlternatives: Bool { comparisons.dropFirst().contains { !$0.isJoined } }

        func encodedCount(for component: Component) -> Int { plain(for: component).count }

        private static func example(of component: Component) -> String {
            component.letters == nil ? "=17 or >=1024&<2048" : "=S"
        }

        private static func comparison(
            _ text: Substring, isJoined: Bool, _ component: Component, _ isIPv6: Bool
        ) throws(RuleError) -> Comparison {
            let isBits = component.letters != nil
            let found = (isBits ? bitOperators : operators).first { text.hasPrefix($0.text) }
            let rest = text.dropFirst(found?.text.count ?? 0)
            guard let value = Condition.value(rest, component), value <= component.valueMax else {
                let expected =
                    component.letters.map { "letters of \(String($0.keys.ordered()))" }
                    ?? "a number up to \(component.valueMax)"
                throw RuleError(
                    """
                    \"\(text.prefix(40))\": expected \(expected), after one of \
                    \((isBits ? bitOperators : operators).map(\.text))
                    """
                )
            }
            // Routers do not fragment IPv6, so a packet cannot ask them not to (RFC 8956 section 3.7).
            guard !(isIPv6 && component == .fragment && value & 1 != 0) else {
                throw RuleError("IPv6 has no don't-fragment bit (D)")
            }
            return Comparison(isJoined: isJoined, operation: found?.operation ?? (isBits ? 0 : equal), value: value)
        }

        private static func value(_ text: Substring, _ component: Component) -> UInt16? {
            guard !text.isEmpty else { return nil }
            if text.utf8.allSatisfy({ (0x30...0x39).contains($0) }) { return UInt16(text) }
            guard let letters = component.letters else { return nil }
            var bits: UInt16 = 0
            for letter in text.uppercased() {
                guard let bit = letters[letter] else { return nil }
                bits |= bit
            }
            return bits
        }

        func encode(for component: Component, into bytes: inout [UInt8]) {
            let comparisons = plain(for: component)
            for (place, comparison) in comparisons.enumerated() {
                let isLong = comparison.value > 255
                let end: UInt8 = place == comparisons.count - 1 ? 0x80 : 0
                bytes.append(end | (comparison.isJoined ? 0x40 : 0) | (isLong ? 0x10 : 0) | comparison.operation)
                if isLong { bytes.append(bigEndian: comparison.value) } else { bytes.append(UInt8(comparison.value)) }
            }
        }

        /// What holds for the same values without `!=` of numbers, at which some routers end the session: `!=53` is
        /// `<=52|>=54`.
        private func plain(for component: Component) -> [Comparison] {
            guard component.letters == nil,
                comparisons.contains(where: { $0.operation == Condition.less | Condition.greater })
            else {
                return comparisons
            }
            var plain: [Comparison] = []
            var first: UInt16?
            for value in 0...component.valueMax {
                let holds = holds(for: value, isBits: false)
                if holds, first == nil { first = value }
                guard let start = first, !holds || value == component.valueMax else { continue }
                first = nil
                let end = holds ? value : value - 1
                guard start < end else {
                    plain.append(Comparison(isJoined: false, operation: Condition.equal, value: start))
                    continue
                }
                if start > 0 || end == component.valueMax {
                    plain.append(
                        Comparison(isJoined: false, operation: Condition.greater | Condition.equal, value: start))
                }
                if end < component.valueMax {
                    plain.append(
                        Comparison(isJoined: start > 0, operation: Condition.less | Condition.equal, value: end))
                }
            }
            return plain.isEmpty ? [Comparison(isJoined: false, operation: Condition.less, value: 0)] : plain
        }

        func isAlwaysTrue(for component: Component) -> Bool {
            (0...component.valueMax).allSatisfy { holds(for: $0, isBits: component.letters != nil) }
        }

        func holds(for value: UInt16, isBits: Bool) -> Bool {
            var holds = false
            var isChoice = true
            for (place, comparison) in comparisons.enumerated() {
                let holdsHere =
                    isBits ? Condition.holdsOfBits(comparison, value) : Condition.holdsOfNumbers(comparison, value)
                isChoice = comparison.isJoined ? isChoice && holdsHere : holdsHere
                let isLastOfChoice = place == comparisons.count - 1 || !comparisons[place + 1].isJoined
                if isLastOfChoice { holds = holds || isChoice }
            }
            return holds
        }

        private static func holdsOfNumbers(_ comparison: Comparison, _ value: UInt16) -> Bool {
            let relation = value < comparison.value ? less : value > comparison.value ? greater : equal
            return comparison.operation & relation != 0
        }

        private static func holdsOfBits(_ comparison: Comparison, _ value: UInt16) -> Bool {
            let common = value & comparison.value
            let holds = comparison.operation & all != 0 ? common == comparison.value : common != 0
            return holds != (comparison.operation & not != 0)
        }
    }
}
