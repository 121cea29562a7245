// Sums the samples and the counters of an agent's ports by direction, in windows that end at polls.

internal import AgentRecords
internal import Bytes
internal import Wire

/// One direction of a port.
struct RateSlot {
    let index: Int

    /// - Parameter source: the index of the port in the agent's `sources`.
    @inline(__always)
    init(source: Int, isEgress: Bool) { index = source &* 2 &+ (isEgress ? 1 : 0) }

    init(index: Int) { self.index = index }

    var source: Int { index / 2 }
    var isEgress: Bool { index % 2 == 1 }
}

/// The samples of the open window. 16 bytes, since every sample writes them.
struct SampleTally: BitwiseCopyable {
    var samples: UInt32 = 0, frameBytes: UInt32 = 0
    /// The reported rate; 0 before the first sample.
    var rate: UInt32 = 0
    /// The index of the samples' data source in the agent's `sources`.
    var dataSource: UInt16 = 0
    /// The samples that do not name the port, or name it as both input and output.
    var undirected: UInt16 = 0
}

/// The counters of the open window: packets, and bytes.
struct CounterWindow: BitwiseCopyable {
    /// Arrival times; 0 before the first poll. Unit: nanoseconds since the Unix epoch.
    var start: Int64 = 0, lastPoll: Int64 = 0
    var counted = SIMD2<Float>.zero, opposite = SIMD2<Float>.zero
    /// The rate that the samples reported at its start.
    var rate: UInt32 = 0
    /// Whether the samples before it could not be compared.
    var followsGap: Bool = true
}

struct RateChecks: ~Copyable {
    /// By slot, up to the highest one with a sample.
    private(set) var tallies = Slab<SampleTally>()
    /// The number of `rates` and `statedRates` that affect samples.
    private var affectingCount: Int = 0
    /// When samples were last shed or lost in numbers, which spoils the open windows. Unit: nanoseconds since the Unix
    /// epoch.
    var lastDisturbance: Int64 = 0
    private(set) var windows = Slab<CounterWindow>()
    /// By slot; only for the few ports with an excess.
    private(set) var rates: [Int: PortRate] = [:]
    private(set) var statedRates: [Int: StatedRate] = [:]

    var affectsSamples: Bool { affectingCount > 0 }

    @inline(__always)
    mutating func add(to slot: RateSlot, rate: UInt32, dataSource: Int, frameLength: UInt32, isUndirected: Bool) {
        if slot.index >= tallies.count { grow(to: slot) }
        var tally = tallies[slot.index]
        let dataSource = UInt16(truncatingIfNeeded: dataSource)
        // Several bridges may sample the same packet, which the counting rules know. Their samples must not add up.
        if tally.rate != rate || tally.dataSource != dataSource {
            tally = SampleTally(rate: rate, dataSource: dataSource)
        }
        tally.samples &+= 1
        tally.frameBytes &+= frameLength
        if isUndirected, tally.undirected < .max { tally.undirected += 1 }
        tallies[slot.index] = tally
    }

    @inline(never)
    private mutating func grow(to slot: RateSlot) {
        let added: Int = slot.index + 1 - tallies.count
        tallies.append(repeating: SampleTally(), count: added)
        windows.append(repeating: CounterWindow(), count: added)
    }

    func isSampled(_ slot: RateSlot) -> Bool { (tallies[ifThere: slot.index]?.rate ?? 0) != 0 }

    func isSampled(source: Int) -> Bool {
        isSampled(RateSlot(source: source, isEgress: false)) || isSampled(RateSlot(source: source, isEgress: true))
    }

    mutating func set(_ rate: PortRate?, of slot: RateSlot) {
        if rates[slot.index]?.affectsSamples == true { affectingCount -= 1 }
        if rate?.affectsSamples == true { affectingCount += 1 }
        rates[slot.index] = rate
    }

    mutating func state(_ rate: StatedRate?, of slot: RateSlot) {
        affectingCount -= statedRates.count
        statedRates[slot.index] = rate
        affectingCount += statedRates.count
    }

    mutating func extend(_ window: CounterWindow, of slot: RateSlot) { windows[slot.index] = window }

    mutating func beginWindow(of slot: RateSlot, at arrival: Int64, followsGap: Bool) {
        let tally = tallies[slot.index]
        tallies[slot.index] = SampleTally(rate: tally.rate, dataSource: tally.dataSource)
        windows[slot.index] = CounterWindow(start: arrival, lastPoll: arrival, rate: tally.rate, followsGap: followsGap)
    }
}

// MARK: Snapshots

extension RateChecks {
    func write(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(tallies.count))
        for index in tallies.indices {
            let (tally, window) = (tallies[index], windows[index])
            writer.write(tally.rate)
            guard tally.rate != 0 else { continue }
            for number in [
                tally.samples, tally.frameBytes, UInt32(tally.dataSource), UInt32(tally.undirected), window.rate,
            ] {
                writer.write(number)
            }
            for time in [window.start, window.lastPoll] { writer.write(time) }
            for amount in [window.counted.x, window.counted.y, window.opposite.x, window.opposite.y] {
                writer.write(amount.bitPattern)
            }
            writer.write(window.followsGap)
        }
        writer.write(lastDisturbance)
        writer.write(rates)
        writer.write(statedRates)
    }

    init(from reader: inout WireReader, _ bounds: AgentBounds) throws(WireError) {
        self.init()
        let count: Int = try reader.count(minimumBytes: 1, limit: 2 * bounds.sourceCount)
        if count > 0 { grow(to: RateSlot(index: count - 1)) }
        for index in 0..<count {
            let rate: UInt32 = try reader.value()
            guard rate != 0 else { continue }
            tallies[index] = SampleTally(
                samples: try reader.value(), frameBytes: try reader.value(), rate: rate,
                dataSource: try reader.integer(),
                undirected: try reader.integer())
            var window = CounterWindow(rate: try reader.value())
            (window.start, window.lastPoll) = (
                try reader.time(until: bounds.newest), try reader.time(until: bounds.newest)
            )
            window.counted = [try Self.amount(&reader), try Self.amount(&reader)]
            window.opposite = [try Self.amount(&reader), try Self.amount(&reader)]
            window.followsGap = try reader.value()
            windows[index] = window
        }
        lastDisturbance = try reader.time(until: bounds.newest)
        for (index, rate) in try reader.value([Int: PortRate].self) {
            guard tallies.indices.contains(index) else { throw reader.fault(.badValue) }
            set(rate, of: RateSlot(index: index))
        }
        for (index, rate) in try reader.value([Int: StatedRate].self) {
            guard tallies.indices.contains(index) else { throw reader.fault(.badValue) }
            state(rate, of: RateSlot(index: index))
        }
    }

    private static func amount(_ reader: inout WireReader) throws(WireError) -> Float {
        let amount = Float(bitPattern: try reader.value())
        guard amount.isFinite, amount >= 0 else { throw reader.fault(.badValue) }
        return amount
    }
}
