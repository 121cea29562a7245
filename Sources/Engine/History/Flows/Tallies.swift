// Accumulators for the samples of flows. Merging them gives the same result in any order.

internal import FlowLanguage
internal import ShardEngine
internal import Wire

/// The datagram whose samples are being counted.
struct CountedDatagram {
    /// Distinguishes it from the previous one; not 0.
    var number = 0
    var arrival: Int64 = 0
    /// Number of datagrams that it represents.
    var weight = 1
    /// W(W-1) for the weight W; see `Tally.addRate`.
    var clusterFactor = 0.0
    /// Number of its samples so far.
    var samples = 0

    mutating func accountForDownsampling() { clusterFactor = Double(weight) * Double(weight - 1) }
}

/// A sample for `Tallies.addRates`.
struct RateTerm: BitwiseCopyable {
    var cell: Int
    let value: Double, scale: Double
}

struct Tally: Sendable, BitwiseCopyable {
    var samples = 0
    var lastArrival: Int64 = 0
    /// For rates: the sum of value × sampling rate × weight. For `avg:`: that of value × weight.
    fileprivate var sum = FixedSum()
    /// For `avg:`: the sum of the weights. For `last:`: the sample's position in its datagram.
    fileprivate var weight = 0
    /// For rates: the estimated variance of the sum. For `min:`, `max:` and `last:`: the value.
    fileprivate var number = 0.0
    /// The last datagram that had the flow, and the sum of its samples.
    fileprivate var datagram = 0, datagramSum = 0.0

    var variance: Double { max(0, number) }

    /// The relative half-width of a rate's 95 % confidence interval, to three decimal places; nil for a sum of zero.
    var error: Double? {
        let total = abs(sum.value)
        // Rounded, because the variance depends on the order of the samples in its last bits.
        return total > 0 ? (1960 * variance.squareRoot() / total).rounded(.up) / 1000 : nil
    }

    /// Samples are selected twice: packets with probability 1/N by the agent, and whole datagrams with probability 1/W
    /// here. The Horvitz-Thompson estimator of the variance then has two terms: W(W-1)y² for a datagram whose samples
    /// sum to y, and W(1-1/N)x² for a sample that represents x.
    @inline(__always)
    fileprivate mutating func addRate(_ value: Double, scale: Double, _ current: CountedDatagram) {
        let x = min(max(value * scale, -FixedSum.termMax), FixedSum.termMax)
        let weight = Double(current.weight)
        sum.add(x, times: current.weight)
        samples &+= 1
        lastArrival = max(lastArrival, current.arrival)
        number += weight * x * (x - x / scale)
        guard current.clusterFactor > 0 else { return }
        if datagram != current.number { (datagram, datagramSum) = (current.number, 0) }
        number += current.clusterFactor * (2 * datagramSum + x) * x
        datagramSum += x
    }

    fileprivate mutating func merge(_ other: Tally, _ function: ValueFunction) {
        guard other.samples > 0 else { return }
        guard samples > 0 else {
            self = other
            return
        }
        switch function {
        case .rate, .avg:
            sum.add(other.sum)
            weight &+= other.weight
            number += other.number
        case .min: number = min(number, other.number)
        case .max: number = max(number, other.number)
        case .last:
            if (other.lastArrival, other.weight, other.number) > (lastArrival, weight, number) {
                (weight, number) = (other.weight, other.number)
            }
        case .count, .percentile: break
        }
        samples &+= other.samples
        lastArrival = max(lastArrival, other.lastArrival)
    }
}

extension Tally {
    /// Of a summary's row.
    init(_ value: Double, _ term: SummaryTerm, arrival: Int64) {
        let bounded = min(value, FixedSum.termMax)
        self.init(samples: term.samples, lastArrival: arrival, number: term.relativeVariance * bounded * bounded)
        sum.add(bounded)
    }

    /// The variances of all parts add up to that of the entire rate.
    func part(_ share: Double) -> Tally {
        let count = max(1, Int((Double(samples) * share).rounded()))
        var part = Tally(samples: count, lastArrival: lastArrival, number: number * share)
        part.sum.add(sum.value * share)
        return part
    }
}

struct Tallies: Sendable {
    let function: ValueFunction
    private(set) var items: [Tally] = []
    /// For `count:`: the smallest hashes of each tally's values, sorted. They give the exact number of distinct values
    /// below `hashesMax`, and an estimate beyond it (Bar-Yossef et al., "Counting distinct elements in a data stream",
    /// 2002).
    private var hashes: [[UInt64]] = []
    /// For percentiles.
    private var histograms: [ValueHistogram] = []
    /// The size of all hashes and histograms.
    private(set) var sketchBytes = 0

    private static let hashesMax = 1_024

    init(_ function: ValueFunction, count: Int = 0) {
        self.function = function
        reserve(count)
        for _ in 0..<count { append() }
    }

    mutating func reserve(_ count: Int) { items.reserveCapacity(count) }

    mutating func append() {
        items.append(Tally())
        if case .count = function { hashes.append([]) }
        if case .percentile = function { histograms.append(ValueHistogram()) }
    }

