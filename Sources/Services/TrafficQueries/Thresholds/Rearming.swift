// What the next leader needs to distinguish a new crossing of a threshold from one that is in the event log.

internal import Bytes
internal import JSON

/// A time at which a threshold was armed for all flows but some.
struct Rearming: Equatable, Sendable {
    /// Unit: nanoseconds since the Unix epoch.
    let time: Int64
    /// The flow keys that were still triggered; the only key is empty without `byFlow`.
    let triggered: Set<String>

    static let recordKey: String = "rearmings"
    /// A threshold with more triggered flows is not recorded, because the store is small.
    static let triggeredMax: Int = 100

    func follows(eventAt eventTime: Int64, key: String?) -> Bool { time > eventTime && !triggered.contains(key ?? "") }

    /// - Parameter all: by the names of the thresholds.
    static func encode(_ all: [String: Rearming]) -> [UInt8] {
        var object: JSONObject = JSONObject()
        for (name, one) in all {
            object.set(name, .array(([String(one.time)] + one.triggered.ordered()).map(JSONValue.string)))
        }
        return JSONValue.object(object).bytes(indent: 0)
    }

    /// A damaged record counts as empty, which can only omit an event.
    static func decode(_ bytes: [UInt8]) -> [String: Rearming] {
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
