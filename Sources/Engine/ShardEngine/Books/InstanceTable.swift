// An agent's sample series, found by key. Every flow sample does this, for agents whose series together are far larger than the
// processor's caches, so the cost is memory touched: a slot of four bytes, which rules out most other keys, and the series' one
// cache line, which the caller needs anyway.

internal import Bytes
internal import SFlow

/// Open addressing with linear probing (Knuth, The Art of Computer Programming, volume 3, section 6.4, algorithm L). Entries
/// are never removed. At most four fifths of the slots are taken. Complexity: O(1) expected.
struct InstanceTable: ~Copyable {
    /// All series in order of appearance.
    var series = Slab<SampleSeries>()
    /// Losses by the index of the series; shorter than `series`, since most series lose nothing.
    private var losses = Slab<SampleLosses>()
    /// Each slot has index + 1 of a series in its lower half, or 0 when free, and part of the key's hash in its upper half. The
    /// number of slots is a power of two.
    private var slots = Slab<UInt32>(repeating: 0, count: 8)
    /// A short way to the series of flow and counter samples, in pairs: each has the latest series whose interface number leads there.
    /// Their number is a power of two.
    private var hints = Slab(repeating: SeriesHint.none, count: 16)
    var drops = DroppedSamples()
    /// Set by a sample or a datagram that may be a copy, until the end of its datagram.
    var hasRepeatedNumber = false
    var sampledPorts = SampledPorts()

    /// Random per process: agents choose the keys and must not be able to choose collisions.
    private static let seed = UInt64.random(in: .min ... .max)

    var count: Int { series.count }

    var all: [SampleInstance] {
        series.indices.map { SampleInstance(series: series[$0], losses: losses(of: $0)) }
    }

    func place(of key: SampleInstance.Key) -> Int? {
        let hash = key.mixed(with: InstanceTable.seed)
        var slot = firstSlot(hash)
        while slots[slot] != 0 {
            if slots[slot] >> 16 == fingerprint(hash) {
                let place = Int(slots[slot] & 0xFFFF) - 1
                if series[place].key == key { return place }
            }
            slot = (slot + 1) & (slots.count - 1)
        }
        return nil
    }

    /// Adds a series whose key is new, and returns its index.
    mutating func add(_ key: SampleInstance.Key, source: Int) -> Int {
        series.append(SampleSeries(key: key, source: source))
        addHint(count - 1)
        if count * 5 > slots.count * 4 {
            slots = Slab(repeating: 0, count: slots.count * 2)
            for place in series.indices { insert(place, series[place].key) }
        } else {
            insert(count - 1, key)
        }
        return count - 1
    }

    func losses(of place: Int) -> SampleLosses { place < losses.count ? losses[place] : SampleLosses() }

    mutating func setLosses(_ new: SampleLosses, of place: Int) {
        if place >= losses.count {
            guard !new.isNone else { return }
            losses.append(repeating: SampleLosses(), count: count - losses.count)
        }
        losses[place] = new
    }

    private mutating func insert(_ place: Int, _ key: SampleInstance.Key) {
        let hash = key.mixed(with: InstanceTable.seed)
        var slot = firstSlot(hash)
        while slots[slot] != 0 { slot = (slot + 1) & (slots.count - 1) }
        // Exact: indices are below `Limits.instancesPerAgent`, 49,152.
        slots[slot] = fingerprint(hash) << 16 | UInt32(truncatingIfNeeded: place + 1)
    }

    private func firstSlot(_ hash: UInt64) -> Int { Int(truncatingIfNeeded: hash) & (slots.count - 1) }

    private func fingerprint(_ hash: UInt64) -> UInt32 { UInt32(truncatingIfNeeded: hash >> 48) }
}

/// Where the samples of a data source are most likely counted.
struct SeriesHint: BitwiseCopyable {
    static let none = SeriesHint(word: 0)

    /// Index + 1 of the series in the lower half, that of its data source in the upper half; 0 for none.
    private let word: UInt32

    private init(word: UInt32) { self.word = word }

    /// Exact: both are below 2^16.
    fileprivate init(_ place: Int, source: UInt16) { word = UInt32(source) << 16 | UInt32(truncatingIfNeeded: place + 1) }

    /// -1 for none.
    var place: Int { Int(word & 0xFFFF) - 1 }
    var source: Int { Int(word >> 16) }
}

extension InstanceTable {
    /// - Parameter kind: flow or counter.
    @inline(__always)
    func hint(_ kind: SampleKind, _ dataSource: DataSource) -> SeriesHint {
        hints[placeOfHints(dataSource) | (kind == .counter ? 1 : 0)]
    }

    func prefetchHint(_ dataSource: DataSource) { hints.prefetch(placeOfHints(dataSource)) }

    func prefetchSeries(_ hint: SeriesHint) { series.prefetch(hint.place) }

    /// The index of a series. Mutating, or the compiler would copy the table for each sample.
    @inline(__always)
    mutating func place(of key: SampleInstance.Key, _ hint: SeriesHint) -> Int? {
        // Another series may have taken the place since, or the agent may have begun anew.
        if let series = series[ifThere: hint.place], series.key == key { return hint.place }
        return place(of: key)
    }

