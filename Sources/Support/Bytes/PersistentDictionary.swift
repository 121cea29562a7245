// A dictionary whose copies share structure: a hash trie of immutable nodes. `Dictionary` copies all entries at the
// first change after a snapshot; here a change copies one path, and comparing two versions skips everything that they
// share.

public struct PersistentDictionary<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    @usableFromInline final class Node: Sendable {
        @usableFromInline typealias Entry = (key: Key, value: Value)

        /// Empty unless this is a leaf. So few are searched faster than they are hashed, in half the memory.
        @usableFromInline let entries: [Entry]
        /// Indexed by the next four bits of the hash; empty for a leaf.
        @usableFromInline let children: [Node]

        private static var entriesMax: Int { 16 }

        init(children: [Node]) { (entries, self.children) = ([], children) }

        /// - Parameter shift: the number of hash bits that lead here.
        init(_ entries: [Entry], shift: Int) {
            guard entries.count > Self.entriesMax, shift < Int.bitWidth else {
                (self.entries, children) = (entries, [])
                return
            }
            var parts = [[Entry]](repeating: [], count: 16)
            for entry in entries { parts[entry.key._rawHashValue(seed: 0) >> shift & 15].append(entry) }
            (self.entries, children) = ([], parts.map { Node($0, shift: shift + 4) })
        }

        /// Only for a leaf.
        @inlinable func value(for key: Key) -> Value? {
            for index in entries.indices where entries[index].key == key { return entries[index].value }
            return nil
        }

        func setting(_ key: Key, to value: Value?, hash: Int, shift: Int) -> Node {
            guard !children.isEmpty else {
                var changed: [Entry] = []
                changed.reserveCapacity(entries.count + 1)
                for entry in entries where entry.key != key { changed.append(entry) }
                if let value { changed.append((key, value)) }
                return Node(changed, shift: shift)
            }
            var children = children
            let index = hash >> shift & 15
            children[index] = children[index].setting(key, to: value, hash: hash, shift: shift + 4)
            return Node(children: children)
        }

        func forEach(_ body: (Key, Value) -> Void) {
            for (key, value) in entries { body(key, value) }
            for child in children { child.forEach(body) }
        }

        @inlinable func collectKeys(into keys: inout [Key]) {
            for index in entries.indices { keys.append(entries[index].key) }
            for child in children { child.collectKeys(into: &keys) }
        }

        var flattened: [Key: Value] {
            var all: [Key: Value] = [:]
            forEach { all[$0] = $1 }
            return all
        }

        func collectChanges(since old: Node, into keys: inout [Key]) where Value: Equatable {
            guard self !== old else { return }
            guard children.isEmpty || old.children.isEmpty else {
                for index in children.indices {
                    children[index].collectChanges(since: old.children[index], into: &keys)
                }
                return
            }
            if children.isEmpty, old.children.isEmpty {
                for (key, value) in entries where old.value(for: key) != value { keys.append(key) }
                for (key, _) in old.entries where value(for: key) == nil { keys.append(key) }
                return
            }
            let (new, old) = (flattened, old.flattened)
            for (key, value) in new where old[key] != value { keys.append(key) }
            for key in old.keys where new[key] == nil { keys.append(key) }
        }
    }

    @usableFromInline var root: Node
    public private(set) var count: Int

    public init(_ entries: [Key: Value] = [:]) { (root, count) = (Node(Array(entries), shift: 0), entries.count) }

    public subscript(key: Key) -> Value? {
        // Keys of flows read it for each sample, and unspecialized code takes ten times as long.
        @inlinable get {
            var node = root
            var hash = key._rawHashValue(seed: 0)
            while !node.children.isEmpty { (node, hash) = (node.children[hash & 15], hash >> 4) }
            return node.value(for: key)
        }
        set {
            let exists = self[key] != nil
            guard exists || newValue != nil else { return }
            count += (newValue == nil ? 0 : 1) - (exists ? 1 : 0)
            root =
                count == 0
                ? Node([], shift: 0) : root.setting(key, to: newValue, hash: key._rawHashValue(seed: 0), shift: 0)
        }
    }

    public var isEmpty: Bool { count == 0 }
    /// In no particular order, like the values.
    @inlinable public var keys: [Key] {
        var keys: [Key] = []
        keys.reserveCapacity(count)
        root.collectKeys(into: &keys)
        return keys
    }
    public var values: [Value] { collect { _, value in value } }
    public var dictionary: [Key: Value] { root.flattened }

    private func collect<Item>(_ item: (Key, Value) -> Item) -> [Item] {
        var items: [Item] = []
        items.reserveCapacity(count)
        root.forEach { items.append(item($0, $1)) }
        return items
    }
}

extension PersistentDictionary: ExpressibleByDictionaryLiteral {
    public init(dictionaryLiteral entries: (Key, Value)...) { self.init(Dictionary(entries) { _, last in last }) }
}

extension PersistentDictionary: Sequence {
    public func makeIterator() -> IndexingIterator<[(key: Key, value: Value)]> {
        collect { (key: $0, value: $1) }.makeIterator()
    }
}

extension PersistentDictionary: Equatable where Value: Equatable {
    /// The keys that were added, removed or changed. Complexity: proportional to their number if one is derived from
    /// the other.
    public func changedKeys(since old: Self) -> [Key] {
        var keys: [Key] = []
        root.collectChanges(since: old.root, into: &keys)
        return keys
    }

    public static func == (a: Self, b: Self) -> Bool {
        a.root === b.root || a.count == b.count && a.changedKeys(since: b).isEmpty
    }
}
