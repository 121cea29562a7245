// The RDMA samples of one history source for an analysis. It is a cache: each datagram is decoded once, while the
// history still has it at full resolution, and whatever is missing is read again.

internal import Bytes
internal import History
internal import Packets

struct SampleWindow: Sendable {
    private(set) var switches: [SwitchSamples] = []
    private(set) var addresses = Numbering<IPAddress>()
    /// By address.
    private(set) var macs: [NearestMAC] = []
    private(set) var coverage = WindowCoverage()
    private(set) var count = 0
    private var agents = Numbering<IPAddress>()
    /// By shard: the times that need not be read again.
    private var finalTimes: [Intervals] = []
    private var clockOffset: Int64?
    private var end: Int64 = 0, bytesMax = 0
    private var unsortedCount = 0, downsamplingCount: UInt64 = 0
    /// The number of addresses, points and outputs: now, and when unused ones were last removed.
    private var tableSize = 0, tableSizeInUse = 0
    private var hasOverflowed = false

    static let bytesPerSample = MemoryLayout<SwitchSamples.Sample>.stride
    private static let bytesPerTableEntry = 100, tableSizeMin = 1 << 17, switchesMax = 1 << 16
    /// Later samples are read again, because some may still have been queued.
    private static let queueDelayMax = 5 * second
    /// An update can stop after each slice, and does so when it has read so many datagrams.
    static let sliceBins = 15 * TimeBins.perSecond
    private static let datagramsPerUpdate = 250_000

    init() {}

    private var tableSizeMax: Int { max(Self.tableSizeMin, bytesMax / 2 / Self.bytesPerTableEntry) }
    private var countMax: Int { bytesMax / Self.bytesPerSample }

    /// Values by the number of their address.
    func numbered<Value>(_ values: [IPAddress: Value], default absent: Value) -> [Value] {
        var result = [Value](repeating: absent, count: addresses.count)
        for (address, value) in values {
            if let number = addresses.find(address) { result[number] = value }
        }
        return result
    }

    /// The index in `switches`.
    func index(of agent: IPAddress) -> Int? { agents.find(agent) }

    /// The reverse of ``numbered(_:default:)``.
    func byAddress<Value>(_ values: [Value], where isIncluded: (Value) -> Bool) -> [IPAddress: Value] {
        var result: [IPAddress: Value] = [:]
        for (address, value) in zip(addresses.values, values) where isIncluded(value) { result[address] = value }
        return result
    }

    /// - Returns: whether it has all samples of the selection now.
    mutating func update(to selection: Selection, bins: TimeBins, bytesMax: Int, _ context: ScanContext) -> Bool {
        // A step of the clock moves the recorded times.
        if finalTimes.count != selection.times.count || clockOffset != context.store.clockOffset {
            self = SampleWindow()
            finalTimes = selection.times.map { _ in Intervals() }
            clockOffset = context.store.clockOffset
        }
        self.bytesMax = bytesMax
        end = bins.interval.upperBound
        let settled = Intervals(from: bins.interval.lowerBound, to: TimeBins.start(ofBinAt: end - Self.queueDelayMax))
        finalTimes = zip(finalTimes, selection.times).map { $0.intersection($1).intersection(settled) }
        retainFinalSamples(bins)
        var unread = selection
        unread.times = zip(selection.times, finalTimes).map { $0.subtracting($1) }
        defer { finish() }
        var datagrams = 0
        for first in stride(from: 0, to: bins.count, by: Self.sliceBins) {
            let slice = unread.clamped(to: bins.time(of: first)..<min(end, bins.time(of: first + Self.sliceBins)))
            guard let bounds = slice.bounds else { continue }
            let read = context.readRDMASamples(of: slice) { samples in
                for sample in samples { add(sample) }
            }
            guard !context.isCancelled() else { return false }
            datagrams += read.datagrams
            coverage.note(read.report, of: bounds)
            finalTimes = zip(finalTimes, slice.times).map { $0.union($1.intersection(settled)) }
            if datagrams > Self.datagramsPerUpdate, settled.contains(bounds.upperBound) { return false }
        }
        return true
    }

