// The addresses of a frame on its own link. Most samples are of routed packets and of no interest, so this reads as
// little as possible.

internal import Bytes
internal import FlowLanguage
internal import History
internal import Vectors

struct FrameAddresses: BitwiseCopyable {
    private enum EtherType: UInt16 {
        case ipv4 = 0x0800
        case arp = 0x0806
        case ipv6 = 0x86DD
        case customerTag = 0x8100
        case serviceTag = 0x88A8
        case legacyServiceTag = 0x9100
        case vnTag = 0x8926
        case eTag = 0x893F
    }

    let sourceMAC: MACAddress, destinationMAC: MACAddress
    /// The VLAN ID of the outermost tag.
    private(set) var vlan: UInt16?
    private(set) var source: IPAddress?, destination: IPAddress?
    private(set) var ttl: UInt8?
}

extension FrameAddresses {

    static func vlan(_ number: UInt32) -> UInt16? { (1...4094).contains(number) ? UInt16(number) : nil }

    /// nil for the address with which a host sends before it has one.
    static func specified(_ address: IPAddress) -> IPAddress? { address.high | address.low == 0 ? nil : address }

    /// - Parameter withDestinations: if false, they are left out.
    static func read(_ columns: SampleColumns, withDestinations: Bool) throws -> [FrameAddresses] {
        let (macs, sources) = (try columns.macAddresses(.sourceMAC), try columns.ipAddresses(.source))
        let (vlans, ttls) = (try columns.vlans(), try columns.numbers(.ttl))
        let destinationMACs = withDestinations ? try columns.macAddresses(.destinationMAC) : nil
        let destinations = withDestinations ? try columns.ipAddresses(.destination) : nil
        return Array(count: macs.count) { row in
            FrameAddresses(
                sourceMAC: macs[row], destinationMAC: destinationMACs?[row] ?? MACAddress(0), vlan: vlan(vlans[row]),
                source: specified(sources[row]), destination: (destinations?[row]).flatMap(specified),
                ttl: UInt8(truncatingIfNeeded: ttls[row]))
        }
    }

    init(_ frame: RawSpan) throws(OutOfBounds) {
        destinationMAC = try frame.mac(at: 0)
        sourceMAC = try frame.mac(at: 6)
        var offset = 14
        while let type = EtherType(rawValue: try frame.uint16(at: offset - 2)) {
            switch type {
            case .customerTag, .serviceTag, .legacyServiceTag:
                if vlan == nil { vlan = Self.vlan(UInt32(try frame.uint16(at: offset) & 0xFFF)) }
                offset += 4
            case .vnTag: offset += 6
            case .eTag: offset += 8
            case .arp:
                source = Self.specified(try frame.ipv4(at: offset + 14))
                return
            case .ipv4:
                ttl = try frame.uint8(at: offset + 8)
                source = Self.specified(try frame.ipv4(at: offset + 12))
                destination = Self.specified(try frame.ipv4(at: offset + 16))
                return
            case .ipv6:
                ttl = try frame.uint8(at: offset + 7)
                source = Self.specified(try frame.ipv6(at: offset + 8))
                destination = Self.specified(try frame.ipv6(at: offset + 24))
                return
            }
        }
    }
}
