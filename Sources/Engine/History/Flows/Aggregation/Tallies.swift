// Accumulators for the samples of flows. Merging them gives the same result in any order.

internal import Bytes
internal import FlowLanguage
internal import Vectors
internal import Wire

/// The datagram whose samples are being counted.
struct CountedDatagram {
    /// Distinguishes it from the previous one; not 0.
    var number = 0
    var arrival: Int64 = 0
    /// Number of datagrams that it represents.
    var weight = 1
    var ignoresDownsampling = false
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
        number += weight * x * (x - (abs(x) < FixedSum.termMax ? value : x / scale))
        guard current.weight > 1, !current.ignoresDownsampling else { return }
        if datagram != current.number { (datagram, datagramSum) = (current.number, 0) }
        number += weight * (weight - 1) * (2 * datagramSum + x) * x
        datagramSum += x
    }

    /// The same for the common case: an integer in a datagram with the weight 1.
    @inline(__always)
    fileprivate mutating func addInteger(_ value: UInt32, scale: UInt32, arrival: Int64) {
        let x = Int64(value) &* Int64(scale)
        sum.add(integer: x)
        samples &+= 1
        lastArrival = max(lastArrival, arrival)
        number += Double(x) * Double(x &- Int64(value))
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
    /// Creates the tally of a summary's row.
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
    private static var prefetchDistance: Int { 16 }

    init(_ function: ValueFunction, count: Int = 0) {
        self.function = function
        append(count: count)
    }

    /// The size of one tally, without the contents of sketches.
    var bytesPerItem: Int { MemoryLayout<Tally>.stride + (function == .count || function.isPercentile ? 64 : 0) }
    var sampleCount: Int { items.reduce(0) { $0 &+ $1.samples } }

    mutating func reserve(_ count: Int) { items.reserveInLargePages(count) }

    mutating func append(count: Int = 1) {
        items += repeatElement(Tally(), count: count)
        if case .count = function { hashes += repeatElement([], count: count) }
        if case .percentile = function { histograms += repeatElement(ValueHistogram(), count: count) }
    }

    /// Renumbers these tallies, and removes all others.
    /// - Parameter indices: in ascending order.
    mutating func retain(_ indices: Vector) {
        for (position, index) in indices.enumerated() { items[position] = items[code: index] }
        items.removeLast(items.count - indices.count)
        if !hashes.isEmpty { hashes = indices.map { hashes[Int($0)] } }
        if !histograms.isEmpty { histograms = indices.map { histograms[Int($0)] } }
        sketchBytes = hashes.reduce(0) { $0 + 8 * $1.count } + histograms.reduce(0) { $0 + $1.byteCount }
    }

    /// The indices of those above the median value, of which there must be one. Those at the median fill up to a
    /// quarter, so that some remain if all are equal.
    var largerHalf: Vector {
        let values = values
        let sample = stride(from: 0, to: values.count, by: values.count / 1000 + 1).map { values[$0] }.ordered()
        let median = sample[(sample.count - 1) / 2]
        var indices = Vector()
        for (index, value) in values.enumerated() {
            if value > median || value == median && indices.count < values.count / 4 { indices.append(UInt32(index)) }
        }
        return Vector(indices.prefix(values.count - 1))
    }

    /// The loop that adds samples, for the totals and the points of every mode.
    /// - Parameter indices: the tally of each term.
    mutating func add(_ terms: CellTerms, of batch: HitBatch, to indices: Vector) {
        guard function == .rate, batch.summaries.isEmpty else { return addOthers(terms, of: batch, to: indices) }
        let (datagrams, scales) = (batch.datagramOfHit.selected(terms.hits), batch.scales.selected(terms.hits))
        let (arrivals, weights) = (batch.datagrams.arrivals, batch.datagrams.weights)
        precondition([datagrams.count, scales.count, terms.values.count].allSatisfy { $0 == indices.count })
        if case .integers(let values) = terms.values, batch.isUnweighted {
            let (values, scales, datagrams) = (values.span, scales.span, datagrams.span)
            // In bounds: checked above.
            return update(indices) { tally, term in
                unsafe tally.addInteger(
                    values[unchecked: term], scale: scales[unchecked: term],
                    arrival: arrivals[code: datagrams[unchecked: term]])
            }
        }
        let values = terms.values.doubles
        let (firstNumber, ignoresDownsampling) = (batch.firstDatagramNumber, batch.ignoresDownsampling)
        update(indices) { tally, term in
            let datagram = Int(datagrams[term])
            let current = CountedDatagram(
                number: firstNumber &+ datagram, arrival: arrivals[datagram], weight: Int(weights[datagram]),
                ignoresDownsampling: ignoresDownsampling)
            tally.addRate(values[term], scale: Double(scales[term]), current)
        }
    }

    @inline(__always)
    private mutating func update(_ indices: Vector, _ body: (inout Tally, _ term: Int) -> Void) {
        var items = items.mutableSpan
        for term in indices.indices {
            let ahead = term &+ Self.prefetchDistance
            if ahead < indices.count { items.span.prefetch(element: Int(indices[ahead])) }
            body(&items[Int(indices[term])], term)
        }
    }

    mutating func clearRate(_ index: Int) { items[index] = Tally() }

    mutating func add(_ rate: Tally, to index: Int) { items[index].merge(rate, .rate) }

    /// For the rows of summaries, and for values with a function.
    private mutating func addOthers(_ terms: CellTerms, of batch: HitBatch, to indices: Vector) {
        let (datagrams, values) = (batch.datagramOfHit, terms.values.doubles)
        var position = 0
        let positions = [Int](count: datagrams.count) {
            position = $0 > 0 && datagrams[$0] == datagrams[$0 - 1] ? position + 1 : 1
            return position
        }
        for (term, index) in indices.lazy.map(Int.init).enumerated() {
            let hit = Int(terms.hits?[term] ?? UInt32(term))
            let (value, scale) = (values[term], batch.scales[hit])
            let arrival = batch.datagrams.arrivals[code: datagrams[hit]]
            if batch.summaries.isEmpty {
                let sample = Tally(samples: 1, lastArrival: arrival, weight: positions[hit])
                add(
                    sample, value: value, scale: scale, weight: batch.datagrams.weights[code: datagrams[hit]], to: index
                )
            } else {
                add(Tally(value * Double(scale), batch.summaries[hit], arrival: arrival), to: index)
            }
        }
    }

    private mutating func add(_ sample: Tally, value: Double, scale: UInt32, weight: UInt32, to index: Int) {
        var one = sample
        switch function {
        case .avg:
            one.sum.add(value, times: Int(weight))
            one.weight = Int(weight)
        case .count: insert(value.bitPattern, at: index)
        case .percentile: updateHistogram(index) { $0.add(value, weight: UInt64(scale) * UInt64(weight)) }
        case .rate, .min, .max, .last: one.number = min(max(value, -FixedSum.termMax), FixedSum.termMax)
        }
        items[index].merge(one, function)
    }

    private mutating func updateHistogram(_ index: Int, _ update: (inout ValueHistogram) -> Void) {
        sketchBytes -= histograms[index].byteCount
        update(&histograms[index])
        sketchBytes += histograms[index].byteCount
    }

    private mutating func insert(_ hash: UInt64, at index: Int) {
        let low = hashes[index].partitionPoint { $0 < hash }
        guard low < Tallies.hashesMax, low == hashes[index].count || hashes[index][low] != hash else { return }
        if hashes[index].count == Tallies.hashesMax { hashes[index].removeLast() } else { sketchBytes += 8 }
        hashes[index].insert(hash, at: low)
    }

    mutating func merge(_ other: Tallies, _ otherIndex: Int, into index: Int) {
        items[index].merge(other.items[otherIndex], function)
        if function == .count { for hash in other.hashes[otherIndex] { insert(hash, at: index) } }
        if case .percentile = function { updateHistogram(index) { $0.merge(other.histograms[otherIndex]) } }
    }

    /// Each with the one at its index.
    mutating func merge(_ other: Tallies) {
        for index in other.items.indices { merge(other, index, into: index) }
    }

    /// The sum of some rates.
    func sum(_ indices: Vector) -> Tallies {
        var sum = Tallies(.rate)
        sum.items = [indices.reduce(into: Tally()) { $0.merge(items[code: $1], .rate) }]
        return sum
    }

    var values: [Double] {
        let items = items
        return function == .rate ? Array(count: items.count) { items[$0].sum.value } : items.indices.map(value)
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
