// What makes a switch suspect of a loop, a storm or a black hole. Its samples are scanned only then.

package import Wire

/// Counts of about 20 seconds. Only their changes matter to the leader.
package struct ForwardingSigns: Equatable, Sendable, BitwiseCopyable {
    /// Broadcasts, multicasts and packets with several outputs.
    package var floods: UInt32 = 0
    /// Received packets that were not forwarded.
    package var discards: UInt32 = 0
    /// Low TTLs, and routed ports whose input and output have surged alike.
    package var circulation: UInt32 = 0

    package init() {}
}

extension ForwardingSigns: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for count in [floods, discards, circulation] { writer.write(count) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        floods = try reader.value()
        discards = try reader.value()
        circulation = try reader.value()
    }
}
