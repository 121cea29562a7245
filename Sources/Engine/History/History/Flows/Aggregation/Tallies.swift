// Accumulators for the samples of flows. Merging them gives the same result in any order.

internal import Bytes
internal import FlowLanguage
internal import Vectors
internal import Wire

struct Tallies: Sendable {
    let function: ValueFunction
    /// Rates are stored in `integers` until one needs more, and in `items` from then on.
    private var items: [Tally] = [], integers: [IntegerTally] = []
    private var hasIntegers: Bool
    /// At least the sum of all `integers`.
    private var integerSumBound = 0.0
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
        hasIntegers = function == .rate
        append(count: count)
    }

    /// The size of one tally, without the contents of sketches.
    var bytesPerItem: Int { MemoryLayout<Tally>.stride + (function == .count || function.isPercentile ? 64 : 0) }
    var sampleCount: Int { items.reduce(0) { $0 &+ $1.samples } &+ integers.reduce(0) { $0 &+ $1.samples } }
    var count: Int { hasIntegers ? integers.count : items.count }
    var indices: Range<Int> { 0..<count }

    var nonemptyIndices: Vector {
        guard hasIntegers else { return Vector(indicesBelow: items.count) { items[$0].samples > 0 } }
        return Vector(indicesBelow: integers.count) { integers[$0].samples > 0 }
    }

    subscript(index: Int) -> Tally {
        @inline(__always) get { hasIntegers ? integers[index].widened : items[index] }
    }

    mutating func reserve(_ count: Int) {
        if hasIntegers { integers.reserveInLargePages(count) } else { items.reserveInLargePages(count) }
    }

    /// Call it before a change of `items`.
    private mutating func widen() {
        guard exchange(&hasIntegers, with: false) else { return }
        items.reserveInLargePages(integers.capacity)
        items += exchange(&integers, with: []).lazy.map { $0.widened }
    }

    /// - Returns: whether so much can be added to `integers`.
    private mutating func reserveIntegerSum(_ amount: Double) -> Bool {
        integerSumBound += amount
        return hasIntegers && integerSumBound < IntegerTally.sumMax
    }

    mutating func append(count: Int = 1) {
        if hasIntegers {
            integers += repeatElement(IntegerTally(), count: count)
            return
        }
        items += repeatElement(Tally(), count: count)
        if case .count = function { hashes += repeatElement([], count: count) }
        if case .percentile = function { histograms += repeatElement(ValueHistogram(), count: count) }
    }

    /// Renumbers these tallies, and removes all others.
    /// - Parameter indices: in ascending order.
    mutating func retain(_ indices: Vector) {
        if hasIntegers { return integers.retain(indices) }
        items.retain(indices)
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
        // In bounds: checked above.
        let (datagramOfTerm, scaleOfTerm) = (datagrams.span, scales.span)
        if hasIntegers, batch.isUnweighted, let all = terms.values.asIntegers,
            reserveIntegerSum(Double(all.count) * Double(all.largest) * Double(scales.largest))
        {
            let values = all.span
            return integers.update(indices) { tally, term in
                unsafe tally.add(
                    values[unchecked: term], scale: scaleOfTerm[unchecked: term],
                    arrival: arrivals[code: datagramOfTerm[unchecked: term]])
            }
        }
        widen()
        let (firstNumber, ignoresDownsampling) = (batch.firstDatagramNumber, batch.ignoresDownsampling)
        @inline(__always) func datagram(of term: Int) -> CountedDatagram {
            let index = Int(datagrams[term])
            return CountedDatagram(
                number: firstNumber &+ index, arrival: arrivals[index], weight: Int(weights[index]),
                ignoresDownsampling: ignoresDownsampling)
        }
        switch terms.values {
        case .integers(let values):
            items.update(indices) { $0.addInteger(values[$1], scale: scales[$1], datagram(of: $1)) }
        case .numbers(let values):
            items.update(indices) { $0.addRate(values[$1], scale: Double(scales[$1]), datagram(of: $1)) }
        }
    }

    mutating func clearRate(_ index: Int) {
        if hasIntegers { integers[index] = IntegerTally() } else { items[index] = Tally() }
    }

    mutating func add(_ rate: Tally, to index: Int) {
        widen()
        items[index].merge(rate, .rate)
    }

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
        if other.hasIntegers, reserveIntegerSum(Double(other.integers[otherIndex].sum)) {
            return integers[index].merge(other.integers[otherIndex])
        }
        widen()
        items[index].merge(other[otherIndex], function)
        if function == .count { for hash in other.hashes[otherIndex] { insert(hash, at: index) } }
        if case .percentile = function { updateHistogram(index) { $0.merge(other.histograms[otherIndex]) } }
    }

    /// Each with the one at its index.
    mutating func merge(_ other: Tallies) {
        for index in other.indices { merge(other, index, into: index) }
    }

    /// The sum of some rates.
    func sum(_ indices: Vector) -> Tallies {
        let total =
            hasIntegers
            ? indices.reduce(into: IntegerTally()) { $0.merge(integers[code: $1]) }.widened
            : indices.reduce(into: Tally()) { $0.merge(items[code: $1], .rate) }
        var sum = Tallies(.rate, count: 1)
        sum.add(total, to: 0)
        return sum
    }

    var values: [Double] { values(of: Vector(indicesBelow: count)) }

    func values(of indices: Vector) -> [Double] {
        guard function == .rate else { return indices.map { value(Int($0)) } }
        guard hasIntegers else { return Array(count: indices.count) { items[code: indices[$0]].sum.value } }
        return Array(count: indices.count) { Double(integers[code: indices[$0]].sum) }
    }

    /// For rates the total; else the value of the function.
    func value(_ index: Int) -> Double {
        switch function {
        case .rate: self[index].sum.value
        case .avg: items[index].sum.value / Double(max(1, items[index].weight))
        case .min, .max, .last: items[index].number
        case .percentile(let percentile): histograms[index].value(at: percentile)
        case .count:
            hashes[index].count < Tallies.hashesMax
                ? Double(hashes[index].count)
                : (Double(Tallies.hashesMax - 1) * 0x1p64 / Double(hashes[index][Tallies.hashesMax - 1])).rounded()
        }
    }

    /// False for a percentile with too few samples.
    func isSupported(_ index: Int) -> Bool {
        guard case .percentile(let percentile) = function else { return true }
        return confidenceBounds(of: percentile, at: index) != nil
    }

    private func confidenceBounds(of percentile: Percentile, at index: Int) -> [Percentile]? {
        let count: Int = items[index].samples
        // If every packet was sampled, nothing is estimated.
        if count > 0, histograms[index].packetCount == UInt64(count) { return [percentile] }
        return percentile.confidenceBounds(sampleCount: count)
    }

    /// The larger side of a percentile's 95 % confidence interval, relative to it and to three decimal places.
    func errorOfPercentile(_ index: Int) -> Double? {
        guard case .percentile(let percentile) = function else { return nil }
        let value: Double = value(index)
        let bounds: [Percentile] = confidenceBounds(of: percentile, at: index) ?? []
        let margins: [Double] = bounds.map { abs(histograms[index].value(at: $0) - value) }
        guard let margin = margins.max(), value != 0 else { return nil }
        return (1000 * margin / abs(value)).rounded(.up) / 1000
    }
}

