// Recognizes copies that arrive so late that `RecentSamples` has forgotten their originals.
//
// One flow sample per second is remembered for much longer. When it arrives again, its source may be a delayed feed. A
// restarted agent could send the same bytes, so the feed is confirmed only by a further datagram of the original run,
// whose uptime has kept pace with the clock. From then on, the uptime shows which datagrams of that source are copies.
//
// The copies that are under way when a feed begins have no remembered originals. If their sequence numbers identify the
// feed, it is presumed for just that long.

internal import Wire

struct DelayedFeeds {
    /// A datagram that has counted, or may count.
    struct Stamp {
        /// Unit: milliseconds.
        let uptime: UInt32
        /// Unit: nanoseconds since the Unix epoch.
        let arrival: Int64

        /// By how much this one was sent later. Unit: milliseconds.
        func lead(over other: Stamp) -> Int64 { Int64(Int32(bitPattern: uptime &- other.uptime)) }

        /// By how much this one was longer on its way. Unit: milliseconds.
        func delay(after other: Stamp) -> Int64 { (arrival - other.arrival) / 1_000_000 - lead(over: other) }
    }

    struct Feed {
        let subAgent: UInt32
        /// A hash of its source address.
        let source: UInt16
        /// The index of the originals' stream in the agent's `subAgents`.
        var device: UInt16
        /// The newest datagrams of the originals and of the copies.
        var original: Stamp, copy: Stamp
        var isConfirmed: Bool = false
        /// For a presumed feed, the last original before anything was remembered.
        var presumedUntil: Stamp?
    }

    /// By digest, in two generations.
    private var current: [UInt64: Stamp] = [:], previous: [UInt64: Stamp] = [:]
    private var lastRemembered = Stamp(uptime: 0, arrival: 0), lastCounted = Stamp(uptime: 0, arrival: 0)
    private var feeds: [Feed] = []

    /// Unit: milliseconds.
    static let delays: ClosedRange<Int64> = 10_000...900_000
    /// How much the delay of a path varies. Unit: milliseconds.
    private static let jitter: Int64 = 5_000
    /// A feed without a copy for this long has ended. Unit: nanoseconds.
    private static let silenceMax: Int64 = 150_000_000_000
    private static let generationCountMax: Int = 1_024, feedsMax: Int = 64

    /// - Returns: the index of the originals' stream if the datagram is a copy from a confirmed feed.
    mutating func originalDevice(of datagram: Stamp, subAgent: UInt32, source: UInt16) -> Int? {
        feeds.removeAll { datagram.arrival - $0.copy.arrival > Self.silenceMax }
        guard let index = feeds.firstIndex(where: { $0.subAgent == subAgent && $0.source == source }) else {
            return nil
        }
        let feed: Feed = feeds[index]
        let delayMin: Int64 = max(Self.jitter, feed.copy.delay(after: feed.original) / 2)
        guard feed.isConfirmed, datagram.delay(after: feed.original) >= delayMin else { return nil }
        // After a restart, the uptime is before that of the last copy. If the originals stop, it passes theirs.
        guard datagram.lead(over: feed.copy) >= -Self.jitter, datagram.lead(over: feed.original) <= 0 else {
            return nil
        }
        if let end = feed.presumedUntil, datagram.lead(over: end) > 0 { return nil }
        if datagram.lead(over: feed.copy) >= 0 { feeds[index].copy = datagram }
        // Only equal contents make two streams one device.
        return Int(feed.presumedUntil == nil ? feed.device : .max)
    }

    mutating func presume(_ copy: Stamp, after original: Stamp, subAgent: UInt32, source: UInt16) {
        add(
            Feed(
                subAgent: subAgent, source: source, device: .max, original: original, copy: copy,
                presumedUntil: original))
    }

    private mutating func add(_ feed: Feed) {
        feeds.removeAll { $0.subAgent == feed.subAgent && $0.source == feed.source }
        if feeds.count < Self.feedsMax { feeds.append(feed) }
    }

    /// Looks for the original of a flow sample that `RecentSamples` does not have.
    mutating func compare(_ digest: UInt64, in datagram: Stamp, subAgent: UInt32, source: UInt16) {
        guard let original = current[digest] ?? previous[digest] else { return }
        guard abs(datagram.lead(over: original)) <= 2 * Self.jitter else { return }
        guard datagram.delay(after: original) >= Self.delays.lowerBound else { return }
        add(Feed(subAgent: subAgent, source: source, device: .max, original: original, copy: datagram))
    }

    /// Whether the datagram was sent well before the last one that has counted, as those of a delayed feed are.
    func isBehind(_ datagram: Stamp) -> Bool { Self.delays.contains(lastCounted.lead(over: datagram)) }

    /// - Parameter digest: of one of its flow samples.
    mutating func note(counted datagram: Stamp, digest: UInt64?, subAgent: UInt32, device: UInt16) {
        lastCounted = datagram
        for (index, feed) in feeds.enumerated() where feed.subAgent == subAgent {
            guard datagram.lead(over: feed.original) > 0, abs(datagram.delay(after: feed.original)) < Self.jitter else {
                continue
            }
            (feeds[index].original, feeds[index].device, feeds[index].isConfirmed) = (datagram, device, true)
        }
        // The uptime favors the originals over the copies, and the arrival allows for a restart.
        let hasWaited: Bool = (datagram.arrival - lastRemembered.arrival) / 1_000_000 > Self.jitter
        guard let digest, hasWaited || datagram.lead(over: lastRemembered) >= 1_000 else { return }
        if current.count >= Self.generationCountMax { previous = exchange(&current, with: [:]) }
        current[digest] = datagram
        lastRemembered = datagram
    }
}

extension DelayedFeeds: WireCodable {
    func encode(into writer: inout WireWriter) {
        for generation in [current, previous] { writer.write(generation) }
        for stamp in [lastRemembered, lastCounted] { writer.write(stamp) }
        writer.write(feeds)
    }

    init(from reader: inout WireReader) throws(WireError) {
        current = try reader.value()
        previous = try reader.value()
        lastRemembered = try reader.value()
        lastCounted = try reader.value()
        feeds = try reader.value()
        guard feeds.count <= Self.feedsMax else { throw reader.fault(.badValue) }
    }
}

extension DelayedFeeds.Stamp: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(uptime)
        writer.write(arrival)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(uptime: try reader.value(), arrival: try reader.time())
    }
}

extension DelayedFeeds.Feed: WireCodable {
    func encode(into writer: inout WireWriter) {
        for word in [subAgent, UInt32(source), UInt32(device)] { writer.write(word) }
        for stamp in [original, copy] { writer.write(stamp) }
        writer.write(isConfirmed)
        writer.write(presumedUntil)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            subAgent: try reader.value(), source: try reader.integer(), device: try reader.integer(),
            original: try reader.value(), copy: try reader.value(), isConfirmed: try reader.value(),
            presumedUntil: try reader.value(DelayedFeeds.Stamp?.self))
    }
}
