// What a log knows of its discarded records: enough to tell a client that has missed some from one that did not want
// them.

package import QueryScope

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
