// Matches a value against many patterns: those without a wildcard take one lookup, and the value is formatted once.

internal import Labels
internal import MetricCatalogue

struct PatternIndex: Hashable, Sendable {
    private let numbers: Set<Double>
    private let literals: Set<[UInt8]>
    private let wildcards: [[UInt8]]
    private let addresses: AddressPatterns

    init(_ patterns: [Pattern]) {
        numbers = Set(patterns.compactMap(\.number).filter { !$0.isNaN })
        literals = Set(patterns.filter(\.isPlain).map { Array($0.text.utf8) })
        wildcards = patterns.filter { !$0.isPlain }.map { Array($0.text.utf8) }
        addresses = AddressPatterns(patterns.map(\.text))
    }

    func matches(_ value: MetricValue) -> Bool {
        switch value {
        case .number(let number):
            return numbers.contains(number) || !wildcards.isEmpty && matchesWildcard(Array(number.decimalText.utf8))
        case .text(let text):
            let bytes = Array(text.utf8)
            return literals.contains(bytes) || matchesWildcard(bytes) || addresses.matches(text)
        }
    }

    private func matchesWildcard(_ text: [UInt8]) -> Bool {
        wildcards.contains { Wildcards.pattern($0, matches: text) }
    }
}
