// Recognizes samples that arrive twice in different datagrams, as when a device sends to two collectors and one of them
// forwards to Weir.
//
// A copy repeats a sequence number, but so do restarts, sloppy agents and two devices with one address. So a repeated
// number only makes an agent remember its samples for a while. A copy has all the bytes of one of them, and was sent at
// about the same uptime. Other agents pay nothing for this.

internal import Bytes
internal import SFlow
internal import Wire

final class RecentSamples {
    /// The datagram in which a sample has counted.
    struct Origin {
        let number: UInt32, uptimeMilliseconds: UInt32
        /// Its position among the datagrams that were examined.
        let serial: UInt32
        /// A hash of its source address.
        let source: UInt16
        /// The index of its stream in the agent's `subAgents`.
        var device: UInt16 = .max
    }

    /// What a datagram has.
    struct Examination {
        var origin: Origin
        /// The bytes of the samples that have counted before, and the stream of the last one's original.
        var copies: [Range<Int>] = []
        var originalDevice: Int?
        /// The digests of the samples that are to be remembered.
        var originals: [UInt64] = []
        /// That of the first flow sample that may be an original.
        var firstFlow: UInt64?
    }

    /// By digest, in two generations.
    private var current: [UInt64: Origin] = [:], previous: [UInt64: Origin] = [:]
    /// Arrival times. Unit: nanoseconds since the Unix epoch.
    private var generationStart: Int64
    private var lastRepeat: Int64
    private var serial: UInt32 = 0
    /// That of the last datagram with a sample that repeats a number without being a copy.
    private var irregularSerial: UInt32 = 0
    private var hasFoundCopies: Bool = false
    private var delayed = DelayedFeeds()

    /// Digests are retained for this long, unless there are too many. Unit: nanoseconds.
    private static let generationLength: Int64 = 30_000_000_000
    private static let generationCountMax: Int = 16_384
    private static let fullDatagramsMax: UInt32 = 1_024
    private static let regularDatagramsMin: UInt32 = 16
    /// Without a repeated number, the samples are forgotten after this time. Unit: nanoseconds.
    private static let lifetime: Int64 = 150_000_000_000
    /// A device may buffer the samples for each collector separately. Unit: milliseconds.
    private static let uptimeTolerance: UInt32 = 10_000

    /// The first number that arrives after a start is at most this, even if some are lost while the links come up.
    static let firstNumberMax: UInt32 = 16

    init(at arrival: Int64) { (generationStart, lastRepeat) = (arrival, arrival) }

    /// Called after a datagram with a repeated number that was no copy.
    func noteRepeat(at arrival: Int64) {
        lastRepeat = max(lastRepeat, arrival)
        if isProbing { irregularSerial = serial }
    }

    /// Some agents repeat numbers all the time. A few of their flow samples suffice to notice that copies have begun.
    private var isProbing: Bool { !hasFoundCopies && serial > Self.fullDatagramsMax }

    func hasExpired(at arrival: Int64) -> Bool { arrival - lastRepeat > Self.lifetime }

    /// - Returns: the index of the originals' stream if the entire datagram is a copy from a delayed feed.
    func originalDevice(ofDelayed header: DatagramHeader, udpSource: IPAddress, arrival: Int64) -> Int? {
        let stamp = DelayedFeeds.Stamp(uptime: header.uptimeMilliseconds, arrival: arrival)
        let source = UInt16(truncatingIfNeeded: udpSource.stableHash)
        let device: Int? = delayed.originalDevice(of: stamp, subAgent: header.subAgent, source: source)
        if device != nil || delayed.isBehind(stamp) { lastRepeat = max(lastRepeat, arrival) }
        return device
    }

    /// Presumes a delayed feed if the first datagram from a source has only numbers that have been received.
    /// - Parameters:
    ///   - original: the newest datagram from another source.
    ///   - age: how many samples of its series have followed a number; nil if that was not received.
    func presumeFeed(
        of bytes: RawSpan, _ header: DatagramHeader, udpSource: IPAddress, arrival: Int64,
        after original: DelayedFeeds.Stamp, age: (SampleInstance.Key, UInt32) -> UInt32?
    ) {
        var areReceived: Bool = true
        var hasHighNumber: Bool = false
        NumberedSample.forEach(in: bytes, header, isProbing: false) { sample in
            guard let later = age(sample.key, sample.number) else {
                areReceived = false
                return
            }
            // Another device that has just started has low numbers, and may be polled as often.
            if sample.key.kind == .flow, sample.number > max(later, Self.firstNumberMax) { hasHighNumber = true }
        }
        guard areReceived, hasHighNumber else { return }
        let stamp = DelayedFeeds.Stamp(uptime: header.uptimeMilliseconds, arrival: arrival)
        let source = UInt16(truncatingIfNeeded: udpSource.stableHash)
        delayed.presume(stamp, after: original, subAgent: header.subAgent, source: source)
    }

