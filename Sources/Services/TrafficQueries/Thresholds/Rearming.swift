// What the next leader needs to distinguish a new crossing of a threshold from one that is in the event log.

internal import Bytes
internal import JSON

/// A time at which a threshold was armed for all flows but some.
struct Rearming: Equatable, Sendable {
    /// Unit: nanoseconds since the Unix epoch.
    let time: Int64
    /// The flow keys that were still triggered; the only key is empty without `byFlow`.
    let triggered: Set<String>

    /// A threshold with more triggered flows is not recorded, because the store is small.
    static let triggeredMax: Int = 100

    func follows(eventAt eventTime: Int64, key: String?) -> Bool { time > eventTime && !triggered.contains(key ?? "") }
}

/// The record of all thresholds during one leader term. An outdated or missing entry can only omit an event.
struct StoredRearmings: Sendable {
    let term: Int
    /// By threshold. This leader's own entries say nothing about the crossings that it has found on taking over.
    let inherited: [String: Rearming]
    private var written: [UInt8]
    private var nextWrite: ContinuousClock.Instant?

    static let key: String = "rearmings"
    /// Thresholds with `byFlow` can re-arm all the time, and etcd retains each revision until it is compacted.
    static let bytesMax: Int = 64 << 10, bytesPerSecond: Int = 256

    init(_ record: [UInt8], term: Int) {
        self.term = term
        inherited = Self.decode(record)
        written = record
    }

    /// - Parameter own: has all thresholds. An entry may date from an earlier term of this coordinator.
    func dueRecord(_ own: [String: Rearming?], at now: ContinuousClock.Instant) -> [UInt8]? {
        guard now >= nextWrite ?? now else { return nil }
        var latest: [String: Rearming] = [:]
        for (name, rearming) in own {
            latest[name] = [rearming, inherited[name]].compactMap(\.self).max { $0.time < $1.time }
        }
        let record: [UInt8] = Self.encode(latest)
        return record == written ? nil : record
    }

    mutating func noteWritten(_ record: [UInt8], at now: ContinuousClock.Instant) {
        written = record
        nextWrite = now + .seconds(record.count / Self.bytesPerSecond)
    }

    /// Omits the thresholds with the most triggered flows if there is no room for all.
    private static func encode(_ all: [String: Rearming]) -> [UInt8] {
        var object: JSONObject = JSONObject()
        var room: Int = bytesMax
        let ordered = all.ordered { ($0.value.triggered.count, $0.key) < ($1.value.triggered.count, $1.key) }
        for (name, one) in ordered {
            let entry: JSONValue = .array(([String(one.time)] + one.triggered.ordered()).map(JSONValue.string))
            room -= JSONValue.array([.string(name), entry]).bytes(indent: 0).count
            guard room >= 0 else { break }
            object.set(name, entry)
        }
        return JSONValue.object(object).bytes(indent: 0)
    }

    /// A damaged record counts as empty.
    private static func decode(_ bytes: [UInt8]) -> [String: Rearming] {
        guard case .object(let object)? = try? RelaxedJSON.parse(bytes, sizeMax: bytes.count) else { return [:] }
        var all: [String: Rearming] = [:]
        for member in object.members {
            guard case .array(let elements) = member.value else { continue }
            let texts: [String] = elements.map { if case .string(let text) = $0 { text } else { "" } }
            guard let time = texts.first.flatMap({ Int64($0) }) else { continue }
            all[member.name] = Rearming(time: time, triggered: Set(texts.dropFirst()))
        }
        return all
    }
}
