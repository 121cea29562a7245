// A source's last counters before a resumption. If the shard has moved during the gap, no source has seen the port
// under both of its names, so a renaming shows only in the comparison of what two sources have recorded.

internal import AgentRecords
internal import Bytes
internal import History
internal import Wire

struct LastCounters: Sendable {
    let value: CounterValue
    /// Whether the ifIndex or its agent had another name than at the resumption.
    let hasOtherName: Bool

    /// Replicas have the same counters, but only one of them may know the name.
    static func later(_ one: LastCounters?, _ other: LastCounters?) -> LastCounters? {
        guard let one, let other else { return one ?? other }
        guard one.value.time != other.value.time else { return one.hasOtherName ? one : other }
        return one.value.time > other.value.time ? one : other
    }
}

extension LastCounters {
    init(_ value: CounterValue, before resumption: Resumption, _ context: ScanContext) {
        // The time of the counters is rounded, and a name may have arrived along with them.
        let name = FullPortName(of: resumption.port, at: value.time + second, context)
        self.init(value: value, hasOtherName: resumption.name.differs(from: name))
    }
}

struct FullPortName: Sendable {
    var host: String?, port: String?

    /// An unknown name may be any.
    func differs(from other: FullPortName) -> Bool {
        func differ(_ one: String?, _ another: String?) -> Bool {
            guard let one, let another else { return false }
            return one != another
        }
        return differ(host, other.host) || differ(port, other.port)
    }
}

extension FullPortName {
    /// As this source has recorded it.
    init(of port: PortID, at time: Int64, _ context: ScanContext) {
        let profile: AgentProfile? = context.recordedPorts.names(at: port.agent).profile(at: time)
        self.init(host: profile?.hostName, port: profile?.interfaceNames[port.ifIndex])
    }
}

// MARK: Messages

extension LastCounters: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(value)
        writer.write(hasOtherName)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(value: try reader.value(), hasOtherName: try reader.value())
    }
}

extension FullPortName: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(host)
        writer.write(port)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(host: try reader.value(String?.self), port: try reader.value(String?.self))
    }
}