    /// - Parameter lastNumber: the latest sequence number of a series; nil for a new one.
    func examine(
        _ bytes: RawSpan, _ header: DatagramHeader, udpSource: IPAddress, arrival: Int64,
        lastNumber: (SampleInstance.Key) -> UInt32?
    ) -> Examination {
        serial &+= 1
        let source = UInt16(truncatingIfNeeded: udpSource.stableHash)
        let origin = Origin(
            number: header.sequenceNumber, uptimeMilliseconds: header.uptimeMilliseconds, serial: serial, source: source
        )
        let stamp = DelayedFeeds.Stamp(uptime: header.uptimeMilliseconds, arrival: arrival)
        var found = Examination(origin: origin)
        var matches: [(sample: NumberedSample, original: Origin)] = []
        NumberedSample.forEach(in: bytes, header, isProbing: isProbing) { sample in
            if let original = current[sample.digest] ?? previous[sample.digest], wasJustSent(original, as: origin) {
                return matches.append((sample, original))
            }
            let step: UInt32? = lastNumber(sample.key).map { sample.number &- $0 }
            let advances: Bool = step.map { (1...windowNumbers).contains($0) } ?? false
            if step != nil, !advances { irregularSerial = serial }
            // Equal packets of an agent that does not number its samples are no copies.
            guard sample.number != 0, step != 0 else { return }
            if advances || hasFoundCopies { found.originals.append(sample.digest) }
            // Two devices may have equal counters.
            guard sample.key.kind == .flow else { return }
            delayed.compare(sample.digest, in: stamp, subAgent: header.subAgent, source: source)
            found.firstFlow = found.firstFlow ?? sample.digest
        }
        for (sample, original) in matches where isCopy(sample, in: origin, of: original) {
            found.copies.append(sample.range)
            found.originalDevice = Int(original.device)
            hasFoundCopies = true
            lastRepeat = max(lastRepeat, arrival)
        }
        return found
    }

    private func wasJustSent(_ original: Origin, as datagram: Origin) -> Bool {
        Int32(bitPattern: datagram.uptimeMilliseconds &- original.uptimeMilliseconds).magnitude <= Self.uptimeTolerance
    }

    private func isCopy(_ sample: NumberedSample, in datagram: Origin, of original: Origin) -> Bool {
        // Two devices may have equal counters at an idle port, but not at all others.
        let isRegular: Bool = hasFoundCopies || serial &- irregularSerial >= Self.regularDatagramsMin
        guard sample.key.kind != .counter || isRegular else { return false }
        let step: UInt32 = datagram.number &- original.number
        guard datagram.source == original.source, step <= windowNumbers else { return true }
        // The same datagram again is a duplicate or a restart, which its stream decides. Later ones of that stream may
        // reuse the numbers of their samples, and only the pool would then tell equal packets apart.
        return step > 0 && !sample.lacksPool && Int32(bitPattern: original.serial &- irregularSerial) > 0
    }

    /// Called once the samples have counted.
    func remember(_ examination: Examination, subAgent: UInt32, device: Int?, arrival: Int64) {
        let age: Int64 = arrival - generationStart
        if age > Self.generationLength || current.count + examination.originals.count > Self.generationCountMax {
            previous = age > 2 * Self.generationLength ? [:] : current
            current = [:]
            generationStart = arrival
        }
        var origin: Origin = examination.origin
        origin.device = device.map { UInt16(clamping: $0) } ?? .max
        let stamp = DelayedFeeds.Stamp(uptime: origin.uptimeMilliseconds, arrival: arrival)
        delayed.note(counted: stamp, digest: examination.firstFlow, subAgent: subAgent, device: origin.device)
        for digest in examination.originals.prefix(Self.generationCountMax) {
            // Two equal samples in one datagram show that the agent shares their numbers.
            if current.updateValue(origin, forKey: digest)?.serial == origin.serial { irregularSerial = origin.serial }
        }
    }

