// Compares all members of two results.

import History
import NetworkModel

extension HistoryFlows {
    /// By their descriptions, except for the coverage, whose dictionary has no order.
    func isIdentical(to other: HistoryFlows) -> Bool {
        var aligned = other
        aligned.coverage = coverage
        return coverage == other.coverage && "\(self)" == "\(aligned)"
    }
}
