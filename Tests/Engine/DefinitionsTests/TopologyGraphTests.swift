// Ways through topologies: a small fabric by hand, and random ones against a slow search of all paths.

import Definitions
import JSON
import NetworkTopology
import SeededRandom
import Testing

@Suite struct TopologyGraphTests {
    /// A topology whose links are named by their ends: `a-b`, and `a-b.2` for a second one.
    private func topology(_ links: [String], nodes: [String] = []) throws -> Topology {
        let members = links.enumerated().map { index, link in
            let ends = link.split(separator: ".")[0].split(separator: "-")
            return #""\#(link)":{node1:"\#(ends[0])",port1:"p\#(index)",node2:"\#(ends[1])",port2:"q\#(index)"}"#
        }
        let alone = nodes.map { #""\#($0)":{}"# }
        return try Topology(
            json: json("{nodes:{\(alone.joined(separator: ","))},links:{\(members.joined(separator: ","))}}"))
    }

    @Test func aFabric() throws {
        let links = ["leaf1-spine1", "leaf1-spine2", "leaf2-spine1", "leaf2-spine2", "leaf3-spine2"]
        let graph = TopologyGraph(try topology(links, nodes: ["alone"]))
        #expect(graph.paths(from: "leaf1", to: "leaf2", count: 1) == [["leaf1-spine1", "leaf2-spine1"]])
        #expect(
            graph.paths(from: "leaf1", to: "leaf2", count: 10) == [
                ["leaf1-spine1", "leaf2-spine1"], ["leaf1-spine2", "leaf2-spine2"],
            ])
        #expect(
            graph.paths(from: "leaf1", to: "leaf3", count: 10) == [
                ["leaf1-spine2", "leaf3-spine2"], ["leaf1-spine1", "leaf2-spine1", "leaf2-spine2", "leaf3-spine2"],
            ])
        #expect(graph.paths(from: "leaf1", to: "leaf3", count: 10, lengthMax: 2)?.count == 1)
        #expect(graph.paths(from: "leaf1", to: "leaf1", count: 3) == [[]])
        #expect(graph.paths(from: "leaf1", to: "alone", count: 3) == [])
        #expect(graph.paths(from: "leaf1", to: "nowhere", count: 3) == nil)
        #expect(graph.diameter == 3)
        #expect(graph.spanningTree == ["leaf1-spine1", "leaf1-spine2", "leaf2-spine1", "leaf3-spine2"])
    }

    @Test func nothingAndLoops() throws {
        #expect(TopologyGraph(.empty).diameter == 0)
        #expect(TopologyGraph(.empty).spanningTree.isEmpty)
        let graph = TopologyGraph(try topology(["a-a", "a-b", "a-b.2"]))
        #expect(graph.paths(from: "a", to: "b", count: 5) == [["a-b"], ["a-b.2"]])
        #expect(graph.diameter == 1)
        #expect(graph.spanningTree == ["a-b"])
    }

    @Test func randomOnes() throws {
        let seed = UInt64.random(in: 0...(.max))
        var random = SeededGenerator(seed: seed)
        for _ in 0..<200 {
            let nodes = (0..<Int.random(in: 1...7, using: &random)).map { "n\($0)" }
            let links = (0..<Int.random(in: 0...9, using: &random)).map { index in
                "\(nodes.randomElement(using: &random) ?? "")-\(nodes.randomElement(using: &random) ?? "").\(index)"
            }
            let topology = try topology(links, nodes: nodes)
            let graph = TopologyGraph(topology)
            let slow = AllPaths(topology)
            var longest = 0
            for from in nodes {
                for to in nodes {
                    let all = slow.paths(from: from, to: to).sorted { a, b in
                        a.count != b.count ? a.count < b.count : a.lexicographicallyPrecedes(b)
                    }
                    longest = max(longest, all.first?.count ?? 0)
                    let found = try #require(graph.paths(from: from, to: to, count: 100))
                    let expected = all.prefix(100).map { $0.map { topology.links[$0].name } }
                    // With many links between two nodes there may be more paths than are asked for.
                    #expect(found.map(\.count) == expected.map(\.count), "seed \(seed), \(links), \(from) to \(to)")
                    if all.count <= 100 {
                        #expect(Set(found) == Set(expected), "seed \(seed), \(links), \(from) to \(to)")
                    }
                    #expect(graph.paths(from: from, to: to, count: 1)?.first?.count == all.first?.count)
                }
            }
            #expect(graph.diameter == longest, "seed \(seed), \(links)")
            let tree = AllPaths(try self.topology(graph.spanningTree, nodes: nodes))
            for from in nodes {
                for to in nodes {
                    #expect(
                        tree.paths(from: from, to: to).count == min(1, slow.paths(from: from, to: to).count),
                        "seed \(seed), \(links)")
                }
            }
        }
    }
}

/// Finds all paths without loops by trying every link, as lists of links by their places.
private struct AllPaths {
    let topology: Topology

    init(_ topology: Topology) { self.topology = topology }

    func paths(from: String, to: String, besides passed: Set<String> = []) -> [[Int]] {
        guard from != to else { return [[]] }
        return topology.links.enumerated().flatMap { place, link -> [[Int]] in
            guard let next = link.end(oppositeTo: from)?.node, next != from, !passed.contains(next) else { return [] }
            return paths(from: next, to: to, besides: passed.union([from])).map { [place] + $0 }
        }
    }
}
