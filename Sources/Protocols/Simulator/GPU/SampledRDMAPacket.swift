// RoCEv2 packets as a switch samples them. Layouts: InfiniBand Architecture Specification volume 1, chapter 9 and annex
// A17.

internal import Bytes
internal import Capture

enum RDMAPacketKind: Sendable {
    case write, readResponse
    /// These travel against the data. A grant is the small WRITE with which NCCL offers buffer space.
    case readRequest, grant, ack, nak, cnp

    /// 512 KiB.
    static let packetsPerMessage = 128

    var isData: Bool { self == .write || self == .readResponse }

    /// Counters ignore the extension headers of a message's first and last packet, which are 0.004 % of its octets.
    var frameOctets: Int {
        switch self {
        case .write, .readResponse: 4158
        case .grant: 142
        case .readRequest, .cnp: 78
        case .ack, .nak: 66
        }
    }
}

struct SampledRDMAPacket: Sendable {
    let kind: RDMAPacketKind
    let source: RailFabric.NIC, destination: RailFabric.NIC
    let identity: UInt64
    /// The data packets that the connection has sent before.
    let number: Int
    let isMarked: Bool
    /// The switches that it has crossed before.
    let hop: UInt8
    let input: Int, output: Int
    /// The packets that it adds to the sample pool.
    let skip: Int
    /// Since the start of the tick.
    let offsetNanoseconds: Int64

    private var message: Int { number / RDMAPacketKind.packetsPerMessage }

    private var transport: (opcode: UInt32, extensionWords: [UInt32]) {
        let position = number % RDMAPacketKind.packetsPerMessage
        let last = RDMAPacketKind.packetsPerMessage - 1
        let messageBytes = UInt32(RDMAPacketKind.packetsPerMessage * 4096)
        func reth(_ length: UInt32) -> [UInt32] {
            [0x7F00, UInt32(message % 8) * length, UInt32(identity >> 44), length]
        }
        func aeth(_ syndrome: UInt32) -> [UInt32] { [syndrome << 24 | UInt32(message & 0xFF_FFFF)] }
        return switch (kind, position) {
        case (.write, 0): (0x06, reth(messageBytes))
        case (.write, last): (0x09, [messageBytes])
        case (.write, _): (0x07, [])
        case (.readResponse, 0): (0x0D, aeth(0x1F))
        case (.readResponse, last): (0x0F, aeth(0x1F))
        case (.readResponse, _): (0x0E, [])
        case (.readRequest, _): (0x0C, reth(messageBytes))
        case (.grant, _): (0x0A, reth(64))
        case (.ack, _): (0x11, aeth(0x1F))
        case (.nak, _): (0x11, aeth(0x60))
        case (.cnp, _): (0x81, [])
        }
    }

    /// Appends the record sampled_header.
    func appendHeader(from sourceMAC: MACAddress, to destinationMAC: MACAddress, into bytes: inout [UInt8]) {
        let (opcode, words) = transport
        let octets = kind.frameOctets + (kind.isData ? 4 * words.count : 0)
        let length = min(SimulatedFlow.sampledBytesMax, octets - 4)
        let record = bytes.open(FlowTag.sampledHeader)
        for word in [1, octets, 4, length] { bytes.append32(UInt32(word)) }  // Ethernet, without its FCS
        let start = bytes.count
        let udpOctets = octets - 38
        bytes.append(destinationMAC)
        bytes.append(sourceMAC)
        bytes.append16(0x0800)
        let dscp: UInt8 = kind == .cnp ? 48 : 26
        IPHeader(
            source: source.address, destination: destination.address, transport: Transport.udp, payloadBytes: udpOctets,
            hopLimit: 64 - hop, identification: UInt16(truncatingIfNeeded: number),
            trafficClass: dscp << 2 | (isMarked ? 3 : 2)
        ).append(to: &bytes)
        bytes.append16(kind == .cnp ? 0 : 0xC000 | UInt16(truncatingIfNeeded: identity))
        bytes.append16(4791)
        bytes.append16(UInt16(udpOctets))
        bytes.append16(0)
        let queuePair = 256 + UInt32(identity >> (kind.isData ? 16 : 32) & 0xFFFF)
        let sequence = Int(identity >> 40) + (kind == .grant ? message : number)
        bytes.append32(opcode << 24 | (kind == .cnp ? 0xFFFF : 0x40_FFFF))
        bytes.append32(kind == .cnp ? 1 << 30 | queuePair : queuePair)
        bytes.append32(kind == .cnp ? 0 : UInt32(sequence & 0xFF_FFFF))
        for word in words { bytes.append32(word) }
        bytes.append(contentsOf: repeatElement(0, count: start + length - bytes.count))
        bytes.pad(length)
        bytes.close(record)
    }
}
