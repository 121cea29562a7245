// When replicas on one machine are lost redundancy, and what ends that.

import Testing

@testable import FabricHealth

@Suite struct ColocatedReplicaTests {
    @Test func aSharedMachineIsAProblemOnceItOutlastsARestart() {
        var replicas = ColocatedReplicas()
        var now: Int64 = 0
        func result(of shardCount: Int?, seconds: Int) -> String {
            for _ in 0..<seconds {
                now += second
                replicas.update(shardCount, at: now)
            }
            switch replicas.check(at: now) {
            case .failing(let problem): return problem.isOfPlacement ? "failing" : "other"
            case .unknown: return "unknown"
            case .healthy: return "healthy"
            }
        }
        #expect(result(of: 16, seconds: 120) == "unknown")
        #expect(result(of: 0, seconds: 60) == "healthy")
        #expect(result(of: 16, seconds: 310) == "failing")
        #expect(result(of: nil, seconds: 60) == "unknown", "a new leader waits for its workers")
        #expect(result(of: 0, seconds: 60) == "healthy")
    }
}
