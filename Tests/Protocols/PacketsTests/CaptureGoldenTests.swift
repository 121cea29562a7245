// Compares every sampled header of the shared captures with the output of sflowtool 6.11.
//
// The reference output contains the header bytes, so that this needs no sFlow decoder. Each other field that it prints is
// either compared, or listed in `notCompared` with the reason; any other field fails the test.
import Bytes
import DatagramBuilding
import Foundation
import PacketBuilding
import Packets
import Testing

private let captures = [
    "akvorado-a", "cistern-a", "ecmp", "fabric", "gopacket", "gravwell-a", "hsflowd", "logstash-a", "ndpi", "overflowd",
    "telegraf-a",
]

/// Properties of the record, not of the packet.
private let notCompared: Set<String> = [
    "flowBlock_tag",  // number of the record
    "flowSampleType",  // always HEADER
    "headerProtocol", "headerBytes", "strippedBytes",  // input of this test
]

private let areCapturesThere = captures.allSatisfy { Shared.exists(Shared.capture("\($0).sflowtool.json.gz")) }

@Suite(.enabled(if: areCapturesThere, "shared captures not found: skipped"))
struct CaptureGoldenTests {
    @Test("every field that sflowtool prints of a header", arguments: captures)
    func fields(_ name: String) throws {
        var headerCount = 0
        var fieldCount = 0
        for datagram in try Shared.decoded(name) {
            for sample in datagram["samples"] as? [[String: Any]] ?? [] {
                for record in sample["elements"] as? [[String: String]] ?? [] where record["headerBytes"] != nil {
                    headerCount += 1
                    fieldCount += try compare(record, name)
                }
            }
        }
        #expect(headerCount > 0)
        print("\(name): \(headerCount) headers, \(fieldCount) fields compared")
    }

    private func compare(_ record: [String: String], _ name: String) throws -> Int {
        let bytes = try #require(octets(record["headerBytes"] ?? ""))
        let headerProtocol = try #require(UInt32(record["headerProtocol"] ?? ""))
        let frameLength = try #require(UInt32(record["sampledPacketSize"] ?? ""))
        let stripped = try #require(UInt32(record["strippedBytes"] ?? ""))
        let packet = DissectedPacket(bytes, headerProtocol: headerProtocol, frameLength: frameLength)
        var compared = 0
        for (field, expected) in record where !notCompared.contains(field) {
            let found: String?
            if field == "IPSize" {
                // sflowtool computes this size from the frame's length, including padding, instead of the packet's own length.
                let offset = packet.read { stack, _ in stack.nth(LayerKindSet(.ipv4).union(LayerKindSet(.ipv6)))?.offset }
                found = offset.map { String(Int(frameLength) - Int(stripped) - Int($0)) }
            } else if field == "sampledPacketSize" {
                // All agents of the captures report possible lengths: none may be corrected.
                let ip = packet.read { $0.outermostIP(in: $1) }
                let length = frameBytes(
                    headerProtocol: headerProtocol, frameLength: frameLength, stripped: stripped,
                    capturedLength: bytes.count, outermostIP: ip)
                found = length.isCorrected ? nil : String(length.bytes)
            } else {
                found = try value(field, packet)
            }
            if found != expected {
                let hexadecimal = record["headerBytes"] ?? ""
                Issue.record("\(name): \(field) is \(found ?? "nil"), sflowtool says \(expected): \(hexadecimal)")
            }
            compared += 1
        }
        return compared
    }

