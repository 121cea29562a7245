// Filters in the style of tcpdump, such as `host1 and tcp port 443`, and their translation to the flow language.
//
// Only the terms between operators are translated, so a filter in the flow language retains its meaning.

package import Bytes
internal import FlowLanguage

package struct MatchExpression: Sendable {
    /// What a name stands for.
    package enum Referent: Sendable {
        case host([IPAddress])
        case workload
    }

    /// Each term with the operator that follows it.
    private var parts: [(term: MatchTerm, symbol: SampleFilter.Symbol?)] = []

    private static let partsMax = 1_000
    /// Each is a search among all hosts.
    private static let namesMax = 32
    private static let operators: [(spelling: [UInt8], symbol: SampleFilter.Symbol)] = [
        ("&&", SampleFilter.Symbol.and), ("||", .or), ("&", .and), ("|", .or), ("(", .opening), (")", .closing),
        ("and", .and), ("or", .or),
    ].map { (Array($0.utf8), $1) }

    package init(_ text: String) throws(DefinitionError) {
        try checkLength(text, at: "match", bytesMax: DefinitionLimits.textBytes)
        let bytes = Array(text.utf8)
        var start = 0
        var index = 0
        var quote: UInt8?
        while index < bytes.count {
            let byte = bytes[index]
            var length = 1
            if byte == UInt8(ascii: "\\") {
                length = 2
            } else if quote != nil {
                if byte == quote { quote = nil }
            } else if "\"'".utf8.contains(byte) {
                quote = byte
            } else if let found = Self.operators.first(where: { bytes.hasOperator($0.spelling, at: index) }) {
                parts.append((MatchTerm(bytes[start..<index]), found.symbol))
                length = found.spelling.count
                start = index + length
            }
            index += length
            guard parts.count < Self.partsMax else { throw .match("at most \(Self.partsMax) terms are allowed") }
        }
        parts.append((MatchTerm(bytes[start...]), nil))
        for index in parts.indices.dropFirst() where parts[index - 1].symbol == .or {
            let previous = parts[index - 1].term
            parts[index].term.inheritQualifiers(of: previous)
        }
        guard names.count <= Self.namesMax else { throw .match("at most \(Self.namesMax) names are allowed") }
    }

    /// The words that can only be names of hosts or workloads.
    package var names: Set<String> { Set(parts.compactMap(\.term.name)) }

    /// Errors and warnings cite the term as it was written.
    package func filter(
        referents: [String: Referent] = [:], _ warnings: inout [DefinitionWarning]
    ) throws(DefinitionError) -> String {
        var tokens: [SampleFilter.Token] = []
        for (term, symbol) in parts {
            let condition: String = try term.condition(referents).map(\.operandText) ?? term.text
            if warnings.count < DefinitionWarning.countMax {
                warnings += try Self.check(condition, subject: term.citation)
            }
            // Without a condition, `not` applies to the parenthesis that follows it.
            let negation: SampleFilter.Token =
                condition.isEmpty ? .symbol(.not) : .operand(SampleFilter(written: condition).negated.text)
            tokens.append(term.isNegated ? negation : .operand(condition))
            if let symbol { tokens.append(.symbol(symbol)) }
        }
        let filter: String = SampleFilter(written: tokens).text
        _ = try Self.check(filter, subject: "invalid filter")
        return filter
    }

    /// Both are filters in the flow language, and may be empty.
    package static func conjunction(_ other: String, _ filter: String) -> String {
        guard !other.trimmed.isEmpty else { return filter }
        return filter.isEmpty ? other : SampleFilter(written: other).and(SampleFilter(written: filter)).text
    }

    private static func check(_ filter: String, subject: String) throws(DefinitionError) -> [DefinitionWarning] {
        do throws(FlowSyntaxError) {
            let definition = FlowDefinition(where: SampleFilter(written: filter))
            return try CompiledFlow(definition, environment: FlowEnvironment(seed: 0)).warnings.map {
                DefinitionWarning(.match("\(subject): \($0.error.message)"), isRefusal: true, missing: $0.unknownKey)
            }
        } catch {
            throw .match("\(subject): \(error.message)")
        }
    }
}

extension DefinitionError {
    static func match(_ message: String) -> DefinitionError { DefinitionError(.badValue, at: "match", message) }
}

extension [UInt8] {
    fileprivate func hasOperator(_ spelling: [UInt8], at index: Int) -> Bool {
        guard Unicode.Scalar(spelling[0]).properties.isAlphabetic else { return self[index...].starts(with: spelling) }
        let end = index + spelling.count
        guard index > 0, end < count else { return false }
        let isWord = " \t\r\n)".utf8.contains(self[index - 1]) && " \t\r\n(".utf8.contains(self[end])
        return isWord && String(decoding: self[index..<end], as: UTF8.self).lowercased().utf8.elementsEqual(spelling)
    }
}
