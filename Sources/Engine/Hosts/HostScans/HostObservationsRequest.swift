// The scan that keeps the directory of hosts up to date: one observation for each host and port in the new samples.

internal import AgentCoverage
internal import Bytes
internal import FlowLanguage
package import History
internal import HostLocation
internal import SFlow
internal import Vectors
internal import Wire

struct HostObservationsRequest: HistoryRequest {
    let selection: Selection
    /// Successive requests overlap, so samples at other times are not counted.
    let counted: Range<Int64>
    /// Routed packets and destinations are of interest only with these MAC addresses.
    let serverMACs: [UInt64]

    static let number: UInt8 = 25
    /// Keeps a response below the size limit of messages.
    static let countMax = 500_000

    func respond(_ context: ScanContext) -> Scanned<[HostObservation]> {
        let servers = ServerMACs(serverMACs)
        var collector = ObservationCollector(counted: counted, serverMACs: servers)
        var samples = SamplesAhead(count: 64)
        var report = DatagramScan(selection, context, for: .framesOnce).run {
            $0.subset(try $0.rowsWithHosts(servers))
        } columns: {
            try collector.add($0)
        } general: {
            collector.add($0, $1, &samples)
        }
        report.isTruncated = collector.observations.isTruncated
        return Scanned(report: report, result: collector.observations.all)
    }
}

extension HostObservationsRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(selection)
        writer.write(interval: counted)
        writer.write(serverMACs)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(selection: try reader.value(), counted: try reader.interval(), serverMACs: try reader.value())
    }
}

private struct ServerMACs {
    private var all = Numbering<UInt64>()

    init(_ macs: [UInt64]) { for mac in macs { _ = all.number(mac) } }

    var isEmpty: Bool { all.count == 0 }

    func contains(_ bits: UInt64) -> Bool { all.find(bits) != nil }
}

extension SampleColumns {
    private static let isUnrouted = (0...UInt8.max).map { HostObservation.Evidence(ttl: $0) != .routed }

    /// The rows whose frames are not in transit between two routers.
    fileprivate func rowsWithHosts(_ servers: ServerMACs) throws -> Vector {
        let (ttls, isUnrouted) = (try numbers(.ttl), Self.isUnrouted)
        guard !servers.isEmpty else { return ttls.indices(selecting: isUnrouted) }
        let (sources, destinations) = (try macAddresses(.sourceMAC), try macAddresses(.destinationMAC))
        return Vector(indicesBelow: ttls.count) {
            isUnrouted[code: ttls[$0] & 0xFF] || servers.contains(sources[$0].bits)
                || servers.contains(destinations[$0].bits)
        }
    }
}

private struct ObservationCollector: FlowSampleVisitor {
    private let counted: Range<Int64>
    private let serverMACs: ServerMACs
    private(set) var observations = DistinctObservations()

    // The current datagram and sample.
    private var inferred = InferredSamples()
    private var agent = IPAddress(v4: 0)
    private var renumbering: PortRenumbering?
    private var arrival: Int64 = 0
    private var weight: UInt64 = 1
    private var sample: FlowSample?
    private var frame = 0..<0
    private var reportedVLAN: UInt16?

    private static let ethernet: UInt32 = 1

    init(counted: Range<Int64>, serverMACs: ServerMACs) {
        self.counted = counted
        self.serverMACs = serverMACs
    }

    mutating func add(_ columns: SampleColumns) throws {
        let samples = try columns.samples()
        let frames = try FrameAddresses.read(columns, withDestinations: !serverMACs.isEmpty)
        let vlans = try columns.words(at: 0, ofRecord: .extendedSwitch)
        columns.forEachDatagram { datagram, rows in
            begin(datagram)
            for row in rows { add(samples[row], frames[row], reportedVLAN: FrameAddresses.vlan(vlans[row])) }
        }
    }

    private mutating func begin(_ datagram: ScannedDatagram) {
        agent = datagram.agent.currentAddress
        renumbering = datagram.agent.renumbering
        arrival = datagram.entry.arrival
        weight = UInt64(UInt32(clamping: datagram.weight))
    }

