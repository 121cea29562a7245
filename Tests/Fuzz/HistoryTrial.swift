// Decides what is done with one input of the history's formats. All operations together take 30 ms under the sanitizer,
// so in a long run the inputs take turns.

import Synchronization

struct HistoryTrial: Sendable {
    /// Each begins with opening the directory.
    enum Stage: CaseIterable { case reading, merging, maintenance }

    /// nil for all stages and queries.
    private let turn: Int?

    static let complete = HistoryTrial(turn: nil)
    /// The first inputs of a process are those of the corpus, or one that reproduces a failure.
    private static let completeCount = 1_000
    private static let inputCount = Atomic(0)

    static func next() -> HistoryTrial {
        let number = inputCount.add(1, ordering: .relaxed).oldValue
        return number < completeCount ? .complete : HistoryTrial(turn: number)
    }

    func includes(_ stage: Stage) -> Bool {
        turn.map { Stage.allCases[$0 % Stage.allCases.count] == stage } ?? true
    }

    func select<Query>(among queries: [Query]) -> [Query] {
        turn.map { [queries[$0 / Stage.allCases.count % queries.count]] } ?? queries
    }
}
