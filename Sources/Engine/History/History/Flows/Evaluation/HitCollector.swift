// Gathers the single hits of `DatagramEvaluator` into batches for a counter.

internal import FlowLanguage
internal import PacketCounting
internal import SFlow
internal import Vectors

final class HitCollector: HitConsumer {
    private let counter: FlowCounter
    private var batch = HitBatch()
    private var values: [Double] = []
    private var sources: [SampleSource] = []
    private var packets: [PacketIdentity] = []
    /// Packed, because the counter may renumber its codes before it gets this batch.
    private var keys = Buffer(), keyEnds: [Int] = []

    private static let hitsPerBatch = 2_048

    init(_ counter: FlowCounter) { self.counter = counter }

    var readsPackets: Bool { counter.readsPackets }

    func begin(_ datagram: ScannedDatagram) {
        if batch.count >= Self.hitsPerBatch { flush() }
        batch.datagrams.append(datagram)
    }

    func consume(_ hit: SampleHit, key: RawSpan, label: Int) { add(hit, key: key, summary: nil) }

    /// - Parameter summary: nil for a sample. A collector gets either samples or rows of summaries.
    func add(_ hit: SampleHit, key: RawSpan, summary: SummaryTerm?) {
        guard !hit.operand.number.isNaN else { return }
        var source = hit.source
        if let name = hit.sourceName {
            source.dataSource = DataSource(classNumber: 0, index: UInt32(batch.sourceNames.count))
            source.isCustomFlow = true
            batch.sourceNames.append(name)
        }
        sources.append(source)
        batch.datagramOfHit.append(UInt32(batch.datagrams.count - 1))
        values.append(HitBatch.value(of: hit.operand))
        batch.scales.append(hit.scale)
        if let summary { batch.summaries.append(summary) }
        if readsPackets { packets.append(hit.packet) }
        keys.append(bytes: key)
        keyEnds.append(keys.count)
    }

    /// Counts all waiting hits. The current datagram may have further ones.
    func flush() {
        guard batch.count > 0 else { return }
        var full = exchange(&batch, with: HitBatch())
        batch.datagrams.append(full.datagrams[full.datagrams.count - 1])
        full.values = .numbers(exchange(&values, with: []))
        full.sources = SampleSources(exchange(&sources, with: []))
        full.packets = PacketGroups(exchange(&packets, with: []))
        full.keys = KeyColumns(columns: Array(repeating: [], count: counter.cells.keyCount), rowCount: full.count)
        let codes = counter.codes
        keys.withBytes { bytes in
            for (start, end) in zip([0] + keyEnds, keyEnds) {
                codes.split(bytes.extracting(start..<end), into: &full.keys.columns)
            }
        }
        keys.removeAll()
        keyEnds.removeAll(keepingCapacity: true)
        counter.add(full)
    }
}