    // MARK: Snapshots

    func write(into writer: inout WireWriter) {
        for time in [generationStart, lastRepeat] { writer.write(time) }
        for number in [serial, irregularSerial] { writer.write(number) }
        writer.write(hasFoundCopies)
        for generation in [current, previous] { writer.write(generation) }
        writer.write(delayed)
    }

    init(from reader: inout WireReader, _ bounds: AgentBounds) throws(WireError) {
        generationStart = try reader.time(until: bounds.newest)
        lastRepeat = try reader.time(until: bounds.newest)
        serial = try reader.value()
        irregularSerial = try reader.value()
        hasFoundCopies = try reader.value()
        current = try reader.value()
        previous = try reader.value()
        delayed = try reader.value()
    }
}

extension RecentSamples.Origin: WireCodable {
    func encode(into writer: inout WireWriter) {
        for word in [number, uptimeMilliseconds, serial, UInt32(source), UInt32(device)] { writer.write(word) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            number: try reader.value(), uptimeMilliseconds: try reader.value(), serial: try reader.value(),
            source: try reader.integer(), device: try reader.integer())
    }
}

/// A flow sample, a counter sample or a notification, without its contents.
private struct NumberedSample {
    /// With its tag and length.
    let range: Range<Int>
    let key: SampleInstance.Key
    let number: UInt32
    let digest: UInt64
    let lacksPool: Bool

    /// Stops at the first malformed sample, which the decoder reports.
    /// - Parameter isProbing: whether only one flow sample in 64 is wanted.
    static func forEach(in bytes: RawSpan, _ header: DatagramHeader, isProbing: Bool, _ body: (NumberedSample) -> Void)
    {
        var offset: Int = header.firstSampleOffset
        for _ in 0..<header.sampleCount {
            guard let tag = try? bytes.uint32(at: offset), let length = try? bytes.uint32(at: offset + 4),
                length % 4 == 0, Int(length) <= bytes.byteCount - offset - 8
            else { return }
            let range: Range<Int> = offset..<offset + 8 + Int(length)
            offset = range.upperBound
            let number: UInt32 = (try? bytes.uint32(at: range.lowerBound + 8)) ?? 0
            guard !isProbing || number % 64 == 63 && (tag == 1 || tag == Tag.expandedFlowSample) else { continue }
            if let sample = NumberedSample(bytes.extracting(range), tag: tag, at: range, subAgent: header.subAgent) {
                body(sample)
            }
        }
    }

    /// The tags 1 and 2 are the compact forms of 3 and 4 (sFlow version 5, section 5).
    private init?(_ bytes: RawSpan, tag: UInt32, at range: Range<Int>, subAgent: UInt32) {
        guard (1...Tag.discardedPacket).contains(tag), let number = try? bytes.uint32(at: 8),
            let first = try? bytes.uint32(at: 12), let second = try? bytes.uint32(at: 16)
        else { return nil }
        let kind: SampleKind = tag == Tag.discardedPacket ? .notification : tag % 2 == 1 ? .flow : .counter
        let isCompact: Bool = tag < Tag.expandedFlowSample
        let source = DataSource(
            classNumber: isCompact ? first >> 24 : first, index: isCompact ? first & 0xFF_FFFF : second)
        self.range = range
        self.number = number
        lacksPool = kind == .flow && (try? bytes.uint32(at: isCompact ? 20 : 24)) == 0
        key = SampleInstance.Key(subAgent: subAgent, kind: kind, dataSource: source)
        digest = bytes.digest(seed: UInt64(subAgent))
    }
}

extension RawSpan {
    /// The same in every process, since snapshots have it. The length must be a multiple of 4.
    fileprivate func digest(seed: UInt64) -> UInt64 {
        var sum: UInt64 = seed &* 0xBF58_476D_1CE4_E5B9
        for offset in stride(from: 0, to: byteCount, by: 8) {
            let word: UInt64 = (try? uint64(at: Swift.min(offset, byteCount - 8))) ?? 0
            sum = (sum ^ word) &* 0x9E37_79B9_7F4A_7C15
            sum ^= sum >> 32
        }
        return sum
    }
}