    /// - Parameter samples: scratch space.
    mutating func add(_ datagram: ScannedDatagram, _ payload: RawSpan, _ samples: inout SamplesAhead) {
        let bytes = payload.extracting(RecordedDatagram.datagram(in: payload))
        guard let header = try? DatagramHeader(bytes, udpSource: datagram.entry.agent) else { return }
        begin(datagram)
        inferred.read(payload)
        // Inferred sampling rates are matched to the samples in order, so none can be skipped then.
        samples.decodeFlowSamples(bytes, header, into: &self) {
            !$0.inferred.isEmpty || !$0.isInTransit(bytes.extracting($1.packetRange))
        }
    }

    /// Whether a frame is between two routers, as most are in a fabric. It then shows no host.
    private func isInTransit(_ bytes: RawSpan) -> Bool {
        guard let frame = try? FrameAddresses(bytes) else { return false }
        guard HostObservation.Evidence(ttl: frame.ttl) == .routed else { return false }
        return !serverMACs.contains(frame.sourceMAC.bits) && !serverMACs.contains(frame.destinationMAC.bits)
    }

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        self.sample = inferred.isEmpty ? sample : inferred.completed(sample)
        frame = 0..<0
        reportedVLAN = nil
        return true
    }

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        let record = datagram.extracting(body)
        if layout == .extendedSwitch, let vlan = try? record.uint32(at: 0) {
            reportedVLAN = FrameAddresses.vlan(vlan)
        } else if layout == .sampledHeader, frame.isEmpty, let header = try? SampledHeader.read(record) {
            guard header.protocolNumber == Self.ethernet else { return }
            frame = body.lowerBound + header.headerRange.lowerBound..<body.lowerBound + header.headerRange.upperBound
        }
    }

    mutating func endFlowSample(in datagram: RawSpan) {
        guard let sample = sample.take(), let frame = try? FrameAddresses(datagram.extracting(frame)) else { return }
        add(sample, frame, reportedVLAN: reportedVLAN)
    }

    private mutating func add(_ sample: FlowSample, _ frame: FrameAddresses, reportedVLAN: UInt16?) {
        var sample = sample
        renumbering?.apply(to: &sample)
        var key = HostObservation.Key(mac: frame.sourceMAC, agent: agent, source: sample.port ?? 0)
        key.evidence = HostObservation.Evidence(ttl: frame.ttl)
        key.address = frame.source
        if key.evidence != .routed, sample.direction == .ingress {
            key.input = sample.input.ifIndex ?? 0
            key.vlan = frame.vlan ?? reportedVLAN
            key.isTagged = frame.vlan != nil
            note(key, sample)
        } else if key.evidence == .initialTTL || serverMACs.contains(frame.sourceMAC.bits) {
            notePair(frame.sourceMAC, frame.source, key.evidence, sample)
        }
        if serverMACs.contains(frame.destinationMAC.bits) {
            notePair(frame.destinationMAC, frame.destination, .destination, sample)
        }
    }

    /// For a sample that does not show the host's port.
    private mutating func notePair(
        _ mac: MACAddress, _ address: IPAddress?, _ evidence: HostObservation.Evidence, _ sample: FlowSample
    ) {
        guard let address else { return }
        var key = HostObservation.Key(mac: mac, agent: agent, source: 0)
        key.address = address
        key.evidence = evidence
        key.isIngress = false
        note(key, sample)
    }

    private mutating func note(_ key: HostObservation.Key, _ sample: FlowSample) {
        guard key.mac.bits != 0, !key.mac.isMulticast else { return }
        let observation = HostObservation(
            key, at: arrival, samples: counted.contains(arrival) ? 1 : 0,
            samplingRate: UInt32(clamping: UInt64(max(1, sample.samplingRate)) * weight))
        observations.add(observation)
    }
}

extension RequestTypes {
    package static let hosts: [any HistoryRequest.Type] = [
        HostObservationsRequest.self, PrimaryAddressesRequest.self, DeliveriesRequest.self,
    ]
}
