// The JSON values of responses and stored records.

package import AgentRecords
internal import Bytes
package import JSON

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

    package var text: String? { if case .string(let text) = self { text } else { nil } }
    package var elements: [JSONValue] { if case .array(let elements) = self { elements } else { [] } }
    /// The value, a number of milliseconds, converted to nanoseconds.
    package var nanoseconds: Int64? {
        if case .number(let number) = self, (0..<9.2e12).contains(number) { Int64(number) * 1_000_000 } else { nil }
    }
    var ifIndex: UInt32? { if case .number(let number) = self { UInt32(exactly: number) } else { nil } }

    static func byIfIndex(_ values: [UInt32: JSONValue]) -> JSONValue {
        .object(values.ordered { $0.key < $1.key }.reduce(into: JSONObject()) { $0.set("\($1.key)", $1.value) })
    }

    var membersByIfIndex: [UInt32: JSONValue] {
        var values = [UInt32: JSONValue](minimumCapacity: object?.count ?? 0)
        for member in object?.members ?? [] { if let ifIndex = UInt32(member.name) { values[ifIndex] = member.value } }
        return values
    }
}

extension NetworkLocation {
    package var json: JSONValue {
        .members([
            "node": .string(node), "agent": agent.map { .string($0.description) }, "port": port.map(JSONValue.string),
            "ifindex": ifIndex.map { .string(String($0)) }, "label": label.map(JSONValue.string),
        ])
    }
}
