// The facts of one subject and attribute. They stay encoded until a query needs them, at about 15 bytes each.
//
//     series   runs, in any order, so that two series merge by concatenation
//     run      time in milliseconds, number of facts, and for each its item and its optional value

internal import Bytes
internal import Labels
internal import Wire

struct Fact: Hashable, Sendable {
    /// Unit: nanoseconds since the Unix epoch.
    let since: Int64
    /// nil marks the end of the item.
    let value: String?

    init(since: Int64, value: String?) {
        self.since = max(0, since) / millisecond * millisecond
        self.value = value
    }
}

struct Series: Sendable {
    /// The facts of each item, oldest first. No list is empty.
    var items: [String: [Fact]] = [:]

    /// Later times would overflow in sums. Unit: milliseconds.
    static let timeMax: Int64 = (1 << 62) / millisecond

    subscript(item: String) -> [Fact] { items[item] ?? [] }

    var ports: [UInt32: [Fact]] {
        items.reduce(into: [:]) { ports, item in
            if let ifIndex = UInt32(item.key), ifIndex > 0 { ports[ifIndex] = item.value }
        }
    }

    var start: Int64? { items.values.map { $0[0].since }.min() }

    var bytes: [UInt8] {
        var runs: [Int64: [(item: String, value: String?)]] = [:]
        // Devices of one model then have equal runs, which compress well.
        for (item, facts) in items.ordered(by: { $0.key < $1.key }) {
            for fact in facts { runs[fact.since, default: []].append((item, fact.value)) }
        }
        var writer = WireWriter()
        for (time, facts) in runs.ordered(by: { $0.key < $1.key }) {
            writer.write(time / millisecond)
            writer.write(unsigned: UInt64(facts.count))
            for (item, value) in facts {
                item.encode(into: &writer)
                (value != nil).encode(into: &writer)
                value?.encode(into: &writer)
            }
        }
        return writer.bytes
    }
}

extension Series {
    /// - Parameter isWanted: selects the items that are needed.
    init(_ bytes: [UInt8], where isWanted: (String) -> Bool = { _ in true }) {
        var items: [String: [Fact]] = [:]
        Self.forEachFact(in: bytes) { item, fact in
            if isWanted(item) { items[item, default: []].append(fact) }
        }
        self.init(items: items.mapValues { $0.count == 1 ? $0 : $0.normalized })
    }

    /// Decodes only some ports, and the items that are not ports.
    init(_ bytes: [UInt8], ports: Set<UInt32>) {
        self.init(bytes) { item in UInt32(item).map { ports.contains($0) } ?? true }
    }

    /// The ports at which a series may differ from some values, including those that only one of the two has.
    /// Finding them takes a fraction of the time for decoding it.
    static func ports(in bytes: [UInt8], differingFrom values: [UInt32: String], at now: Int64) -> Set<UInt32> {
        var latest = values.mapValues { _ in (equal: Int64.min, other: Int64.min) }
        var differing: Set<UInt32> = []
        forEachFact(in: bytes) { item, fact in
            guard let ifIndex = UInt32(item) else { return }
            guard let index = latest.index(forKey: ifIndex) else {
                differing.insert(ifIndex)
                return
            }
            if fact.value == values[ifIndex], fact.since <= now {
                latest.values[index].equal = max(latest.values[index].equal, fact.since)
            } else {
                latest.values[index].other = max(latest.values[index].other, fact.since)
            }
        }
        for (ifIndex, times) in latest where times.equal <= times.other { differing.insert(ifIndex) }
        return differing
    }

    /// Files and messages have been checked already, so a malformed rest is only ignored.
    private static func forEachFact(in bytes: [UInt8], _ body: (String, Fact) -> Void) {
        var reader = WireReader(bytes)
        try? read(&reader, body)
    }

    private static func read(_ reader: inout WireReader, _ body: (String, Fact) -> Void) throws {
        while reader.remainingCount > 0 {
            let time = min(max(0, try reader.signed()), Self.timeMax) * millisecond
            for _ in 0..<(try reader.count(minimumBytes: 2)) {
                let item = try reader.text()
                let value = try Bool(from: &reader) ? reader.text() : nil
                body(item, Fact(since: time, value: value))
            }
        }
    }
}

extension [Fact] {
    /// Facts up to this much ahead of the clock count as current, since those of one instant get consecutive times.
    private static let clockTolerance = 10 * minute

    /// The result does not depend on the order in which series were merged.
    fileprivate var normalized: [Fact] {
        func rank(_ fact: Fact) -> (Int64, Int, String) { (fact.since, fact.value == nil ? 0 : 1, fact.value ?? "") }
        return ordered { rank($0) < rank($1) }.reduce(into: []) { distinct, fact in
            if distinct.last != fact { distinct.append(fact) }
        }
    }

    /// The latest fact, apart from those that a wrong clock has dated in the future.
    func current(at now: Int64) -> Fact? { last { $0.since <= now + Self.clockTolerance } ?? first }

    /// The time for the next fact.
    func time(following now: Int64) -> Int64 {
        Swift.max(now, (last { $0.since <= now + Self.clockTolerance }?.since ?? 0) + millisecond)
    }

    /// When the item has ended, unless it has returned.
    var end: Int64? { last.flatMap { $0.value == nil ? $0.since : nil } }

    /// The values as they were recorded.
    var recorded: Dated<String?> {
        dropFirst().reduce(into: Dated(first?.value)) { $0.set($1.value, from: $1.since) }
    }

    /// The values that queries use; empty without facts. A port's first counters precede its discovery, so the value
    /// with which it returns applies from its earlier end.
    var timeline: Dated<String> {
        var timeline = Dated("")
        var unknownSince: Int64? = 0
        for fact in self {
            let start = unknownSince ?? fact.since
            if let value = fact.value { timeline.set(value, from: start) }
            unknownSince = fact.value == nil ? start : nil
        }
        return timeline
    }

    /// The same for an inferred attribute, whose first values are corrected as evidence arrives.
    var settledTimeline: Dated<String> { timeline.clamped(to: (first?.since ?? 0) + inferenceTime..<Int64.max) }
}

/// The time in which the first inference about a device, a port or the hosts settles.
let inferenceTime = 3 * minute
