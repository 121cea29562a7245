// The scan for hosts that have no labels yet, because only packets to them were sampled.

internal import AgentCoverage
package import AgentRecords
package import Bytes
internal import FlowLanguage
package import History
internal import Labels
internal import Packets
internal import QueryScope
internal import SFlow
package import Wire

/// The latest packet that a port has sent to an address. A port delivers to the end of a tunnel, so the address is the
/// outer one.
package struct Delivery: Sendable {
    package let address: IPAddress
    package let port: SwitchPort
    package let time: Int64

    /// A port with more destinations leads to a network.
    package static let addressesPerPortMax = 8

    package init(address: IPAddress, port: SwitchPort, time: Int64) {
        self.address = address
        self.port = port
        self.time = time
    }
}

extension HistoryCoordinator {
    /// The hosts of interest have few samples, and most others cost only one lookup.
    private static let deliveriesCostMax = 4 * ScanPlan.costMax

    /// The deliveries to addresses without the label `kind`, by the ports that may face a host and have few
    /// destinations.
    package func unlabeledDeliveries(in interval: Range<Int64>) async throws -> [Delivery] {
        let survey = SurveyRequest(agents: .all, interval: interval, reading: .datagrams)
        let plan = try await plan(survey, isExact: false, costMax: Self.deliveriesCostMax)
        // A switch that has moved between workers is in several responses.
        var merged = PortDestinations { _ in true }
        _ = try await plan.scan(DeliveriesRequest.init(selection:)) { deliveries in
            for one in deliveries {
                merged.begin(one.port.agent)
                merged.add(one.address, output: one.port.ifIndex, at: one.time)
            }
        }
        return merged.deliveries
    }
}

struct DeliveriesRequest: HistoryRequest {
    let selection: Selection

    static let number: UInt8 = 27

    func respond(_ context: ScanContext) throws -> Scanned<[Delivery]> {
        guard let labels = context.labels else { throw HistoryError.labelsNotLoaded }
        guard !labels.devices.isEmpty else { return Scanned(report: ScanReport(), result: []) }
        let kind = ModelLabel.kind.rawValue
        var collector = DeliveryCollector { port in
            let value = labels.label(kind, of: port.agent, port: port.ifIndex)
            return value == PortKind.host.rawValue || value == PortKind.unknown.rawValue
        }
        var samples = SamplesAhead(count: 64)
        let report = DatagramScan(selection, context, for: .framesOnce).run(
            columns: { try collector.add($0) }, general: { collector.add($0, $1, &samples) })
        let unlabeled = collector.destinations.deliveries.filter { labels.label(kind, ofAddress: $0.address) == nil }
        return Scanned(report: report, result: Array(unlabeled.prefix(HostObservationsRequest.countMax)))
    }
}

extension DeliveriesRequest {
    func encode(into writer: inout WireWriter) { writer.write(selection) }
    init(from reader: inout WireReader) throws(WireError) { selection = try reader.value() }
}

extension Delivery: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(address)
        writer.write(port)
        writer.write(signed: time)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        try self.init(address: reader.value(), port: reader.value(), time: reader.signed())
    }
}

private struct DeliveryCollector: FlowSampleVisitor {
    private(set) var destinations: PortDestinations
    private let stack = LayerStack()

    // The current datagram and sample.
    private var renumbering: PortRenumbering?
    private var arrival: Int64 = 0
    private var output: UInt32?
    private var destination: IPAddress?

    init(isCandidate: @escaping (SwitchPort) -> Bool) { destinations = PortDestinations(isCandidate: isCandidate) }

    mutating func add(_ columns: SampleColumns) throws {
        let (samples, addresses) = (try columns.samples(), try columns.ipAddresses(.destination))
        let arrivals = columns.arrivals()
        columns.forEachAgent { agent, rows in
            begin(agent)
            for row in rows {
                guard let output = samples[row].output.ifIndex else { continue }
                destinations.add(addresses[row], output: current(output), at: arrivals[row])
            }
        }
    }

    /// - Parameter samples: scratch space.
    mutating func add(_ datagram: ScannedDatagram, _ payload: RawSpan, _ samples: inout SamplesAhead) {
        let bytes = payload.extracting(RecordedDatagram.datagram(in: payload))
        guard let header = try? DatagramHeader(bytes, udpSource: datagram.entry.agent) else { return }
        begin(datagram.agent)
        arrival = datagram.entry.arrival
        samples.decodeFlowSamples(bytes, header, into: &self) { $0.destinations.isOpen($0.current($1.output)) }
    }

    private mutating func begin(_ agent: ScannedAgent) {
        destinations.begin(agent.currentAddress)
        renumbering = agent.renumbering
    }

    private func current(_ ifIndex: UInt32) -> UInt32 { renumbering?[ifIndex] ?? ifIndex }

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        output = sample.output.ifIndex
        destination = nil
        return output != nil
    }

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        let record = datagram.extracting(body)
        if layout == .sampledHeader { destination = outerDestination(inHeader: record) ?? destination }
        guard destination == nil else { return }
        // In these records, the destination follows the length, the protocol and the source.
        if layout == .sampledIPv4 { destination = try? record.ipv4(at: 12) }
        if layout == .sampledIPv6 { destination = try? record.ipv6(at: 24) }
    }

    private func outerDestination(inHeader record: RawSpan) -> IPAddress? {
        guard let header = try? SampledHeader.read(record) else { return nil }
        let packet = record.extracting(header.headerRange)
        stack.dissect(packet, headerProtocol: header.protocolNumber, frameLength: header.frameLength)
        guard let index = (0..<stack.count).first(where: stack.hasAddresses) else { return nil }
        let start = Int(stack[index].offset)
        return try? stack[index].kind == .ipv4 ? packet.ipv4(at: start + 16) : packet.ipv6(at: start + 24)
    }

    mutating func endFlowSample(in datagram: RawSpan) {
        if let output, let destination { destinations.add(destination, output: current(output), at: arrival) }
    }
}