    private mutating func retainFinalSamples(_ bins: TimeBins) {
        let byTimes = Dictionary(grouping: switches.indices) {
            finalTimes[Selection.shard(of: switches[$0].agent, count: finalTimes.count)]
        }
        for (times, indices) in byTimes {
            let isFinal = bins.mask(of: times)
            for index in indices {
                switches[index].samples.removeAll { bins.bin(absolute: $0.arrivalBin).map { !isFinal[$0] } ?? true }
            }
        }
        coverage.retain(finalTimes.reduce(Intervals()) { $0.union($1) })
        if hasOverflowed { removeStraySamples() }
        if hasOverflowed || tableSize > 2 * tableSizeInUse { removeUnusedEntries() }
    }

    /// Full tables still admit the samples of known addresses and ports, so a flood does not displace running jobs.
    private mutating func add(_ sample: RDMASample) {
        guard let key = key(of: sample.packet), let index = switchIndex(of: sample.agent) else { return omit() }
        let sizeBefore = switches[index].tableSize
        let isAdded = switches[index].add(sample, key: key, mayGrow: tableSize < tableSizeMax)
        tableSize += switches[index].tableSize - sizeBefore
        guard isAdded else { return omit() }
        macs[sample.hasDestinationMAC ? key.destination : key.source].merge(NearestMAC(sample))
        unsortedCount += 1
        if unsortedCount > countMax / 8 { sortWithinBudget() }
    }

    private mutating func key(of packet: RDMAPacket) -> ConnectionKey? {
        let addressesMax = tableSize < tableSizeMax ? ConnectionKey.addressesMax : 0
        let source = addresses.number(packet.source, countMax: addressesMax)
        let destination = addresses.number(packet.destination, countMax: addressesMax)
        while macs.count < addresses.count {
            macs.append(NearestMAC())
            tableSize += 1
        }
        guard let source, let destination else { return nil }
        let queuePair = UInt16(truncatingIfNeeded: packet.queuePair &+ packet.queuePair >> 16 &* 40_503)
        return ConnectionKey(source: source, destination: destination, queuePair: queuePair)
    }

    private mutating func switchIndex(of agent: IPAddress) -> Int? {
        guard let index = agents.number(agent, countMax: Self.switchesMax) else { return nil }
        if index == switches.count { switches.append(SwitchSamples(agent: agent)) }
        return index
    }

    private mutating func omit() {
        coverage.omittedUntil = end
        hasOverflowed = true
    }

    private mutating func finish() {
        sortWithinBudget()
        for index in switches.indices { switches[index].countSources() }
    }

    private mutating func sortWithinBudget() {
        for index in switches.indices { switches[index].sort() }
        unsortedCount = 0
        count = switches.reduce(0) { $0 + $1.samples.count }
        guard count > countMax else { return }
        downsamplingCount += 1
        var downsampling = WindowDownsampling(switches, end: end, countMax: countMax, seed: downsamplingCount)
        for index in switches.indices { downsampling.apply(to: &switches[index].samples) }
        count = switches.reduce(0) { $0 + $1.samples.count }
        coverage.note(oneIn: 1 << downsampling.earlierLevel, until: downsampling.recent.interval.lowerBound)
        coverage.note(oneIn: 1 << downsampling.recentLevel, until: end)
    }

    /// By address.
    private var sampleCounts: [Int] {
        var counts = [Int](repeating: 0, count: addresses.count)
        for one in switches {
            for sample in one.samples {
                counts[sample.key.source] += 1
                counts[sample.key.destination] += 1
            }
        }
        return counts
    }

    /// Makes room for new jobs if forged addresses fill the table.
    private mutating func removeStraySamples() {
        let isStray = sampleCounts.map { $0 <= AddressCensus.straySamplesMax }
        guard 4 * isStray.count(where: \.self) > tableSize else { return }
        for index in switches.indices {
            switches[index].samples.removeAll { isStray[$0.key.source] || isStray[$0.key.destination] }
        }
    }

    private mutating func removeUnusedEntries() {
        _ = agents.retain(switches.map { !$0.samples.isEmpty })
        switches.removeAll { $0.samples.isEmpty }
        let isUsed = sampleCounts.map { $0 > 0 }
        macs = zip(macs, isUsed).compactMap { $1 ? $0 : nil }
        let numbers = addresses.retain(isUsed)
        for index in switches.indices { switches[index].renumber(addresses: numbers) }
        tableSize = switches.reduce(addresses.count) { $0 + $1.tableSize }
        tableSizeInUse = tableSize
        hasOverflowed = false
    }
}
