// Decides which samples belong to a tenant: those of its ports, and those with one of its addresses that were taken at
// an edge port.

internal import Bytes
internal import Definitions
internal import Packets
internal import Queries
internal import SFlow

struct TenantFilter: Sendable {
    typealias Port = TenantDefinition.Port<UInt32>

    private let ports: Set<Port>, corePorts: Set<Port>
    private let prefixes: PrefixSet
    private let macAddresses: Set<MACAddress>

    init(_ definition: TenantDefinition, known: [TenantPort], corePorts: Set<Port>) {
        let names = Set(definition.ifNames)
        let named = known.filter { port in port.name.map { names.contains(.init(agent: port.agent, key: $0)) } ?? false
        }
        ports = Set(definition.ifIndexes + named.map { Port(agent: $0.agent, key: $0.ifIndex) })
        self.corePorts = corePorts
        prefixes = PrefixSet(definition.prefixes)
        macAddresses = Set(definition.macAddresses)
    }

    func selects(_ sample: SampleSummary, of agent: IPAddress) -> Bool {
        func isAmong(_ ports: Set<Port>, _ ifIndex: UInt32?) -> Bool {
            ifIndex.map { ports.contains(Port(agent: agent, key: $0)) } ?? false
        }
        if !ports.isEmpty, isAmong(ports, sample.port) || isAmong(ports, sample.input) || isAmong(ports, sample.output)
        {
            return true
        }
        let hasAddress =
            sample.addresses.map { prefixes.contains($0.source) || prefixes.contains($0.destination) } == true
            || !macAddresses.isEmpty
                && sample.macAddresses.map { macAddresses.contains($0.source) || macAddresses.contains($0.destination) }
                    == true
        // Every switch on the path samples a packet, but only the edge counts. A packet is dropped only once.
        return hasAddress && (sample.kind == .discard || !isAmong(corePorts, sample.port))
    }
}

/// What filters need of one sample.
struct SampleSummary {
    enum Kind { case flow, counter, discard }

    let kind: Kind
    let source: DataSource
    /// The whole sample with its tag and length. Unit: bytes from the start of the datagram.
    var range = 0..<0
    var port: UInt32?, input: UInt32?, output: UInt32?
    var samplingRate: UInt32 = 0
    /// Of the outermost headers.
    var addresses: (source: IPAddress, destination: IPAddress)?
    var macAddresses: (source: MACAddress, destination: MACAddress)?
}

/// Summarises the flow samples, counter samples and drop notifications of a datagram. Other samples belong to no
/// tenant.
struct SampleReader: DatagramVisitor {
    private(set) var samples: [SampleSummary] = []
    private var current: SampleSummary?
    private let layers = LayerStack()

    mutating func read(_ datagram: RawSpan, _ header: DatagramHeader) {
        samples.removeAll(keepingCapacity: true)
        var offset = header.firstSampleOffset
        for _ in 0..<header.sampleCount {
            guard let tag = try? datagram.uint32(at: offset), let length = try? Int(datagram.uint32(at: offset + 4)),
                offset + 8 + length <= datagram.byteCount
            else { return }
            let end = offset + 8 + (length + 3) & ~3
            current = nil
            if (1...5).contains(tag), end <= datagram.byteCount { decodeSample(datagram, at: offset, into: &self) }
            current?.range = offset..<end
            if let current { samples.append(current) }
            offset = end
        }
    }

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        current = SampleSummary(
            kind: .flow, source: sample.dataSource, port: sample.port, input: sample.input.ifIndex,
            output: sample.output.ifIndex,
            samplingRate: sample.samplingRate)
        return true
    }

    mutating func beginDiscardedPacket(_ sample: DiscardedPacket) -> Bool {
        current = SampleSummary(
            kind: .discard, source: sample.dataSource, input: Interface(plain: sample.inputIndex).ifIndex,
            output: Interface(plain: sample.outputIndex).ifIndex)
        return true
    }

    mutating func beginCounterSample(_ sample: CounterSample) -> Bool {
        current = SampleSummary(
            kind: .counter, source: sample.dataSource,
            port: sample.dataSource.isInterface ? sample.dataSource.index : nil)
        return true
    }

    mutating func counterRecord(_ layout: CounterLayoutID, _ body: RawSpan) {
        // The record's own ifIndex takes precedence over the data source, as in the shards.
        guard layout == .interfaceCounters, current?.source.classNumber == 0, let ifIndex = try? body.uint32(at: 0),
            ifIndex != 0
        else {
            return
        }
        current?.port = ifIndex
    }

    mutating func flowRecord(_ layout: FlowLayoutID, at range: Range<Int>, in datagram: RawSpan) {
        let body = datagram.extracting(range)
        switch layout {
        case .sampledHeader:
            guard let header = try? SampledHeader.read(body) else { return }
            let packet = body.extracting(header.headerRange)
            layers.dissect(packet, headerProtocol: header.protocolNumber, frameLength: header.frameLength)
            if header.protocolNumber == 1 { current?.macAddresses = try? (packet.mac(at: 6), packet.mac(at: 0)) }
            let ipv4 = layers.offset(of: .ipv4)
            let ipv6 = layers.offset(of: .ipv6)
            if let ipv4, ipv4 < ipv6 ?? .max {
                current?.addresses = try? (packet.ipv4(at: ipv4 + 12), packet.ipv4(at: ipv4 + 16))
            } else if let ipv6 {
                current?.addresses = try? (packet.ipv6(at: ipv6 + 8), packet.ipv6(at: ipv6 + 24))
            }
        case .sampledEthernet where current?.macAddresses == nil:
            current?.macAddresses = try? (body.mac(at: 4), body.mac(at: 12))
        case .sampledIPv4 where current?.addresses == nil:
            current?.addresses = try? (body.ipv4(at: 8), body.ipv4(at: 12))
        case .sampledIPv6 where current?.addresses == nil:
            current?.addresses = try? (body.ipv6(at: 8), body.ipv6(at: 24))
        default: break
        }
    }

    mutating func endFlowSample(in datagram: RawSpan) {}
    mutating func endCounterSample() {}
    mutating func endDiscardedPacket(in datagram: RawSpan) {}
    mutating func namedMetrics(_ body: RawSpan) {}
    mutating func namedFlow(_ body: RawSpan) {}
    mutating func unknownSample(_ tag: Tag) {}
    mutating func unknownRecord(_ kind: RecordKind, _ tag: Tag) {}
    mutating func fault(_ error: DecodeError) {}
}
