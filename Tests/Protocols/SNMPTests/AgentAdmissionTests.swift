// Which agents are polled when there are too many.

import Bytes
import Testing

@testable import Queries
@testable import SNMPPolling

struct AgentAdmissionTests {
    @Test(arguments: [(4, [UInt32]()), (3, [1]), (2, [0, 1]), (1, [0, 1, 2])])
    func switchesDisplaceServers(limit: Int, rejected: [UInt32]) {
        let agents = [2, 2, 2, 64].enumerated().map { number, ports in
            NamingSummary(
                agent: IPAddress(v4: UInt32(number)), restarts: 0, firstArrival: 0, interfaceCount: ports,
                unpolledCount: 0, unnamedCount: 0, unnamed: [], names: nil)
        }
        let choice = agents.admitting(limit) { $0 == agents[2].agent }
        #expect(choice.admitted.count == limit && choice.rejected == Set(rejected.map { IPAddress(v4: $0) }))
    }
}
