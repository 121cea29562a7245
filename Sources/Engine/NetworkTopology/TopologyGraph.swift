// Ways through the topology. All links count the same.

internal import Bytes

package struct TopologyGraph: Sendable {
    /// A link from one node to another; both as indices in the topology.
    private struct Step: Sendable, BitwiseCopyable {
        let node: Int
        let link: Int
    }

    private let topology: Topology
    private let nodes: [String: Int]
    /// The links of each node, in the topology's order.
    private let steps: [[Step]]

    package init(_ topology: Topology) {
        self.topology = topology
        nodes = Dictionary(topology.nodes.enumerated().map { ($1.name, $0) }, uniquingKeysWith: { first, _ in first })
        var steps = [[Step]](repeating: [], count: topology.nodes.count)
        for (link, ends) in topology.links.enumerated() {
            guard let a = nodes[ends.end1.node], let b = nodes[ends.end2.node], a != b else { continue }
            steps[a].append(Step(node: b, link: link))
            steps[b].append(Step(node: a, link: link))
        }
        self.steps = steps
    }

    // MARK: Reach

    /// What can be reached from a node, nearest first.
    private struct Reach {
        var order: [Int]
        /// By node: links from the start, and the step back; -1 where no way leads.
        var distances: [Int]
        var back: [Step]

        /// The most links to any node.
        var farthest: Int { order.last.map { distances[$0] } ?? 0 }
    }

    /// - Parameters:
    ///   - end: where to stop; nil goes everywhere.
    ///   - closed: nodes and links that are not used.
    private func reach(from start: Int, to end: Int? = nil, closedNodes: Set<Int> = [], closedLinks: Set<Int> = [])
        -> Reach
    {
        var reach = Reach(
            order: [start], distances: Array(repeating: -1, count: steps.count),
            back: Array(repeating: Step(node: start, link: -1), count: steps.count))
        reach.distances[start] = 0
        var next = 0
        while next < reach.order.count, end.map({ reach.distances[$0] < 0 }) ?? true {
            let node = reach.order[next]
            next += 1
            for step in steps[node] where reach.distances[step.node] < 0 {
                guard !closedLinks.contains(step.link), !closedNodes.contains(step.node) else { continue }
                reach.distances[step.node] = reach.distances[node] + 1
                reach.back[step.node] = Step(node: node, link: step.link)
                reach.order.append(step.node)
            }
        }
        return reach
    }

    /// The way from the start to a node; nil when there is none.
    private func way(to end: Int, in reach: Reach) -> [Step]? {
        guard reach.distances[end] >= 0 else { return nil }
        var way: [Step] = []
        var node = end
        while reach.back[node].link >= 0 {
            way.append(Step(node: node, link: reach.back[node].link))
            node = reach.back[node].node
        }
        return way.reversed()
    }

    // MARK: Paths

    package static let pathsMax = 100

    /// The shortest paths without loops from one node to another, as names of links: the shortest first, among equals
    /// those whose links are defined first. Yen's algorithm ("Finding the K shortest loopless paths in a network",
    /// 1971).
    /// - Parameters:
    ///   - count: at most ``pathsMax``.
    ///   - lengthMax: most links of a path.
    /// - Returns: nil when a node is not there.
    package func paths(from: String, to: String, count: Int, lengthMax: Int = .max) -> [[String]]? {
        guard let start = nodes[from], let end = nodes[to] else { return nil }
        var found: [[Int]] = []
        var candidates: Set<[Int]> = []
        var next = way(to: end, in: reach(from: start, to: end))?.map(\.link)
        while let path = next, path.count <= lengthMax {
            found.append(path)
            guard found.count < min(count, TopologyGraph.pathsMax) else { break }
            candidates.formUnion(detours(of: path, from: start, to: end, besides: found))
            next = candidates.min { $0.count != $1.count ? $0.count < $1.count : $0.lexicographicallyPrecedes($1) }
            if let next { candidates.remove(next) }
        }
        return found.map { $0.map { topology.links[$0].name } }
    }

    /// For each node of a path, the shortest way that leaves it there and is none of those found.
    private func detours(of path: [Int], from start: Int, to end: Int, besides found: [[Int]]) -> [[Int]] {
        var detours: [[Int]] = []
        var passed: Set<Int> = []
        var node = start
        for (place, link) in path.enumerated() {
            let begin = path[..<place]
            let taken = Set(found.filter { $0.count > place && $0.starts(with: begin) }.map { $0[place] })
            if let rest = way(to: end, in: reach(from: node, to: end, closedNodes: passed, closedLinks: taken)) {
                detours.append(begin + rest.map(\.link))
            }
            passed.insert(node)
            node = steps[node].first { $0.link == link }?.node ?? end
        }
        return detours
    }

    // MARK: The whole

    /// The most links that a shortest way between two nodes has, among nodes between which there is a way.
    package var diameter: Int {
        var longest = 0
        var isSeen = [Bool](repeating: false, count: steps.count)
        for node in steps.indices where !isSeen[node] {
            let part = reach(from: node)
            for node in part.order { isSeen[node] = true }
            longest = max(longest, diameter(ofPartWith: part.order.last ?? node))
        }
        return longest
    }

    /// Looks outwards in, from a node in the middle: nodes at most i links from it are at most 2i from each other, so
    /// that only those far out need a search of their own. (Crescenzi and others, "On computing the diameter of
    /// real-world undirected graphs", 2013.)
    private func diameter(ofPartWith outermost: Int) -> Int {
        let across = reach(from: outermost)
        var longest = across.farthest
        let way = across.order.last.flatMap { self.way(to: $0, in: across) } ?? []
        let middle = reach(from: longest < 2 ? outermost : way[longest / 2 - 1].node)
        for node in middle.order.reversed() {
            guard longest < 2 * middle.distances[node] else { break }
            longest = max(longest, reach(from: node).farthest)
        }
        return longest
    }

    /// Names of links that connect all that is connected, without any loop, in the topology's order.
    package var spanningTree: [String] {
        var links: [Int] = []
        var isSeen = [Bool](repeating: false, count: steps.count)
        for node in steps.indices where !isSeen[node] {
            let part = reach(from: node)
            for node in part.order {
                isSeen[node] = true
                if part.back[node].link >= 0 { links.append(part.back[node].link) }
            }
        }
        return links.ordered().map { topology.links[$0].name }
    }
}
