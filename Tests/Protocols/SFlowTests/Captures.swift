// The shared captures: finding them, and reading the UDP payloads of a pcap file.

import DatagramBuilding
import Foundation

enum Captures {
    static var isPresent: Bool { Shared.exists(Shared.capture("ecmp.pcap")) }

    static let names = [
        "akvorado-a", "cistern-a", "ecmp", "fabric", "gopacket", "gravwell-a", "hsflowd", "logstash-a", "ndpi",
        "overflowd", "tcpdump-counters", "telegraf-a",
    ]

    /// The payloads of all UDP datagrams in IPv4 over Ethernet, in order, whatever their ports.
    static func datagrams(_ name: String) throws -> [[UInt8]] {
        let bytes = [UInt8](try Data(contentsOf: URL(filePath: Shared.capture(name + ".pcap"))))
        guard bytes.count >= 24 else { return [] }
        let isLittleEndian = bytes[0] == 0xD4 || bytes[0] == 0x4D
        func word(_ at: Int) -> Int {
            let four = isLittleEndian ? Array(bytes[at..<at + 4].reversed()) : Array(bytes[at..<at + 4])
            return four.reduce(0) { $0 << 8 | Int($1) }
        }
        var payloads: [[UInt8]] = []
        var at = 24
        while at + 16 <= bytes.count {
            let end = at + 16 + word(at + 8)
            if end <= bytes.count, let payload = udpPayload(bytes[(at + 16)..<end]) { payloads.append(payload) }
            at = end
        }
        return payloads
    }

    private static func udpPayload(_ frame: ArraySlice<UInt8>) -> [UInt8]? {
        let bytes = Array(frame)
        func short(_ at: Int) -> Int { Int(bytes[at]) << 8 | Int(bytes[at + 1]) }
        guard bytes.count >= 42, short(12) == 0x0800, bytes[23] == 17 else { return nil }
        let udp = 14 + Int(bytes[14] & 15) * 4
        guard udp + 8 <= bytes.count else { return nil }
        let end = udp + short(udp + 4)
        guard end >= udp + 8, end <= bytes.count else { return nil }
        return Array(bytes[(udp + 8)..<end])
    }
}
