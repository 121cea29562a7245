// Times in messages between nodes. They are never before the epoch, like the arrivals of datagrams, so the difference of two
// never overflows.

package import Wire

extension Instant: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(signed: nanoseconds) }

    package init(from reader: inout WireReader) throws(WireError) { self.init(nanoseconds: try reader.time()) }
}
