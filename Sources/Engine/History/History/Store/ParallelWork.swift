// Divides compactions and scans among threads, which module HistoryStorage provides.

internal import Synchronization

package protocol ParallelWork: Sendable {
    /// Including the caller's.
    var threadCount: Int { get }

    /// Calls `body` with each number below `count`, and returns when all calls have.
    func run(count: Int, _ body: @escaping @Sendable (Int) -> Void)
}

extension ParallelWork {
    func map<Output: Sendable>(count: Int, _ body: @escaping @Sendable (Int) -> Output) -> [Output] {
        let outputs = Mutex([Output?](repeating: nil, count: count))
        run(count: count) { index in
            let output = body(index)
            outputs.withLock { $0[index] = .some(output) }
        }
        return outputs.withLock { exchange(&$0, with: []) }.compactMap { $0 }
    }
}

package struct SerialWork: ParallelWork {
    package init() {}

    package var threadCount: Int { 1 }

    package func run(count: Int, _ body: @escaping @Sendable (Int) -> Void) { (0..<count).forEach(body) }
}
