// What a process has forwarded to one collector. Ingest nodes report it to the leader, which adds it up.

package import Wire

package struct ForwardingStatistics: Hashable, Sendable {
    package let name: String
    package let isTenant: Bool
    /// Handed to the network. Samples are counted for tenants only.
    package var datagrams: UInt64 = 0, bytes: UInt64 = 0, samples: UInt64 = 0
    /// Datagrams that were dropped, before any filter, because the forwarding queue was full.
    package var dropped: UInt64 = 0
    /// Datagrams that could not be sent: the name did not resolve, there was no route, or the socket's buffer was full.
    package var failed: UInt64 = 0
    /// Datagrams that were not forwarded because they had been forwarded before, or would have returned to this
    /// process.
    package var looped: UInt64 = 0
    /// ICMP errors in response to sent datagrams.
    package var unreachable: UInt64 = 0
    /// The latest failure, if it is recent.
    package var error: String?

    package init(name: String, isTenant: Bool) { (self.name, self.isTenant) = (name, isTenant) }

    /// The sum of the reports about one collector.
    package init(name: String, isTenant: Bool, in reports: [ForwardingStatistics]) {
        self.init(name: name, isTenant: isTenant)
        for report in reports where report.name == name && report.isTenant == isTenant { add(report) }
    }

    package mutating func add(_ other: ForwardingStatistics) {
        for counter in ForwardingStatistics.counters { self[keyPath: counter] &+= other[keyPath: counter] }
        error = other.error ?? error
    }

    /// The counters under their names in the API.
    package var namedCounters: [(name: String, value: UInt64)] {
        [("datagrams", datagrams), ("bytes", bytes)] + (isTenant ? [("samples", samples)] : [])
            + [("dropped", dropped), ("failed", failed), ("looped", looped), ("unreachable", unreachable)]
    }

    private static let counters: [any WritableKeyPath<ForwardingStatistics, UInt64> & Sendable] = [
        \.datagrams, \.bytes, \.samples, \.dropped, \.failed, \.looped, \.unreachable,
    ]
}

extension ForwardingStatistics: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(name)
        writer.write(isTenant)
        for counter in ForwardingStatistics.counters { writer.write(self[keyPath: counter]) }
        writer.write(error)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(name: try reader.value(), isTenant: try reader.value())
        for counter in ForwardingStatistics.counters { self[keyPath: counter] = try reader.value() }
        error = try reader.value()
    }
}
