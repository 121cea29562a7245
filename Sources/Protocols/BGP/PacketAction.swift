// What routers do with the packets of a rule: extended communities (RFC 8955 section 7), as people write them.

internal import Bytes

/// An action by the name that it has in sFlow-RT's rules.
package enum PacketAction: String, CaseIterable, Sendable {
    case rate = "traffic-rate"
    case marking = "traffic-marking"
    case sampling = "traffic-action"
    case redirectAS = "redirect-as"
    case redirectAS4 = "redirect-as4"
    case redirectIP = "redirect-ip"
    case redirectNextHop = "redirect-nexthop"
    case redirectActionIP = "redirect-action-ip"

    /// Adds the action to a rule's attributes.
    /// - Parameter codePoint: the DSCP of a name such as `af11`.
    package func add(_ text: String, to attributes: inout RouteAttributes, codePoint: (String) -> UInt8?)
        throws(RuleError)
    {
        switch self {
        case .rate:
            guard let rate = Float(text), rate.isFinite, rate >= 0 else {
                throw RuleError("expected a rate in bytes/s, or 0 to discard")
            }
            attributes.extendedCommunities.insert(0x8006 << 48 | UInt64(rate.bitPattern))
        case .marking:
            guard let mark = UInt8(text) ?? codePoint(text), mark < 64 else {
                throw RuleError("expected a DSCP, 0 to 63 or a name such as af11")
            }
            attributes.extendedCommunities.insert(0x8009 << 48 | UInt64(mark))
        case .sampling:
            // The last bit lets the rules after this one have the packet, too.
            let actions: [String: UInt64] = ["none": 0, "continue": 1, "sample": 2, "sampleandcontinue": 3]
            guard let action = actions[text] else {
                throw RuleError("expected none, continue, sample or sampleandcontinue")
            }
            attributes.extendedCommunities.insert(0x8007 << 48 | action)
        case .redirectAS:
            let (system, number) = try PacketAction.pair(text, UInt16.self, UInt32.self, example: "65000:100")
            attributes.extendedCommunities.insert(0x8008 << 48 | UInt64(system) << 32 | UInt64(number))
        case .redirectAS4:
            let (system, number) = try PacketAction.pair(text, UInt32.self, UInt16.self, example: "4200000000:100")
            attributes.extendedCommunities.insert(0x8208 << 48 | UInt64(system) << 16 | UInt64(number))
        case .redirectIP:
            let parts = text.split(separator: ":", omittingEmptySubsequences: false)
            guard parts.count == 2, let address = IPAddress(String(parts[0])), !address.isIPv6,
                let number = UInt16(parts[1])
            else {
                throw RuleError("expected the VRF's route target, such as 198.51.100.1:100")
            }
            attributes.extendedCommunities.insert(0x8108 << 48 | address.low << 16 | UInt64(number))
        case .redirectNextHop:
            // draft-simpson-idr-flowspec-redirect: to the next hop of the update itself.
            attributes.nextHop = try PacketAction.address(text)
            attributes.extendedCommunities.insert(0x0800 << 48)
        case .redirectActionIP:
            // draft-ietf-idr-flowspec-redirect-ip
            let address = try PacketAction.address(text)
            if address.isIPv6 {
                attributes.redirectIPv6 = address
            } else {
                attributes.extendedCommunities.insert(0x010C << 48 | address.low << 16)
            }
        }
    }

    private static func address(_ text: String) throws(RuleError) -> IPAddress {
        guard let address = IPAddress(text) else { throw RuleError("expected an address") }
        return address
    }

    private static func pair<First: FixedWidthInteger, Second: FixedWidthInteger>(
        _ text: String, _: First.Type, _: Second.Type, example: String
    ) throws(RuleError) -> (First, Second) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 2, let first = First(parts[0]), let second = Second(parts[1]) else {
            throw RuleError("expected the VRF's route target, such as \(example)")
        }
        return (first, second)
    }
}
