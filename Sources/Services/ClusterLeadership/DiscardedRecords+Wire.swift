// The encoding of what a log has discarded and lost, so that every coordinator reports the same gaps.

package import EventLogs
internal import QueryScope
package import Wire

extension DiscardedRecords: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(bySubject.byKey)
        writer.write(bySubject.forgottenID)
        writer.write(byOrigin.byKey)
        writer.write(byOrigin.forgottenID)
        writer.write(losses.map(\.id))
        writer.write(losses.map(\.record))
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init()
        bySubject.byKey = try reader.value()
        bySubject.forgottenID = try reader.value()
        byOrigin.byKey = try reader.value()
        byOrigin.forgottenID = try reader.value()
        let ids: [Int64] = try reader.value()
        let subjects: [LostSubjects] = try reader.value()
        guard ids.count == subjects.count, ids.count <= Self.lossesMax else { throw reader.fault(.badValue) }
        losses = zip(ids, subjects).map { Numbered(id: $0, record: $1) }
    }
}

extension LostSubjects: WireCodable {
    package func encode(into writer: inout WireWriter) {
        let names: [String]? = if case .named(let names) = self { Array(names) } else { nil }
        writer.write(names)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let names: [String]? = try reader.value()
        self = names.map { .named(Set($0)) } ?? .unknown
    }
}