    /// Neighbouring interfaces have neighbouring places, so that few cache lines hold those of a switch, also where their numbers are
    /// multiples of a power of two. Not seeded, though agents choose their numbers: a collision costs only a look-up.
    @inline(__always)
    private func placeOfHints(_ dataSource: DataSource) -> Int {
        Int(truncatingIfNeeded: dataSource.index ^ dataSource.index >> 9) &<< 1 & (hints.count &- 1)
    }

    private mutating func addHint(_ place: Int) {
        if count > hints.count / 2 {
            hints = Slab(repeating: .none, count: hints.count * 2)
            for place in series.indices { setHint(place) }
        } else {
            setHint(place)
        }
    }

    private mutating func setHint(_ place: Int) {
        let key = series[place].key
        guard key.kind != .notification else { return }
        hints[placeOfHints(key.dataSource) | (key.kind == .counter ? 1 : 0)] = SeriesHint(place, source: series[place].source)
    }
}

// Accounting of samples.
extension InstanceTable {
    /// The index of the series' data source in the agent's `sources`.
    func source(of place: Int) -> Int { Int(series[place].source) }

    /// The sequence number of the latest sample; nil for an unknown series.
    func lastNumber(of key: SampleInstance.Key) -> UInt32? { place(of: key).map { series[$0].sequence.last } }

    /// How many samples have followed the one with this number; nil unless it is among those that the series has counted.
    func age(of number: UInt32, in key: SampleInstance.Key) -> UInt32? {
        guard let place = place(of: key) else { return nil }
        let age: UInt32 = series[place].sequence.last &- number
        return UInt64(age) < UInt64(series[place].samples) ? age : nil
    }

    /// The sampling rate for a sample of the series that declares none.
    func samplingRate(of place: Int) -> UInt32 { series[place].sampling.assumed(missed: losses(of: place).missed) }

    /// Records the sequence number of a sample. The verdict says whether its contents count.
    mutating func observe(
        _ number: UInt32, at place: Int, subAgentRun: UInt32, datagramIsLate: Bool
    ) -> SequenceVerdict {
        // The start of a run is judged by its datagram.
        let mayRepeat = series[place].run == subAgentRun && series[place].sequence.mayRepeat(number)
        let verdict = series[place].observe(number, subAgentRun: subAgentRun, datagramIsLate: datagramIsLate)
        if verdict != .inOrder {
            var new = losses(of: place)
            // Reordering alone must not cost the memory for recognizing copies.
            let fillsGap = verdict == .late && new.lost > 0
            if mayRepeat, !fillsGap { hasRepeatedNumber = true }
            new.note(verdict, isTracked: series[place].isTracked)
            setLosses(new, of: place)
        }
        return verdict
    }

    /// Records a notification of a discarded packet.
    mutating func observe(_ sample: DiscardedPacket, at place: Int, subAgentRun: UInt32, datagramIsLate: Bool) {
        let verdict = observe(
            sample.sequenceNumber, at: place, subAgentRun: subAgentRun, datagramIsLate: datagramIsLate)
        observe(drops: sample.drops, at: place, after: verdict)
    }

    /// Records a flow sample.
    /// - Returns: the index of its data source in the agent's `sources`; nil if there is no such series yet.
    @inline(__always)
    mutating func observe(
        _ sample: FastPathSample, subAgent: UInt32, _ hint: SeriesHint, subAgentRun: UInt32, datagramIsLate: Bool
    ) -> Int? {
        let key = SampleInstance.Key(subAgent: subAgent, kind: .flow, dataSource: sample.dataSource)
        guard let place = place(of: key, hint) else { return nil }
        if !series[place].continues(with: sample, subAgentRun: subAgentRun) {
            observe(sample.flowSample, at: place, subAgentRun: subAgentRun, datagramIsLate: datagramIsLate)
        }
        return source(of: place)
    }

    /// Records a flow sample.
    @inline(never)
    mutating func observe(_ sample: FlowSample, at place: Int, subAgentRun: UInt32, datagramIsLate: Bool) {
        let verdict = observe(
            sample.sequenceNumber, at: place, subAgentRun: subAgentRun, datagramIsLate: datagramIsLate)
        let increase = observe(drops: sample.drops, at: place, after: verdict)
        drops.note(sample, increase: increase, after: verdict)
        var new = losses(of: place)
        let missed = new.missed
        series[place].observe(pool: sample.samplePool, rate: sample.samplingRate, after: verdict, missed: &new.missed)
        if new.missed != missed { setLosses(new, of: place) }
    }

    /// - Returns: the increase.
    @discardableResult
    private mutating func observe(drops total: UInt32, at place: Int, after verdict: SequenceVerdict) -> UInt32 {
        let increase = series[place].observe(drops: total, after: verdict)
        guard increase > 0 else { return 0 }
        var new = losses(of: place)
        new.drops &+= UInt64(increase)
        setLosses(new, of: place)
        return increase
    }
}

extension SampleInstance.Key {
    /// Two rounds of multiplication and folding (the finaliser of splitmix64), with the seed between the words.
    fileprivate func mixed(with seed: UInt64) -> UInt64 {
        var z = (UInt64(dataSource.classNumber) << 32 | UInt64(dataSource.index)) ^ seed
        z = (z ^ (z >> 30)) &* 0xBF58_476D_1CE4_E5B9
        z ^= UInt64(subAgent) << 2 | UInt64(kind.rawValue)
        z = (z ^ (z >> 27)) &* 0x94D0_49BB_1331_11EB
        return z ^ (z >> 31)
    }
}
