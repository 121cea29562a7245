// Checks know only when this process first saw a problem. Incidents are stored, so they know its start after a restart.

internal import Alerts
package import FabricHealth

extension AlertService {
    /// Gives failed links the starts that their incidents have recorded, where those are earlier. The starts of other
    /// problems move with their evidence, and must not depend on when a leader first saw them.
    package func backdated(_ problems: [FabricProblem]) -> [FabricProblem] {
        zip(problems, tracker.starts(ofProblems: problems.map(\.condition))).map { problem, recorded in
            guard problem.kind == .linkDown else { return problem }
            var backdated = problem
            backdated.start = min(problem.start, recorded ?? problem.start)
            return backdated
        }
    }
}
