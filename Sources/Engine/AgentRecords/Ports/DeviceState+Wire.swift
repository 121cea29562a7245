// Devices and their ports in snapshots and in messages between nodes.

internal import Bytes
package import Wire

extension WireWriter {
    fileprivate mutating func write(float value: Float) { write((value.isNaN ? .nan : value).bitPattern) }

    /// As an `Optional`, whose generic code would take a third of the time for a port.
    fileprivate mutating func write(mac: MACAddress?) {
        write(mac != nil)
        if let mac { write(unsigned: mac.bits) }
    }
}

extension WireReader {
    fileprivate mutating func float() throws(WireError) -> Float {
        // Not the generic `integer`, which is several times slower from another module: a survey has 80 of these per
        // port.
        guard let bits = UInt32(exactly: try unsigned()) else { throw fault(.badValue) }
        let value = Float(bitPattern: bits)
        guard !value.isNaN || value.bitPattern == Float.nan.bitPattern else { throw fault(.badValue) }
        return value
    }

    fileprivate mutating func optionalMAC() throws(WireError) -> MACAddress? {
        guard try Bool(from: &self) else { return nil }
        let bits = try unsigned()
        guard bits >> 48 == 0 else { throw fault(.badValue) }
        return MACAddress(bits)
    }

    fileprivate mutating func mac() throws(WireError) -> MACAddress {
        guard let mac = try optionalMAC() else { throw fault(.badValue) }
        return mac
    }
}

extension PortPoll.Status: WireCodable {}

extension PortPoll: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(status)
        guard status != .unknown else { return }
        writer.write(hasChanged)
        for time in [polled, statusSince] { writer.write(time) }
        for number in [speed, inputRate, outputRate, previousOutputRate] { writer.write(float: number) }
        writer.write(wasReset)
        writer.write(byte: repeatedShare)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        guard let decoded = Status(rawValue: try reader.byte()) else { throw reader.fault(.badValue) }
        status = decoded
        guard status != .unknown else { return }
        hasChanged = try reader.value()
        polled = try reader.time()
        statusSince = try reader.time()
        speed = try reader.float()
        inputRate = try reader.float()
        outputRate = try reader.float()
        previousOutputRate = try reader.float()
        wasReset = try reader.value()
        repeatedShare = try reader.byte()
        guard repeatedShare < CachedCounters.shareScale else { throw reader.fault(.badValue) }
    }
}

extension PacketSeries: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(start)
        guard start > 0 else { return }
        writer.write(float: longestInterval)
        writer.write(rings != nil)
        guard let rings else { return }
        for index in rings.slots.indices {
            writer.write(float: rings.slots[index].sent)
            writer.write(float: rings.slots[index].received)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        start = try reader.time()
        guard start > 0 else { return }
        longestInterval = try reader.float()
        guard try reader.value(Bool.self) else { return }
        let rings = Rings()
        for index in rings.slots.indices {
            rings.slots[index] = Packets(sent: try reader.float(), received: try reader.float())
        }
        self.rings = rings
    }
}

extension PortFrames: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(samples)
        guard samples > 0 else { return }
        for mac in [pair.remote, pair.local, previous.remote, previous.local] { writer.write(mac: mac) }
        for time in [seen, changed] { writer.write(time) }
        writer.write(isAlternating)
        writer.write(byte: traits.rawValue)
        writer.write(byte: initialTTLScore)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        samples = try reader.value()
        guard samples > 0 else { return }
        pair = Pair(remote: try reader.mac(), local: try reader.mac())
        previous = Pair(remote: try reader.mac(), local: try reader.mac())
        seen = try reader.time()
        changed = try reader.time()
        isAlternating = try reader.value()
        traits = Traits(rawValue: try reader.byte())
        initialTTLScore = try reader.byte()
        guard initialTTLScore <= PortFrames.initialTTLScoreMax else { throw reader.fault(.badValue) }
    }
}

extension LLDPNeighbor: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(seen)
        for mac in [chassisMAC, portMAC] { writer.write(mac: mac) }
        for text in [systemName, portName, portDescription] { writer.write(text) }
        writer.write(managementAddress)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        seen = try reader.time()
        chassisMAC = try reader.optionalMAC()
        portMAC = try reader.optionalMAC()
        systemName = try reader.value()
        portName = try reader.value()
        portDescription = try reader.value()
        managementAddress = try reader.value()
    }
}

extension LACPNeighbor: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(remote)
        writer.write(local)
        writer.write(seen)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        remote = try reader.value()
        local = try reader.value()
        seen = try reader.time()
    }
}

extension NetworkAdapter: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(ifIndex)
        writer.write(mac: mac)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (ifIndex, mac) = (try reader.value(), try reader.mac())
    }
}

extension PortState.Aggregation: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(ifIndex)
        writer.write(mac: actor)
        writer.write(mac: partner)
        writer.write(isDistributing)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            ifIndex: try reader.value(), actor: try reader.optionalMAC(), partner: try reader.optionalMAC(),
            isDistributing: try reader.value())
    }
}

extension PortState.Details: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for text in [link, node] { writer.write(text) }
        writer.write(aggregation)
        writer.write(faults)
        writer.write(lldp)
        writer.write(lacp)
    }

    package convenience init(from reader: inout WireReader) throws(WireError) {
        self.init(
            link: try reader.value(), node: try reader.value(), aggregation: try reader.value(),
            faults: try reader.value(),
            lldp: try reader.value(), lacp: try reader.value())
    }
}

extension PortState: WireCodable {
    package func encode(into writer: inout WireWriter) {
        // As `Optional`s, without their generic code.
        writer.write(name != nil)
        name?.encode(into: &writer)
        writer.write(details != nil)
        details?.encode(into: &writer)
        writer.write(frames)
        writer.write(counters)
        writer.write(isOutput)
        writer.write(ifIndex)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            name: try Bool(from: &reader) ? String(from: &reader) : nil,
            details: try Bool(from: &reader) ? Details(from: &reader) : nil,
            frames: try PortFrames(from: &reader), counters: try PortPoll(from: &reader),
            isOutput: try Bool(from: &reader), ifIndex: try UInt32(from: &reader))
    }
}

extension DeviceState: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        for time in [firstArrival, lastArrival, pollingInterval] { writer.write(time) }
        for text in [hostName, node] { writer.write(text) }
        writer.write(isHost)
        writer.write(adapters)
        writer.write(ports)
        writer.write(series)
        writer.write(revision)
        writer.write(facts)
        writer.write(signs)
        writer.write(reportedPortNames)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        agent = try reader.value()
        firstArrival = try reader.time()
        lastArrival = try reader.time()
        pollingInterval = try reader.time()
        hostName = try reader.value()
        node = try reader.value()
        isHost = try reader.value()
        adapters = try reader.value()
        ports = try reader.value()
        series = try reader.value()
        revision = try reader.value()
        facts = try reader.value()
        signs = try reader.value()
        reportedPortNames = try reader.value()
        guard pollingInterval <= Expiry.slowRhythms.upperBound, series.isEmpty || series.count == ports.count else {
            throw reader.fault(.badValue)
        }
    }
}
