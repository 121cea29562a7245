// How many records a log retains, and the memory that each takes.

package import QueryScope
package import ShardEngine

package struct Retention: Sendable {
    let countMax: Int
    let bytesMax: Int

    package init(countMax: Int = .max, bytesMax: Int = .max) {
        self.countMax = countMax
        self.bytesMax = bytesMax
    }
}

package protocol LoggedRecord: Sendable {
    /// The name by which clients select it.
    var subject: String { get }
    var origin: Place { get }
    /// The memory of its texts and arrays. It depends only on their contents, so all coordinators retain the same.
    var heapBytes: Int { get }
}

extension ThresholdEvent: LoggedRecord {
    package var subject: String { threshold }
    package var origin: Place { Place(agent: agent, source: source) }
    package var heapBytes: Int { allocation(flowKey?.utf8.count ?? 0) + allocation(8 * values.count) }
}

extension FlowRecord: LoggedRecord {
    package var subject: String { name }
    package var origin: Place { Place(agent: agent, source: source) }
    package var heapBytes: Int {
        let exportedBytes: Int = exported.map { $0.key.count + $0.layout.utf8.count } ?? 0
        return allocation(flowKey.utf8.count) + allocation(8 * values.count) + allocation(exportedBytes)
    }
}

/// With the headers of Swift and of the allocator.
private func allocation(_ bytes: Int) -> Int { bytes == 0 ? 0 : bytes + 48 }
