// A suspect that has ended remains one until the job has had time to recover.

import FabricHealth
import Testing

@testable import GPUJobs

struct SuspectMemoryTests {
    private let flap = FabricProblem(.linkFlapping, .warning, at: .job("a"), variant: "a", start: 0, "", evidence: [:])
    private let chronic = FabricProblem(
        .ecmpImbalance, .warning, at: .job("b"), variant: "b", start: 0, "", evidence: [:])

    @Test func outlastsAnySilenceAndOtherProblems() {
        var memory = SuspectMemory()
        memory.update([flap, chronic], at: 30, lastData: 0, pause: 30, recovery: 150)
        memory.update([chronic], at: 9000, lastData: 0, pause: 300, recovery: 150)
        #expect(memory.problems(besides: [chronic]).map(\.id) == [flap.id])
    }

    @Test func aCheckpointIsNoTimeToRecover() {
        var memory = SuspectMemory()
        memory.update([flap], at: 0, lastData: 0, pause: 2, recovery: 150)
        memory.update([], at: 210, lastData: 210, pause: 200, recovery: 150)
        memory.update([], at: 350, lastData: 350, pause: 2, recovery: 150)
        #expect(memory.problems(besides: []).count == 1)
        memory.update([], at: 351, lastData: 351, pause: 2, recovery: 150)
        #expect(memory.problems(besides: []).isEmpty)
    }

    @Test func chronicProblemsDoNotDisplaceAnOutage() {
        let older = (1...500).map {
            FabricProblem(.linkDown, .critical, at: .job("\($0)"), variant: "\($0)", start: -1, "", evidence: [:])
        }
        var memory = SuspectMemory()
        memory.update(older + [flap], at: 30, lastData: 0, pause: 30, recovery: 150)
        memory.update(older, at: 60, lastData: 0, pause: 60, recovery: 150)
        #expect(memory.problems(besides: older).map(\.id) == [flap.id])
    }
}
