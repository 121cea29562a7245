// How many records a log retains, and what it knows of the discarded ones.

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

/// Tells a client that has missed records from one that did not want them.
package struct DiscardedRecords: Sendable {
    package var bySubject = LastIDs<String>()
    package var byOrigin = LastIDs<Place>()

    package init() {}

    package var isEmpty: Bool { bySubject.byKey.isEmpty }

    mutating func add(_ numbered: Numbered<some LoggedRecord>) {
        bySubject.note(numbered.id, of: numbered.record.subject)
        byOrigin.note(numbered.id, of: numbered.record.origin)
    }

    /// Whether a record with a higher ID that the client wants was discarded, or may have been.
    /// - Parameter subjects: empty for all.
    package func includesAny(after id: Int64, about subjects: Set<String>, from isWanted: (Place) -> Bool) -> Bool {
        bySubject.hasAny(after: id) { subjects.isEmpty || subjects.contains($0) }
            && byOrigin.hasAny(after: id, where: isWanted)
    }
}

/// The highest ID of each key.
package struct LastIDs<Key: Hashable & Sendable>: Sendable {
    package var byKey: [Key: Int64] = [:]
    /// Up to this ID, the keys are forgotten.
    package var forgottenID: Int64 = -1

    private static var keysMax: Int { 1 << 15 }

    fileprivate mutating func note(_ id: Int64, of key: Key) {
        byKey[key] = id
        guard byKey.count > Self.keysMax else { return }
        forgottenID = id - 1
        byKey = [key: id]
    }

    fileprivate func hasAny(after id: Int64, where isWanted: (Key) -> Bool) -> Bool {
        forgottenID > id || byKey.contains { $0.value > id && isWanted($0.key) }
    }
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
