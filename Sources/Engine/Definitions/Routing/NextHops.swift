// The MAC addresses of next hops, as users write them: `{"198.51.100.1":"0200000000AA"}`. Where a neighbour announces
// several routes to one prefix, the MAC address that a packet is sent to says which of them it takes.

package import Bytes
package import JSON

package struct NextHops: DefinitionValue, Hashable {
    package private(set) var macAddresses: [IPAddress: MACAddress] = [:]

    static let none = NextHops()

    private init() {}

    package init(json: JSONValue, _: inout [DefinitionWarning]) throws(DefinitionError) {
        guard let object = json.object else {
            throw .wrongType(at: "", expected: "an object such as {\"198.51.100.1\":\"0200000000AA\"}", found: json)
        }
        guard object.members.count <= DefinitionLimits.nextHops else {
            throw DefinitionError(.limitExceeded, at: "", "at most \(DefinitionLimits.nextHops) next hops are allowed")
        }
        for member in object.members {
            guard let address = IPAddress(member.name)?.unmapped else {
                throw DefinitionError(.badName, at: "", "expected addresses of next hops, found \(shown(member.name))")
            }
            guard case .string(let text) = member.value, let mac = NextHops.macAddress(text) else {
                throw DefinitionError(.badValue, at: member.name, "expected a MAC address such as 0200000000AA")
            }
            macAddresses[address] = mac
        }
    }

    /// Twelve hexadecimal digits; what stands between them does not matter.
    static func macAddress(_ text: String) -> MACAddress? {
        let digits = text.filter { !":-.".contains($0) }
        return digits.utf8.count == 12 ? UInt64(digits, radix: 16).map { MACAddress($0) } : nil
    }

    package var json: JSONValue {
        var object = JSONObject()
        for (address, mac) in macAddresses.ordered(by: { $0.key < $1.key }) {
            object.set("\(address)", .string("\(mac)"))
        }
        return .object(object)
    }
}
