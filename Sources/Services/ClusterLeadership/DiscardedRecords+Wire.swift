// The encoding of what a log has discarded, so that every coordinator reports the same gaps.

package import EventLogs
internal import QueryScope
package import Wire

extension DiscardedRecords: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(bySubject.byKey)
        writer.write(bySubject.forgottenID)
        writer.write(byOrigin.byKey)
        writer.write(byOrigin.forgottenID)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init()
        bySubject.byKey = try reader.value()
        bySubject.forgottenID = try reader.value()
        byOrigin.byKey = try reader.value()
        byOrigin.forgottenID = try reader.value()
    }
}
