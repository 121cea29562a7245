// The RDMA samples of one switch. They are sorted by connection, so passes sum connections without a hash table, which
// all-to-all traffic would make as large as the samples.

internal import Bytes
internal import Packets

/// Sorts by the pair of addresses, whatever the direction. Addresses are numbers in ``SampleWindow/addresses``.
struct ConnectionKey: Equatable {
    /// The packed key, from the highest bits: the lower address, the higher one, whether that is the source, and the
    /// queue pair.
    let bits: UInt64

    static let addressesMax = 1 << 20

    init(source: Int, destination: Int, queuePair: UInt16) {
        let pair = min(source, destination) << 20 | max(source, destination)
        bits = UInt64(pair << 17 | (source > destination ? 1 : 0) << 16 | Int(queuePair))
    }

    var pair: UInt64 { bits >> 17 }
    var source: Int { isReversed ? higher : lower }
    var destination: Int { isReversed ? lower : higher }
    /// Enough of it to distinguish the connections between two NICs.
    var queuePair: UInt16 { UInt16(truncatingIfNeeded: bits) }

    private var lower: Int { Int(pair >> 20) }
    private var higher: Int { Int(pair) & (Self.addressesMax - 1) }
    private var isReversed: Bool { bits >> 16 & 1 == 1 }
}

struct SwitchSamples: Sendable {
    struct Output: NumberingKey {
        let ifIndex: UInt32
        /// What a sample of level 0 represents.
        let packets: Double

        func addWords(to hasher: inout KeyedHasher) {
            hasher.combine(UInt64(ifIndex))
            hasher.combine(packets.bitPattern)
        }
    }

    struct Sample {
        var key: ConnectionKey
        /// Absolute.
        let bin: UInt32
        /// Numbers in `points` and `outputs`.
        var point: UInt16, output: UInt16
        let frameBytes: UInt16
        let binsUntilArrival: UInt8
        /// The downsampling level: this sample stands for 2^level samples.
        var level: UInt8
        let kind: RDMAPacket.Kind
        let isMarked: Bool, hasTimestamp: Bool

        // `==` would call into the other module for each sample.
        var isData: Bool { if case .data = kind { true } else { false } }
        var isNAK: Bool { if case .nak = kind { true } else { false } }
        var isCNP: Bool { if case .congestionNotification = kind { true } else { false } }
        var arrivalBin: UInt32 { bin &+ UInt32(binsUntilArrival) }
    }

    let agent: IPAddress
    var samples: [Sample] = []
    private var unsorted: [Sample] = []
    private(set) var points = Numbering<SamplingPoint>(), outputs = Numbering<Output>()
    /// By point: the number of its sources, up to `sourceCountMax`.
    private(set) var sourceCounts: [Int] = []

    /// Enough to distinguish a trunk from a host's port.
    private static let sourceCountMax = 256

    init(agent: IPAddress) { self.agent = agent }

    var tableSize: Int { points.count + outputs.count }

    func packets(of sample: Sample) -> Double { outputs[sample.output].packets * Double(1 &<< Int(sample.level)) }
    func bytes(of sample: Sample) -> Double { packets(of: sample) * Double(sample.frameBytes) }

    /// Calls `body` with the indices of the samples of each connection, or of each pair of addresses.
    @inline(always)
    func forEachRun(by field: (ConnectionKey) -> UInt64, _ body: (ConnectionKey, Range<Int>) -> Void) {
        var start = 0
        while start < samples.count {
            let key = samples[start].key
            var end = start + 1
            while end < samples.count, field(samples[end].key) == field(key) { end += 1 }
            body(key, start..<end)
            start = end
        }
    }

    /// It appears in `samples` after ``sort()``.
    /// - Returns: false if it needs a new point or output, for which there is no room.
    mutating func add(_ sample: RDMASample, key: ConnectionKey, mayGrow: Bool) -> Bool {
        let point = SamplingPoint(
            agent: agent, input: sample.input, distance: sample.packet.distance, isIngress: sample.isIngress)
        let level = min(sample.oneIn.trailingZeroBitCount, WindowDownsampling.levelMax)
        let output = Output(ifIndex: sample.output, packets: Double(sample.scale >> level))
        let countMax = mayGrow ? Int(UInt16.max) : 0
        guard let pointNumber = points.number(point, countMax: countMax) else { return false }
        guard let outputNumber = outputs.number(output, countMax: countMax) else { return false }
        let bin = TimeBins.absoluteBin(at: min(sample.timestamp ?? .max, sample.arrival))
        unsorted.append(
            Sample(
                key: key, bin: bin, point: UInt16(pointNumber), output: UInt16(outputNumber),
                frameBytes: UInt16(clamping: sample.frameBytes),
                binsUntilArrival: UInt8(clamping: TimeBins.absoluteBin(at: sample.arrival) &- bin),
                level: UInt8(level), kind: sample.packet.kind, isMarked: sample.packet.isMarked,
                hasTimestamp: sample.timestamp != nil))
        return true
    }

    /// Sorts the samples by connection, and frees the memory of removed samples.
    mutating func sort() {
        unsorted.sort { $0.key.bits < $1.key.bits }
        var merged: [Sample] = []
        merged.reserveCapacity(samples.count + unsorted.count)
        var next = 0
        for sample in samples {
            while next < unsorted.count, unsorted[next].key.bits < sample.key.bits {
                merged.append(unsorted[next])
                next += 1
            }
            merged.append(sample)
        }
        merged += unsorted[next...]
        samples = merged
        unsorted = []
    }

    mutating func countSources() {
        var sources = [[Int]](repeating: [], count: points.count)
        var latest = [Int](repeating: -1, count: points.count)
        for sample in samples where latest[Int(sample.point)] != sample.key.source {
            let (point, source) = (Int(sample.point), sample.key.source)
            latest[point] = source
            guard sources[point].count < Self.sourceCountMax, !sources[point].contains(source) else { continue }
            sources[point].append(source)
        }
        sourceCounts = sources.map(\.count)
    }

    /// Also removes the points and outputs without samples.
    /// - Parameter addresses: their new numbers, in the same order as the old ones.
    mutating func renumber(addresses: [Int]) {
        var usesPoint = [Bool](repeating: false, count: points.count)
        var usesOutput = [Bool](repeating: false, count: outputs.count)
        for sample in samples {
            usesPoint[Int(sample.point)] = true
            usesOutput[Int(sample.output)] = true
        }
        let newPoints = points.retain(usesPoint)
        let newOutputs = outputs.retain(usesOutput)
        for index in samples.indices {
            let old = samples[index]
            samples[index].point = UInt16(newPoints[Int(old.point)])
            samples[index].output = UInt16(newOutputs[Int(old.output)])
            samples[index].key = ConnectionKey(
                source: addresses[old.key.source], destination: addresses[old.key.destination],
                queuePair: old.key.queuePair)
        }
    }
}
