// Paths through bridges, whose samples all have the same TTL. Traffic runs from swp1 to swp2 of each switch.

import AgentRecords
import Bytes
import NetworkTopology
import Testing

@testable import FabricHealth

@Suite struct PathOrderTests {
    /// The traffic at one switch. Unit of the rate: samples.
    private typealias Passage = (name: String, input: PortSide, output: PortSide, rate: Int)

    private func check(_ passages: [Passage], links: [String: String] = [:], ttls: [String: Int] = [:]) throws
        -> (hops: [Int], verdict: PathVerdict)
    {
        var network = Network()
        for time in [0.0, 10, 20] { network.switches("abcde", at: time) }
        let survey: FabricSurvey = network.report(topology: try Topology(links: links)).survey
        let agents: [IPAddress] = try passages.map { try #require(network.agents[$0.name]) }
        var roles: [SwitchPort: PortSide] = [:]
        var samples: [PathSamples] = []
        for (agent, passage) in zip(agents, passages) {
            roles[SwitchPort(agent, 1)] = passage.input
            roles[SwitchPort(agent, 2)] = passage.output
            samples.append(
                PathSamples(
                    agent: agent, input: 1, output: 2, isIngress: true, ttl: ttls[passage.name] ?? 64,
                    bitsPerSecond: Double(passage.rate), samples: passage.rate))
        }
        var path = FlowPath(samples, drops: [], survey)
        if path.dependsOnRoles { path.order(by: roles) }
        var verdict = PathVerdict(path, source: [], destination: [], during: 0..<hour)
        verdict.checkCounters { _ in PortTimeline() }
        return (agents.compactMap { agent in path.steps.first { $0.agent == agent }?.hop }, verdict)
    }

    private let chain: [Passage] = [("c", .edge, .transit, 5), ("a", .transit, .transit, 3), ("b", .transit, .edge, 4)]

    @Test func switchesInSeriesAreNotAlternatives() throws {
        let (hops, verdict) = try check(chain)
        #expect(hops == [1, 2, 3])
        #expect(verdict.status == .unknown)
        #expect(verdict.summary.hasPrefix("The links between a, b and c are unknown"))
        #expect(verdict.summary.contains("PUT /topology/json"))
    }

    @Test(arguments: [["ca": "c:swp2 a:swp1"], ["ab": "a:swp2 b:swp1"]])
    func oneUnknownLinkIsEnough(links: [String: String]) throws {
        let (hops, verdict) = try check(chain, links: links)
        #expect(hops == [1, 2, 3])
        #expect(verdict.status == .unknown)
    }

    @Test func aCompletePathIsHealthy() throws {
        let (hops, verdict) = try check(chain, links: ["ca": "c:swp2 a:swp1", "ab": "a:swp2 b:swp1"])
        #expect(hops == [1, 2, 3])
        #expect(verdict.status == .ok)
    }

    @Test func theTTLGivesAnOrderButNoLink() throws {
        let (hops, verdict) = try check(chain, ttls: ["b": 63])
        #expect(hops == [1, 2, 3])
        #expect(verdict.status == .unknown)
    }

    @Test(arguments: [(200, [1, 2, 2, 3]), (400, [1, 2, 3, 4])])
    func ratesTellAlternativesFromSeries(rate: Int, expected: [Int]) throws {
        let (hops, _) = try check([
            ("a", .edge, .transit, 400), ("b", .transit, .transit, rate), ("c", .transit, .transit, rate - 10),
            ("d", .transit, .edge, 380),
        ])
        #expect(hops == expected)
    }

    @Test(arguments: [(PortSide.edge, PathVerdict.Status.ok), (.unknown, .unknown)])
    func anMLAGPairNeedsNoLink(side: PortSide, status: PathVerdict.Status) throws {
        let (hops, verdict) = try check([("a", side, side, 50), ("b", side, side, 50)])
        #expect(hops == [1, 1])
        #expect(verdict.status == status)
    }
}

@Suite struct CoveringPrefixTests {
    private func prefixes(_ texts: [String]) -> [String] {
        AddressPrefix.covering(Set(texts.compactMap { IPAddress($0) })).map(\.description)
    }

    private func hosts(_ network: String) -> [String] { stride(from: 1, to: 250, by: 7).map { "\(network)\($0)" } }

    @Test func aFewAddressesAreListed() { #expect(prefixes(["10.0.0.1", "10.0.0.2"]) == ["10.0.0.1", "10.0.0.2"]) }

    @Test func distantNetworksStayApart() {
        let addresses: [String] = hosts("10.9.0.") + hosts("10.9.1.") + hosts("10.9.200.") + ["192.0.2.1", "::1"]
        #expect(prefixes(addresses) == ["10.9.0.0/23", "10.9.200.0/24", "192.0.2.1", "::1"])
    }
}