extension Array where Element: BitwiseCopyable {
    private static var prefetchDistance: Int { 16 }
    /// A table of this size stays in the processor's cache.
    private static var cachedBytesMax: Int { 64 << 10 }

    @inline(__always)
    fileprivate mutating func update(_ indices: Vector, _ body: (inout Element, _ term: Int) -> Void) {
        precondition(indices.allAre(below: count), "BUG: a term without a tally")
        let isCached = count * MemoryLayout<Element>.stride <= Self.cachedBytesMax
        let prefetchEnd = isCached ? 0 : indices.count - Self.prefetchDistance
        let indices = indices.span
        var elements = mutableSpan
        // In bounds: checked above.
        for term in indices.indices {
            if term < prefetchEnd {
                elements.span.prefetch(element: Int(unsafe indices[unchecked: term &+ Self.prefetchDistance]))
            }
            unsafe body(&elements[unchecked: Int(indices[unchecked: term])], term)
        }
    }

    /// - Parameter indices: in ascending order.
    fileprivate mutating func retain(_ indices: Vector) {
        for (position, index) in indices.enumerated() { self[position] = self[code: index] }
        removeLast(count - indices.count)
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
        writer.write(unsigned: UInt64(count))
        for index in indices {
            let item = self[index]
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
        self.init(function)
        widen()
        append(count: try reader.count())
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
