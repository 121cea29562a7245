// Measures how far back a full directory reaches, for benchmarks. It records at the real rate into a directory that is
// smaller by some factor, for a time that is shorter by the same factor, and multiplies what remains.
//
// Nearly all datagrams of such a run would be evicted before its end. A rank is therefore recorded only from the time
// at which it can still overfill its share.

package import Bytes

package final class DirectoryReach {
    package typealias Datagram = (agent: IPAddress, bytes: ArraySlice<UInt8>)

    private let store: HistoryStore
    private let recorder: Recorder
    private let datagrams: [Datagram]
    private let agents: [IPAddress]
    private let rate: Double
    private let scale: Int
    private let exemptLevels: Int
    private let interval: Range<Int64>
    private var random = UniformNumbers(seed: 1)
    private var recordedCount = 0
    /// By layer: the time up to which datagrams were left out.
    private var omittedUntil = [Int64](repeating: 0, count: Layer.count)

    private static let duration = 550 * SummaryTier.daily.period
    private static let portsPerAgent: UInt32 = 50
    /// Before the last part of the run only rollups remain, for which one poll per step suffices.
    private static let polling = (recent: 30 * second, early: 300 * second, recentShare: 1.0 / 16)
    /// No layer retains a datagram for so many bytes of the directory.
    private static let diskBytesPerDatagram = 200
    /// Slower ranks are always recorded, and so many samples are summarized, which fills each summary.
    private static let datagramsPerSecondMin = 10.0, summarizedPerSecond = 64
    private static let datagramsPerFlush = 20_000

    /// - Parameters:
    ///   - store: has an empty directory.
    ///   - datagrams: are repeated. Must not be empty.
    ///   - rate: in datagrams per second.
    package init(_ store: HistoryStore, datagrams: [Datagram], rate: Double, scale: Int) {
        self.store = store
        self.datagrams = datagrams
        self.rate = rate
        self.scale = scale
        recorder = Recorder(store)
        agents = Set(datagrams.map(\.agent)).ordered()
        // As `AgentActivity` rates agents of equal size.
        let perWindow = rate / Double(agents.count) * 0x1p34 / Double(second)
        exemptLevels = UInt16(max(1, min(perWindow, Double(UInt16.max)))).leadingZeroBitCount / 4
        let start = 20_000 * SummaryTier.daily.period
        interval = start..<start + Self.duration / Int64(scale)
    }

    /// - Parameter flush: writes the store to its directory.
    package func record(flush: () -> Void) {
        let maintenance = HistoryMaintenance(store)
        maintenance.protectedUsagePeriod /= Int64(scale)
        let retainedMax = Double((store.disk?.bytesMax ?? 0) / Self.diskBytesPerDatagram)
        var summarizer = Summarizer(store)
        summarizer.hoursPerDirectory = max(1, summarizer.hoursPerDirectory / scale)
        summarizer.samplesPerSecondMax = Self.summarizedPerSecond
        var flushedCount = 0
        store.beginOwnershipOfAllShards()
        for time in stride(from: interval.lowerBound, to: interval.upperBound, by: Int(second)) {
            recorder.clock.note(arrival: time)
            recorder.clock.note(processed: time)
            if recordedCount - flushedCount >= Self.datagramsPerFlush {
                flushedCount = recordedCount
                flush()
            }
            let remaining = Double(interval.upperBound - time)
            let rateMax = max(Self.datagramsPerSecondMin, retainedMax * Double(second) / remaining)
            recordDatagrams(inSecondFrom: time, rateMax: rateMax)
            let isRecent = remaining < Self.polling.recentShare * Double(interval.count)
            let polling = isRecent ? Self.polling.recent : Self.polling.early
            guard time.isMultiple(of: polling) else { continue }
            for agent in agents { recordPolls(of: agent, during: time - polling..<time) }
            maintenance.run()
            while summarizer.summarizeNext() {}
        }
        store.compact()
        flush()
    }

    private func recordDatagrams(inSecondFrom start: Int64, rateMax: Double) {
        for level in Layer.ranks {
            let rank = min(level + exemptLevels, Layer.ranks.upperBound - 1)
            let layer = DatagramForm.compact.layer(rank: rank)
            let ownRate = rate * 0.75 / Double(Layer.oneIn(level: level, exemptLevels: 0))
            guard ownRate <= rateMax else {
                omittedUntil[layer] = start + second
                continue
            }
            let count = Int(ownRate + random.next())
            for index in 0..<count {
                let (agent, bytes) = datagrams[recordedCount % datagrams.count]
                let microseconds = Int64((Double(index) + random.next()) / Double(count) * 1e6)
                let entry = Entry(
                    arrival: start + 1_000 * microseconds, agent: agent, exemptLevels: exemptLevels, rank: rank,
                    payloadBytes: RecordedDatagram.prefixBytes(inferredCount: 0) + bytes.count)
                recorder.append(entry, to: layer) { output in
                    RecordedDatagram.writePrefix(udpSource: agent, [], to: &output)
                    // Any bytes are valid values.
                    output.put(unsafe bytes.span.bytes)
                }
                recordedCount += 1
            }
        }
    }

    /// All ports have 10 Gbit/s and a random load, which compresses worst.
    private func recordPolls(of agent: IPAddress, during times: Range<Int64>) {
        let points = (1...Self.portsPerAgent).map { ifIndex in
            let input = Float(random.next())
            let output = Float(random.next())
            // See `PortReading.metrics`.
            let values = PortPoint.Values(
                1.25e9 * input, 1.25e9 * output, 1e6 * input, 1e6 * output, 100 * input, 100 * output,
                0, 0, 0, 0, 1, 1, 0, 0, 0, 0)
            return PortPoint(ifIndex: ifIndex, interval: times, means: values, maxima: values)
        }
        let bytes = points.reduce(0) { $0 + $1.byteCount(isRollup: false) }
        let entry = Entry(arrival: times.upperBound, agent: agent, payloadBytes: bytes)
        recorder.append(entry, to: Layer.ports.lowerBound) { output in
            for point in points { point.write(to: &output, arrival: entry.arrival, isRollup: false) }
        }
    }

    /// The time that the directory retains of each tier, multiplied by the scale. Unit: seconds.
    package var tiers: [(name: String, reach: Int)] {
        var tiers = Layer.ranks.dropFirst(exemptLevels).map { level in
            let finest = DatagramForm.compact.layers.dropFirst(level).map(timeSinceEviction).min() ?? 0
            return (name: "samples_one_in_\(Layer.oneIn(level: level, exemptLevels: exemptLevels))", reach: finest)
        }
        for (step, layer) in zip(Layer.portSteps, Layer.ports) {
            tiers.append(("ports_step_\(step / second)", reach(of: layer)))
        }
        for tier in SummaryTier.allCases { tiers.append(("summaries_\(tier)", reach(of: tier.layer))) }
        return tiers + [("usage", reach(of: Layer.usage))]
    }

    private func reach(of layer: Int) -> Int {
        store.disk?.extents(of: layer).isEmpty == false ? timeSinceEviction(of: layer) : 0
    }

    /// At most the duration of the run.
    private func timeSinceEviction(of layer: Int) -> Int {
        let evicted = store.disk?.missing(of: layer).ranges.first { $0.lowerBound == 0 }?.upperBound ?? 0
        return interval.clamped(to: max(evicted, omittedUntil[layer])..<Int64.max).count * scale / Int(second)
    }
}
