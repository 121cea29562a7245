// The suspects that a slowed or silent job has had. The end of a suspect does not clear the network: a link has no
// errors while the job leaves it idle, a shorter step takes time to show, and a job remains stalled after a link has
// flapped.

internal import Bytes
internal import FabricHealth

struct SuspectMemory: Sendable {
    /// With the time of the last observation, and the job's longest pause since then.
    private var entries: [(problem: FabricProblem, observed: Int64, pause: Int64)] = []

    /// Forgets a suspect when the job has exchanged data without it for the time `recovery`.
    mutating func update(_ current: [FabricProblem], at time: Int64, lastData: Int64, pause: Int64, recovery: Int64) {
        let ids = Set(current.map(\.id))
        for index in entries.indices { entries[index].pause = max(entries[index].pause, pause) }
        // Polls reveal a pause storm port by port, and the latest trace replaces the earlier ones.
        if current.contains(where: { $0.kind == .pfcPause }) { entries.removeAll { $0.problem.kind == .pfcPause } }
        entries.removeAll { ids.contains($0.problem.id) || lastData - $0.observed > recovery + $0.pause }
        entries = current.map { ($0, time, 0) } + entries
        // Chronic problems must not displace the outage that explains a stall.
        let outages = entries.dropFirst(Suspects.listedMax).filter(\.problem.canStallJobs)
        let latest = outages.ordered { $0.problem.start > $1.problem.start }
        entries = Array(entries.prefix(Suspects.listedMax) + latest.prefix(Suspects.listedMax))
    }

    func problems(besides current: [FabricProblem]) -> [FabricProblem] {
        let ids = Set(current.map(\.id))
        return entries.map(\.problem).filter { !ids.contains($0.id) }
    }
}
