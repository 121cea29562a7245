// Numbers in summaries, and the JSON values of this module.

package import JSON

extension Double {
    /// At most three significant digits below 1,000, and no fraction above.
    package var brief: String {
        guard isFinite, magnitude < 1e15 else { return String(self) }
        var scale = 1.0
        while magnitude * scale < 100, scale < 1e4 { scale *= 10 }
        let value = (self * scale).rounded() / scale
        return value == value.rounded() ? String(Int(value)) : String(value)
    }

    /// For a share between 0 and 1.
    var percent: String { "\((100 * self).brief)%" }
}

extension JSONValue {
    /// An object without the members that are nil.
    package static func members(_ members: KeyValuePairs<String, JSONValue?>) -> JSONValue {
        .object(
            members.reduce(into: JSONObject()) { object, member in member.value.map { object.set(member.key, $0) } })
    }

    /// Milliseconds since the Unix epoch.
    package static func time(_ nanoseconds: Int64) -> JSONValue { .number(Double(nanoseconds / 1_000_000)) }

    /// nil for an unknown value.
    package static func known(_ value: Double?) -> JSONValue? { value.flatMap { $0.isFinite ? .number($0) : nil } }

    package static func count(_ value: Int) -> JSONValue { .number(Double(value)) }
}
