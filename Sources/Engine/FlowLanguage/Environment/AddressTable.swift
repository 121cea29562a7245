// Finds the labels of the longest prefix that contains an address.
//
// There may be a million prefixes, searched for every sample, so each family has a radix tree: a binary tree over
// address bits without nodes that have a single child (Morrison, "PATRICIA", JACM 1968; as in BSD's routing table,
// Sklower, USENIX 1991). Nodes are plain data in one array and refer to their children by index.

internal import Bytes

struct AddressTable: Sendable {
    private var v4 = PrefixTree()
    private var v6 = PrefixTree()
    private(set) var lists = LabelLists()
    private(set) var isEmpty = true

    mutating func insert(_ prefix: (address: IPAddress, length: UInt8), label: Int32) {
        let address = prefix.address
        isEmpty = false
        if address.isIPv6 {
            v6.insert(high: address.high, low: address.low, length: prefix.length, label: label, &lists)
        } else {
            v4.insert(high: address.low << 32, low: 0, length: prefix.length, label: label, &lists)
        }
    }

    /// The labels of the longest prefix that contains the address. Complexity: at most the number of address bits.
    func labels(of address: IPAddress) -> LabelLists.List {
        address.isIPv6
            ? v6.longestMatch(high: address.high, low: address.low, bits: 128)
            : v4.longestMatch(high: address.low << 32, low: 0, bits: 32)
    }

    /// The addresses around this one that have the same longest prefix. The record stands for its labels.
    func range(around address: IPAddress) -> UniformRange {
        let length: UInt8 =
            address.isIPv6
            ? v6.uniformLength(high: address.high, low: address.low) : v4.uniformLength(high: address.low << 32, low: 0)
        return UniformRange(length: Int(length), record: labels(of: address).identity)
    }

    /// Parses `10.0.0.0/8` or a single address. Host bits are ignored.
    static func prefix(_ text: String) -> (address: IPAddress, length: UInt8)? {
        guard text.utf8.count <= 64 else { return nil }
        let parts = text.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
        guard let address = IPAddress(String(parts[0])) else { return nil }
        let bits: UInt8 = address.isIPv6 ? 128 : 32
        guard parts.count == 2 else { return (address, bits) }
        let digits = parts[1].utf8
        guard (1...3).contains(digits.count), digits.allSatisfy(\.isDigit), let length = UInt8(parts[1]), length <= bits
        else { return nil }
        return (address, length)
    }
}

/// Prefixes of up to 128 bits, with labels for each.
struct PrefixTree: Sendable {
    private struct Node: BitwiseCopyable {
        /// The prefix that everything below this node shares, in the upper bits; the others are 0.
        var high: UInt64
        var low: UInt64
        /// The labels of this prefix; none if it only connects others.
        var labels: LabelLists.List
        /// Children for the next bit 0 and 1, as indices; 0 means none, since the root is nobody's child.
        var zero: Int32 = 0
        var one: Int32 = 0
        /// Length of the shared prefix in bits.
        var length: UInt8
    }

    private var nodes = [Node(high: 0, low: 0, labels: .none, length: 0)]

    /// Adds a label to a prefix, which is created if necessary.
    mutating func insert(high: UInt64, low: UInt64, length: UInt8, label: Int32, _ lists: inout LabelLists) {
        let (high, low) = PrefixTree.masked(high, low, length)
        var parent = 0
        while true {
            // All bits of the node are also bits of the prefix here.
            if nodes[parent].length == length {
                lists.add(label, to: &nodes[parent].labels)
                return
            }
            let isOne = PrefixTree.bit(high, low, nodes[parent].length)
            let child = Int(isOne ? nodes[parent].one : nodes[parent].zero)
            guard child != 0 else {
                attach(add(Node(high: high, low: low, labels: .one(label), length: length)), to: parent, isOne)
                return
            }
            let shared = min(
                PrefixTree.sharedBits(high, low, nodes[child].high, nodes[child].low), length, nodes[child].length)
            if shared == nodes[child].length {
                parent = child
                continue
            }
            split(child, of: parent, isOne, at: shared, Node(high: high, low: low, labels: .one(label), length: length))
            return
        }
    }

    /// The labels of the longest prefix that contains the address.
    func longestMatch(high: UInt64, low: UInt64, bits: UInt8) -> LabelLists.List {
        var found = LabelLists.List.none
        var index = 0
        repeat {
            let node = nodes[index]
            guard PrefixTree.sharedBits(high, low, node.high, node.low) >= node.length else { break }
            if node.labels != .none { found = node.labels }
            guard node.length < bits else { break }
            index = Int(PrefixTree.bit(high, low, node.length) ? node.one : node.zero)
        } while index != 0
        return found
    }

    /// The length of the shortest prefix around the address that contains no longer prefix of the tree.
    func uniformLength(high: UInt64, low: UInt64) -> UInt8 {
        var node = nodes[0]
        while node.zero != 0 || node.one != 0 {
            let child = Int(PrefixTree.bit(high, low, node.length) ? node.one : node.zero)
            guard child != 0 else { return node.length + 1 }
            node = nodes[child]
            let shared = PrefixTree.sharedBits(high, low, node.high, node.low)
            guard shared >= node.length else { return shared + 1 }
        }
        return node.length
    }

    private mutating func add(_ node: Node) -> Int32 {
        nodes.append(node)
        return Int32(truncatingIfNeeded: nodes.count - 1)
    }

    private mutating func attach(_ child: Int32, to parent: Int, _ isOne: Bool) {
        if isOne { nodes[parent].one = child } else { nodes[parent].zero = child }
    }

    /// Inserts a node for the first `shared` bits between `parent` and `child`, and the new prefix at or below it.
    private mutating func split(_ child: Int, of parent: Int, _ isOne: Bool, at shared: UInt8, _ new: Node) {
        let (high, low) = PrefixTree.masked(new.high, new.low, shared)
        let isEnd = new.length == shared
        let middle = add(Node(high: high, low: low, labels: isEnd ? new.labels : .none, length: shared))
        attach(middle, to: parent, isOne)
        attach(
            Int32(truncatingIfNeeded: child), to: Int(middle),
            PrefixTree.bit(nodes[child].high, nodes[child].low, shared))
        if !isEnd { attach(add(new), to: Int(middle), PrefixTree.bit(new.high, new.low, shared)) }
    }

    private static func masked(_ high: UInt64, _ low: UInt64, _ length: UInt8) -> (UInt64, UInt64) {
        // Shifting by the full width gives 0, as needed.
        (high & ~(~0 >> UInt64(min(length, 64))), length <= 64 ? 0 : low & ~(~0 >> UInt64(length - 64)))
    }

    /// The bit after the first `index` ones; `index` must be below 128.
    private static func bit(_ high: UInt64, _ low: UInt64, _ index: UInt8) -> Bool {
        (index < 64 ? high >> UInt64(63 - index) : low >> UInt64(127 - index)) & 1 == 1
    }

    private static func sharedBits(_ high: UInt64, _ low: UInt64, _ otherHigh: UInt64, _ otherLow: UInt64) -> UInt8 {
        let difference = high ^ otherHigh
        if difference != 0 { return UInt8(difference.leadingZeroBitCount) }
        return 64 + UInt8((low ^ otherLow).leadingZeroBitCount)
    }
}
