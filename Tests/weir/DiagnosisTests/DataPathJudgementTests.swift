// The findings about links on which ingest nodes fail to deliver.

import Diagnosis
import Testing

@Suite struct DataPathJudgementTests {
    private func findings(_ members: String) throws -> [String] {
        let look = try serverLook(cluster: #"{"role": "coordinator", "leader": "c0", \#(members)}"#)
        return ServerJudgement(before: look, now: look).findings().map(\.what)
    }

    @Test func aCutLinkIsNamedInsteadOfItsIngestNode() throws {
        let found = try findings(
            """
            "members": [{"name": "i", "role": "ingest", "state": "up", "load": {"dropped": 9, "queued": 9}}],
            "faultyLinks": [{"from": "i", "to": "w", "state": "cut"}], "missingIngestNodes": ["i"]
            """)
        #expect(found == ["The link from ingest node i to w is cut. Results lack datagrams of that node."])
    }

    @Test func aSilentAgentIsNotBlamedWhileAnIngestNodeIsMissing() throws {
        let look = try serverLook(
            agents: [agent("10.0.0.1"), agent("10.0.0.2", #""lastSeen": 95000"#)],
            cluster: #"{"role": "coordinator", "leader": "c0", "missingIngestNodes": ["i"]}"#)
        #expect(AgentJudgement(before: look, now: look).findings().map(\.weight) == [.hint])
    }

    @Test func aNodeThatNobodyHearsMayBeDownOrCutOff() throws {
        let found = try findings(#""missingIngestNodes": ["i"]"#)
        #expect(
            found == [
                "Ingest node i is down or cut off from the cluster: results lack the datagrams that are sent to it."
            ])
    }
}
