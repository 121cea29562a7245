// Draws rows with probabilities proportional to their sizes, and preserves the totals of sources and destinations. This
// is dependent rounding (Gandhi, Khuller, Parthasarathy and Srinivasan, 2006).
//
// A row below the threshold is an edge between its source and its destination. Around a cycle, edges can alternately
// grow and shrink without changing the total of any vertex. They do so until one vanishes or reaches the threshold, in
// a direction that is chosen so that each edge's expected size stays the same. A forest remains.

internal import Bytes

/// Reproducible, so that the same samples give the same summary.
package struct UniformNumbers {
    let seed: UInt64
    private var count: UInt64 = 0

    package init(seed: UInt64) { self.seed = seed }

    /// A random number from 0 to below 1.
    package mutating func next() -> Double {
        count += 1
        return Double(IPAddress(v6High: seed, low: count).stableHash >> 11) * 0x1p-53
    }
}

struct BalancedDraw: ~Copyable {
    /// A vertex of the forest, with the edge to its parent.
    struct Vertex: BitwiseCopyable {
        var parent = BalancedDraw.noParent
        var row = 0
        var size = 0.0
        /// The latest row whose search has passed it.
        var visitor = -1
    }

    private static var noParent: Int { -1 }
    /// The tolerance for rounding errors, relative to the threshold.
    private static var tolerance: Double { 1e-13 }

    private let threshold: Double
    private var sizes: [Double]
    private var vertices: Slab<Vertex>
    private var random: UniformNumbers

    init(sizes: [Double], threshold: Double, vertexCount: Int, seed: UInt64) {
        self.sizes = sizes
        self.threshold = threshold
        vertices = Slab(repeating: Vertex(), count: vertexCount)
        random = UniformNumbers(seed: seed)
    }

    /// The threshold at which the probabilities min(1, size ÷ threshold) add up to about `count`.
    static func threshold(of sizes: [Double], count: Int) -> Double {
        var threshold = Double.infinity
        while true {
            var largeCount = 0
            var smallSum = 0.0
            for size in sizes {
                if size >= threshold { largeCount += 1 } else { smallSum += size }
            }
            guard largeCount < count, smallSum > 0 else { return threshold }
            let next = smallSum / Double(count - largeCount)
            guard next < 0.99 * threshold else { return next }
            threshold = next
        }
    }

    /// The sizes after the draw; 0 for the rows that are dropped.
    mutating func finish() -> [Double] {
        for index in vertices.indices where vertices[index].parent != Self.noParent {
            sizes[vertices[index].row] = vertices[index].size
        }
        return sizes
    }

    /// A vertex must not be both a source and a destination.
    mutating func add(row: Int, source: Int, destination: Int) {
        var size = sizes[row]
        guard size < threshold else { return }
        guard let top = commonAncestor(source, destination, visitor: row) else {
            return link(source, destination, row: row, size: size)
        }
        var room = (up: threshold - size, down: size)
        narrow(&room, from: source, to: top)
        narrow(&room, from: destination, to: top)
        let change = random.next() * (room.up + room.down) < room.down ? room.up : -room.down
        shift(from: source, to: top, by: -change)
        shift(from: destination, to: top, by: -change)
        size += change
        if let settled = settled(size) {
            sizes[row] = settled
        } else {
            link(source, destination, row: row, size: size)
        }
    }

    private func settled(_ size: Double) -> Double? {
        if size <= threshold * Self.tolerance { return 0 }
        return size >= threshold * (1 - Self.tolerance) ? threshold : nil
    }

    /// Climbs from both in turn, so that a short cycle in a deep tree is found quickly.
    private mutating func commonAncestor(_ first: Int, _ second: Int, visitor: Int) -> Int? {
        var current = first
        var other = second
        while current != Self.noParent {
            guard vertices[current].visitor != visitor else { return current }
            vertices[current].visitor = visitor
            current = vertices[current].parent
            if other != Self.noParent { swap(&current, &other) }
        }
        return nil
    }

    /// Limits the change of the new edge to what the edges of a path allow. The first one changes in the opposite way.
    private func narrow(_ room: inout (up: Double, down: Double), from start: Int, to top: Int) {
        var current = start
        var isOpposite = true
        while current != top {
            let size = vertices[current].size
            room.up = min(room.up, isOpposite ? size : threshold - size)
            room.down = min(room.down, isOpposite ? threshold - size : size)
            isOpposite.toggle()
            current = vertices[current].parent
        }
    }

    private mutating func shift(from start: Int, to top: Int, by first: Double) {
        var current = start
        var change = first
        while current != top {
            let vertex = vertices[current]
            vertices[current].size += change
            if let settled = settled(vertex.size + change) {
                sizes[vertex.row] = settled
                vertices[current].parent = Self.noParent
            }
            change = -change
            current = vertex.parent
        }
    }

    /// Joins two trees. The vertex that is nearer to its root becomes that root, and the child of the other.
    private mutating func link(_ first: Int, _ second: Int, row: Int, size: Double) {
        var aboveFirst = first
        var aboveSecond = second
        while aboveFirst != Self.noParent, aboveSecond != Self.noParent {
            aboveFirst = vertices[aboveFirst].parent
            aboveSecond = vertices[aboveSecond].parent
        }
        let isFirstNearer = aboveFirst == Self.noParent
        var current = isFirstNearer ? first : second
        var edge = Vertex(parent: isFirstNearer ? second : first, row: row, size: size)
        while current != Self.noParent {
            let old = vertices[current]
            vertices[current] = edge
            edge = Vertex(parent: current, row: old.row, size: old.size)
            current = old.parent
        }
    }
}
