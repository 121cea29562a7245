// The capacity of a store, and what can be done to regain some.

package struct StoreUsage: Hashable, Sendable {
    /// etcd's quota, or the size of the file system.
    package let capacityBytes: Int
    /// Includes the data of others.
    package let usedBytes: Int
    /// The size of etcd's file, free pages included. A write that would not fit beside it raises the alarm that blocks
    /// all writes.
    package var allocatedBytes = 0

    package init(capacityBytes: Int, usedBytes: Int) {
        self.capacityBytes = capacityBytes
        self.usedBytes = usedBytes
    }

    package var freeBytes: Int { max(0, capacityBytes - usedBytes) }
}

package enum CompactionResult: Hashable, Sendable {
    /// The store retains no history, or compacts it by itself.
    case unnecessary
    case compacted
    case skipped(reason: String)
}
