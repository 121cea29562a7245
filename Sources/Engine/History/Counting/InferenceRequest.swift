// Has one worker infer the counting rules from the evidence of all. In a large fabric, that takes over 100 MB and
// seconds of CPU time, which the leader needs for its model.

internal import Bytes
package import NetworkModel
internal import Wire

extension HistoryCoordinator {
    /// Less evidence is evaluated faster than it is sent.
    private static let delegatedObservationsMin = 20_000

    package func countingPhases(of window: Range<Int64>, _ collected: CollectedEvidence, _ known: KnownPorts)
        async throws -> CountingPhases
    {
        let evidence = collected.evidence
        let workers = hosts().filter { $0.nodeName != nil && !$0.isDeparting }
        if evidence.count >= Self.delegatedObservationsMin, !evidence.isOverLimit, let worker = workers.randomElement()
        {
            // A worker may be busy, or run an earlier release.
            if let phases = try? await worker.respond(to: InferenceRequest(window, collected, known)) { return phases }
            try Task.checkCancellation()
        }
        return CountingPhases(of: window, evidence, collected.slots, known)
    }
}

struct InferenceRequest: HistoryRequest {
    private let window: Range<Int64>
    private var evidence: CountingEvidence
    private let slots: TimeSlots
    private var neighbors: [(port: SwitchPort, neighbor: IPAddress)] = []
    private let statedKinds: [IPAddress: [UInt32: PortKind]]

    static let number: UInt8 = 111
    static let protocolVersion = 6

    init(_ window: Range<Int64>, _ collected: CollectedEvidence, _ known: KnownPorts) {
        self.window = window
        evidence = collected.evidence
        slots = collected.slots
        neighbors = evidence.neighbors(in: known)
        statedKinds = known.statedKinds
    }

    func respond(_ context: ScanContext) -> CountingPhases { phases }

    var phases: CountingPhases {
        var known = KnownPorts()
        let byPort = Dictionary(neighbors.map { ($0.port, $0.neighbor) }) { first, _ in first }
        known.neighbor = { byPort[SwitchPort($0, $1)] }
        known.statedKinds = statedKinds
        return CountingPhases(of: window, evidence, slots, known)
    }

    func encode(into writer: inout WireWriter) {
        writer.write(window.lowerBound)
        writer.write(window.upperBound)
        writer.write(interval: slots.interval)
        writer.write(unsigned: UInt64(neighbors.count))
        for (port, neighbor) in neighbors {
            writer.write(port.agent)
            writer.write(port.ifIndex)
            writer.write(neighbor)
        }
        writer.write(statedKinds.mapValues { $0.mapValues(\.rawValue) })
        writer.write(evidence)
        writer.write(evidence.hasDrawnRows)
    }

    init(from reader: inout WireReader) throws(WireError) {
        let start = try reader.signed()
        let end = try reader.signed()
        guard start >= 0, start < end else { throw reader.fault(.badValue) }
        window = start..<end
        slots = TimeSlots(covering: try reader.interval().clamped(to: 0..<historyTimeMax))
        for _ in 0..<(try reader.count(minimumBytes: 5)) {
            neighbors.append((SwitchPort(try reader.value(), try reader.value()), try reader.value()))
        }
        let kinds: [IPAddress: [UInt32: String]] = try reader.value()
        statedKinds = kinds.mapValues { $0.compactMapValues(PortKind.init(rawValue:)) }
        evidence = try reader.value()
        guard !evidence.isOverLimit else { throw reader.fault(.badValue) }
        evidence.hasDrawnRows = try reader.value()
    }
}
