// Sums over all definitions of a set, updated by each change so that checking a limit does not have to visit them all.

internal import FlowLanguage

struct DefinitionTotals: Sendable {
    /// The sum of `itemCount`, by kind.
    private(set) var items: [DefinitionKind: Int] = [:]
    /// The number of flow definitions that name each collector.
    private(set) var collectors: [String: Int] = [:]
    /// The number of routes and rules that end with the session of their only neighbor, by kind and neighbor.
    private(set) var sessionBound: [DefinitionID: Int] = [:]

    mutating func replace(_ old: Definition?, by new: Definition?) {
        if let old { count(old, times: -1) }
        if let new { count(new, times: 1) }
    }

    private mutating func count(_ definition: Definition, times factor: Int) {
        items.add(factor * definition.value.itemCount, to: definition.kind)
        for collector in (definition.value as? FlowDefinition)?.ipfixCollectors ?? [] {
            collectors.add(factor, to: collector)
        }
        if let neighbor = definition.terms?.onlySession {
            sessionBound.add(factor, to: DefinitionID(definition.kind, name: neighbor))
        }
    }
}

extension Dictionary where Value == Int {
    fileprivate mutating func add(_ number: Int, to key: Key) {
        let sum = self[key, default: 0] + number
        self[key] = sum == 0 ? nil : sum
    }
}
