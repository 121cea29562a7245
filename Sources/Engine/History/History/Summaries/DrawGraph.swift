// Decides which totals a `BalancedDraw` preserves: those of the largest conversations, sources and destinations.

internal import Bytes

/// Hashes of what a draw preserves the totals of; 0 for a sample without IP addresses.
struct RowEndpoints: BitwiseCopyable {
    var source: UInt64 = 0
    var destination: UInt64 = 0
    var isFirstHop = false
}

struct DrawGraph {
    /// By row.
    private(set) var edges: [(source: Int, destination: Int)] = []
    let vertexCount: Int
    /// A preserved total leaves one row below the threshold, which would otherwise remain less than half of the time.
    let extraRows: Int

    /// All other sources share one vertex, and so do all other destinations.
    static let pooledSources = 0
    private static let pooledDestinations = 1
    /// Totals count a packet at its first hop, so those endpoints are preserved even if they are this much smaller.
    private static let firstHopPreference = 16.0
    private static let rowsPerHost = 2
    private static let rowsPerConversation = 8

    init(_ endpoints: [RowEndpoints], sizes: [Double], rowsMax: Int) {
        let weights = zip(endpoints, sizes).map { ends, size in
            ends.source == 0 ? 0 : size * (ends.isFirstHop ? Self.firstHopPreference : 1)
        }
        // The lowest bit distinguishes the sides.
        let hostKeys = endpoints.map { $0.source << 1 } + endpoints.map { $0.destination << 1 | 1 }
        let pairKeys = endpoints.map { IPAddress(v6High: $0.source, low: $0.destination).stableHash }
        let hosts = LargestKeys(hostKeys, weights: weights + weights, countMax: rowsMax / Self.rowsPerHost)
        let pairs = LargestKeys(pairKeys, weights: weights, countMax: rowsMax / Self.rowsPerConversation)
        let firstHost = Self.pooledDestinations + 1
        let firstPair = firstHost + hosts.count
        vertexCount = firstPair + 2 * pairs.count
        extraRows = (hosts.count + pairs.count) * 2 / 3
        edges = endpoints.indices.map { row in
            // With two vertices of its own, a conversation changes neither its total nor those of its hosts.
            if let pair = pairs[row] { return (firstPair + 2 * pair, firstPair + 2 * pair + 1) }
            let source = hosts[row].map { firstHost + $0 } ?? Self.pooledSources
            let destination = hosts[endpoints.count + row].map { firstHost + $0 } ?? Self.pooledDestinations
            return (source, destination)
        }
    }
}

/// Numbers the keys whose weights have the largest sums.
private struct LargestKeys {
    private(set) var count = 0
    private var groups: [Int] = []
    /// By group.
    private var numbers: [Int?] = []

    init(_ keys: [UInt64], weights: [Double], countMax: Int) {
        var groupOfKey: [UInt64: Int] = [:]
        var sums: [Double] = []
        for (key, weight) in zip(keys, weights) {
            let group = groupOfKey[key] ?? sums.count
            if group == sums.count {
                groupOfKey[key] = group
                sums.append(0)
            }
            sums[group] += weight
            groups.append(group)
        }
        let omittedMax = sums.count > countMax ? sums.sorted(by: >)[countMax] : 0
        for sum in sums {
            numbers.append(sum > omittedMax ? count : nil)
            if sum > omittedMax { count += 1 }
        }
    }

    /// nil if the key at this index is not among the largest.
    subscript(index: Int) -> Int? { numbers[groups[index]] }
}
