// The definitions of one kind by name, for code that is the same for all kinds.

internal import Bytes

protocol DefinitionTable: Sendable {
    var count: Int { get }
    var keys: [String] { get }
    subscript(named name: String) -> (any DefinitionValue)? { get set }
    /// - Parameter old: a table of the same kind.
    func changedNames(since old: any DefinitionTable) -> [String]
}

extension PersistentDictionary: DefinitionTable where Key == String, Value: DefinitionValue {
    subscript(named name: String) -> (any DefinitionValue)? {
        get { self[name] }
        set { self[name] = newValue.flatMap { $0 as? Value } }
    }

    func changedNames(since old: any DefinitionTable) -> [String] { changedKeys(since: old as? Self ?? Self()) }
}

extension DefinitionValue {
    static var emptyTable: any DefinitionTable { PersistentDictionary<String, Self>() }
}
