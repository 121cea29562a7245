// What a log knows of its discarded and lost records: enough to tell a client that has missed some from one that did
// not want them.

package import QueryScope

package struct DiscardedRecords: Sendable {
    package var bySubject = LastIDs<String>()
    package var byOrigin = LastIDs<Place>()
    /// In ascending order of their IDs.
    package var losses: [Numbered<LostSubjects>] = []

    package static var lossesMax: Int { 1 << 10 }

    package init() {}

    package var isEmpty: Bool { bySubject.byKey.isEmpty }

    mutating func add(_ numbered: Numbered<some LoggedRecord>) {
        bySubject.note(numbered.id, of: numbered.record.subject)
        byOrigin.note(numbered.id, of: numbered.record.origin)
    }

    /// Beyond the limit, the oldest loss is reported together with the next one.
    mutating func add(loss: Numbered<LostSubjects>) {
        losses.append(loss)
        guard losses.count > Self.lossesMax else { return }
        let oldest: LostSubjects = losses.removeFirst().record
        losses[0] = Numbered(id: losses[0].id, record: losses[0].record.union(oldest))
    }

    /// The IDs of the later losses that may include a record that the client wants, in ascending order.
    /// - Parameter subjects: empty for all.
    package func lossIDs(after id: Int64, about subjects: Set<String>) -> [Int64] {
        let later = losses.reversed().prefix { $0.id > id }
        return later.filter { $0.record.includesAny(of: subjects) }.map(\.id).reversed()
    }

    /// Whether a record with a higher ID that the client wants was discarded, or may have been.
    /// - Parameter subjects: empty for all.
    package func includesAny(after id: Int64, about subjects: Set<String>, from isWanted: (Place) -> Bool) -> Bool {
        func isSelected(_ subject: String) -> Bool { subjects.isEmpty || subjects.contains(subject) }
        guard bySubject.hasAny(after: id, where: isSelected) else { return false }
        return byOrigin.hasAny(after: id, where: isWanted)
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
        if forgottenID > id { return true }
        for (key, lastID) in byKey where lastID > id {
            if isWanted(key) { return true }
        }
        return false
    }
}
