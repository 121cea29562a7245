// Checks know only when this process first saw a problem. Incidents are stored, so they know its start after a restart.

internal import Alerts
package import FabricHealth

extension AlertService {
    /// The problems with the starts that their incidents have recorded, where those are earlier.
    package func backdated(_ problems: [FabricProblem]) -> [FabricProblem] {
        zip(problems, tracker.starts(ofProblems: problems.map(\.condition))).map { problem, recorded in
            var backdated = problem
            backdated.start = min(problem.start, recorded ?? problem.start)
            return backdated
        }
    }
}