    @inline(__always)
    mutating func add(_ operand: FlowOperand, scale: UInt32, of datagram: CountedDatagram, to index: Int) {
        guard !operand.number.isNaN else { return }
        guard case .rate = function else { return addOther(operand, scale, datagram, index) }
        items[index].addRate(operand.number, scale: Double(scale), datagram)
    }

    /// The same for several samples of a rate. Those with a negative cell are skipped.
    @inline(always)
    mutating func addRates(_ samples: Range<Int>, of datagram: CountedDatagram, _ sample: (Int) -> RateTerm) {
        var items = items.mutableSpan
        for index in samples {
            let term = sample(index)
            if term.cell >= 0, !term.value.isNaN { items[term.cell].addRate(term.value, scale: term.scale, datagram) }
        }
    }

    mutating func add(_ rate: Tally, to index: Int) { items[index].merge(rate, .rate) }

    private mutating func addOther(_ operand: FlowOperand, _ scale: UInt32, _ datagram: CountedDatagram, _ index: Int) {
        var one = Tally(samples: 1, lastArrival: datagram.arrival, weight: datagram.samples)
        if function == .avg {
            one.sum.add(operand.number, times: datagram.weight)
            one.weight = datagram.weight
        } else {
            one.number = min(max(operand.number, -FixedSum.termMax), FixedSum.termMax)
        }
        items[index].merge(one, function)
        if function == .count { insert(operand.hash, at: index) }
        guard case .percentile = function else { return }
        updateHistogram(index) {
            $0.add(operand.number, weight: UInt64(scale) * UInt64(UInt32(clamping: datagram.weight)))
        }
    }

    private mutating func updateHistogram(_ index: Int, _ update: (inout ValueHistogram) -> Void) {
        sketchBytes -= histograms[index].byteCount
        update(&histograms[index])
        sketchBytes += histograms[index].byteCount
    }

    private mutating func insert(_ hash: UInt64, at index: Int) {
        var low = 0
        var high = hashes[index].count
        while low < high {
            let middle = (low + high) / 2
            if hashes[index][middle] < hash { low = middle + 1 } else { high = middle }
        }
        guard low < Tallies.hashesMax, low == hashes[index].count || hashes[index][low] != hash else { return }
        if hashes[index].count == Tallies.hashesMax { hashes[index].removeLast() } else { sketchBytes += 8 }
        hashes[index].insert(hash, at: low)
    }

    mutating func merge(_ other: Tallies, _ otherIndex: Int, into index: Int) {
        items[index].merge(other.items[otherIndex], function)
        if function == .count { for hash in other.hashes[otherIndex] { insert(hash, at: index) } }
        if case .percentile = function { updateHistogram(index) { $0.merge(other.histograms[otherIndex]) } }
    }

    /// For rates the total; else the value of the function.
    func value(_ index: Int) -> Double {
        switch function {
        case .rate: items[index].sum.value
        case .avg: items[index].sum.value / Double(max(1, items[index].weight))
        case .min, .max, .last: items[index].number
        case .percentile(let percentile): histograms[index].value(at: percentile)
        case .count:
            hashes[index].count < Tallies.hashesMax
                ? Double(hashes[index].count)
                : (Double(Tallies.hashesMax - 1) * 0x1p64 / Double(hashes[index][Tallies.hashesMax - 1])).rounded()
        }
    }
}

extension Tallies: WireCodable {
    private static let percentileTag: UInt8 = 128

    private static func function(from reader: inout WireReader) throws(WireError) -> ValueFunction {
        let tag = try reader.byte()
        if Int(tag) < ValueFunction.simple.count { return ValueFunction.simple[Int(tag)] }
        guard tag == percentileTag,
            let percentile = Percentile(partsPerMillion: UInt32(clamping: try reader.unsigned()))
        else {
            throw reader.fault(.badValue)
        }
        return .percentile(percentile)
    }

    func encode(into writer: inout WireWriter) {
        writer.write(byte: ValueFunction.simple.firstIndex(of: function).map { UInt8($0) } ?? Tallies.percentileTag)
        if case .percentile(let percentile) = function { writer.write(unsigned: UInt64(percentile.partsPerMillion)) }
        writer.write(unsigned: UInt64(items.count))
        for (index, item) in items.enumerated() {
            writer.write(unsigned: UInt64(item.samples))
            guard item.samples > 0 else { continue }
            writer.write(signed: item.lastArrival)
            writer.write(item.sum)
            writer.write(item.weight)
            writer.write(number: item.number)
            if function == .count { writer.write(hashes[index]) }
            if function.isPercentile { writer.write(histograms[index]) }
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        let function = try Tallies.function(from: &reader)
        self.init(function, count: try reader.count())
        for index in items.indices {
            let samples = try reader.quantity()
            guard samples > 0 else { continue }
            items[index] = Tally(
                samples: samples, lastArrival: try reader.signed(), sum: try FixedSum(from: &reader),
                weight: try Int(from: &reader),
                number: try reader.finiteNumber())
            if function == .count { for hash in try reader.value([UInt64].self) { insert(hash, at: index) } }
            if function.isPercentile {
                let histogram: ValueHistogram = try reader.value()
                updateHistogram(index) { $0 = histogram }
            }
        }
    }
}