    /// The value of a field as sflowtool prints it.
    private func value(_ field: String, _ packet: DissectedPacket) throws -> String? {
        switch field {
        case "headerLen": String(packet.bytes.count)
        case "dstMAC": packet.read { $0.macDestination(in: $1) }?.description.lowercased()
        case "srcMAC": packet.read { $0.macSource(in: $1) }?.description.lowercased()
        case "ethernet_type": text(packet.read { $0.ethernetProtocol(in: $1) })
        case "decodedVLAN": text(packet.read { $0.vlanID(in: $1) })
        case "decodedPriority": text(packet.read { $0.vlanPriority(in: $1) })
        case "decodedVLAN.1": text(packet.read { $0.vlanID(in: $1, occurrence: 1) })
        case "decodedPriority.1": text(packet.read { $0.vlanPriority(in: $1, occurrence: 1) })
        case "ip.tot_len": text(packet.read { $0.ipv4TotalLength(in: $1) })
        case "srcIP": packet.read { $0.ipv4Source(in: $1) }.map { IPAddress(v4: $0).description }
        case "dstIP": packet.read { $0.ipv4Destination(in: $1) }.map { IPAddress(v4: $0).description }
        case "IPProtocol": text(packet.read { $0.ipv4Protocol(in: $1) ?? $0.ipv6NextHeader(in: $1) })
        case "IPTOS": text(packet.read { $0.ipv4TOS(in: $1) ?? $0.ipv6TrafficClass(in: $1) })
        case "IPTTL": text(packet.read { $0.ipv4TTL(in: $1) ?? $0.ipv6HopLimit(in: $1) })
        // sflowtool prints the identification in the byte order of its machine.
        case "IPID": text(packet.read { $0.ipv4Identification(in: $1) }?.byteSwapped)
        case "IP6_label": packet.read { $0.ipv6FlowLabel(in: $1) }.map { "0x" + String($0, radix: 16) }
        case "IPV6_payloadLen": text(packet.read { $0.ipv6PayloadLength(in: $1) })
        case "srcIP6": packet.read { $0.ipv6Source(in: $1) }.map(uncompressed)
        case "dstIP6": packet.read { $0.ipv6Destination(in: $1) }.map(uncompressed)
        case "TCPSrcPort": text(packet.read { $0.tcpSourcePort(in: $1) })
        case "TCPDstPort": text(packet.read { $0.tcpDestinationPort(in: $1) })
        // sflowtool prints only the eight flags of one byte.
        case "TCPFlags": text(packet.read { $0.tcpFlags(in: $1) }.map { $0 & 0xFF })
        case "UDPSrcPort": text(packet.read { $0.udpSourcePort(in: $1) })
        case "UDPDstPort": text(packet.read { $0.udpDestinationPort(in: $1) })
        case "UDPBytes": text(packet.read { $0.udpLength(in: $1) })
        case "ICMPType": text(packet.read { $0.icmpType(in: $1) })
        case "ICMPCode": text(packet.read { $0.icmpCode(in: $1) })
        default: throw UnknownField(name: field)
        }
    }

    private func text(_ value: (some BinaryInteger)?) -> String? { value.map { String($0) } }

    private func uncompressed(_ address: IPAddress) -> String {
        [address.high, address.low].flatMap { half in
            stride(from: 48, through: 0, by: -16).map { shift -> String in
                let group = String(half >> UInt64(shift) & 0xFFFF, radix: 16)
                return String(repeating: "0", count: 4 - group.count) + group
            }
        }.joined(separator: ":")
    }

    private func octets(_ hexadecimal: String) -> Octets? {
        var bytes: Octets = []
        var digits = hexadecimal.utf8.makeIterator()
        while let high = digits.next(), let low = digits.next() {
            guard let a = nibble(high), let b = nibble(low) else { return nil }
            bytes.append(a << 4 | b)
            // Skips the dash after each byte but the last.
            _ = digits.next()
        }
        return bytes
    }

    private func nibble(_ digit: UInt8) -> UInt8? {
        switch digit {
        case UInt8(ascii: "0")...UInt8(ascii: "9"): digit - UInt8(ascii: "0")
        case UInt8(ascii: "A")...UInt8(ascii: "F"): digit - UInt8(ascii: "A") + 10
        default: nil
        }
    }
}

private struct UnknownField: Error {
    let name: String
}
