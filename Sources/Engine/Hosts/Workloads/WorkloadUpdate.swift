// The messages that bring a worker's table up to date. The first ones of a stream start from an empty table.

package import Wire

package struct WorkloadUpdate: Sendable {
    private var inserted: [Workload] = [], removed: [String] = []
    /// Whether the table is complete after this message.
    package private(set) var isLast = false

    private static let bytesMax = 1 << 20

    /// At least one.
    package static func messages(from old: WorkloadTable, to new: WorkloadTable) -> [WorkloadUpdate] {
        var messages: [WorkloadUpdate] = []
        var message = WorkloadUpdate()
        var byteCount = 0
        for id in new.changedIDs(since: old) {
            let workload = new[id]
            if let workload { message.inserted.append(workload) } else { message.removed.append(id) }
            byteCount += workload?.byteCount ?? id.utf8.count
            guard byteCount >= bytesMax else { continue }
            messages.append(message)
            (message, byteCount) = (WorkloadUpdate(), 0)
        }
        message.isLast = true
        return messages + [message]
    }

    package func apply(to table: inout WorkloadTable) {
        for id in removed { table.remove(id) }
        for workload in inserted { table.insert(workload) }
    }
}

extension WorkloadUpdate: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(inserted)
        writer.write(removed)
        writer.write(isLast)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(inserted: try reader.value(), removed: try reader.value(), isLast: try reader.value())
    }
}
