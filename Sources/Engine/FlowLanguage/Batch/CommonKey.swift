// Where common samples have a flow key, so that it can be read without their facts. `BatchEvaluatorTests` compares
// every key with the interpreter.

internal import Packets
internal import Bytes
internal import SFlow

struct CommonKey: BitwiseCopyable {
    /// The samples that have the key without a record.
    enum Presence: BitwiseCopyable {
        case always, tagged, ipv4, ipv6, tcp, udp, vxlan, geneve, never
        /// DNS, RoCEv2 or a tunnel.
        case furtherLayer

        /// The header from which fields are counted, as an index into a row's `headers`.
        var header: Int {
            switch self {
            case .always, .tagged, .furtherLayer, .never: 0
            case .ipv4, .ipv6: 1
            case .tcp, .udp, .vxlan, .geneve: 2
            }
        }
    }

    enum Reading: BitwiseCopyable {
        /// Bits of the packet, counted from the start of `presence.header`.
        case field(Value.Kind, bit: Int16, width: UInt8)
        case etherType, agent, input, output, bytes, frames, samplingRate
        /// The value depends only on the packet's layers, or only on the direction: the interpreter's results are
        /// cached.
        case byShape, byDirection
        case interpreted
    }

    private(set) var presence: Presence
    private(set) var reading: Reading
    /// The number of headers of the same kind that precede the key's.
    private(set) var occurrence: UInt8 = 0
    /// Records that may have the key if the packet does not.
    private(set) var records = FlowLayoutSet()

    static let byShape = CommonKey(.always, .byShape), interpreted = CommonKey(.always, .interpreted)
    private static let absent = CommonKey(.never, .interpreted)
    private static let inFurtherLayer = CommonKey(.furtherLayer, .interpreted)

    /// Whether packets that end with their first TCP or UDP header lack the key.
    var needsFurtherLayer: Bool { occurrence > 0 || [.vxlan, .geneve, .furtherLayer, .never].contains(presence) }

    private init(_ presence: Presence, _ reading: Reading) { (self.presence, self.reading) = (presence, reading) }

    private init(_ presence: Presence, _ kind: Value.Kind = .number, bit: Int16, width: UInt8) {
        self.init(presence, .field(kind, bit: bit, width: width))
    }

    init(_ op: Op, of program: Program) {
        self = CommonKey(op.origin, occurrence: op.occurrence)
        var next = op.next
        while next >= 0 {
            let op = program.ops[Int(next)]
            let alternative = CommonKey(op.origin, occurrence: op.occurrence)
            let earlierRecords = records
            if alternative.presence != .never {
                self = needsFurtherLayer && alternative.needsFurtherLayer ? .inFurtherLayer : .interpreted
            }
            records = earlierRecords
            records.formUnion(alternative.records)
            next = op.next
        }
    }

    private init(_ origin: KeyOrigin, occurrence: UInt8) {
        self = .absent
        switch origin {
        case _ where occurrence == TunnelOccurrence.inner: self = .interpreted
        case _ where occurrence == TunnelOccurrence.tunnel || IPHeader.isOccurrence(Int(occurrence)):
            self = .inFurtherLayer
        case .record(let field): records.insert(field.layout)
        case .routing(let attribute) where !attribute.isLearned: records.insert(attribute.layout.index)
        case .routing, .socket: self = .interpreted
        case .fabric(.isTrimmed): self = CommonKey(.udp, .interpreted)
        // Behind the UDP header: RFC 7348 section 5, RFC 8926 section 3.4.
        case .overlay(.vxlanVNI) where occurrence == 0: self = CommonKey(.vxlan, bit: 96, width: 24)
        case .overlay(.geneveVNI) where occurrence == 0: self = CommonKey(.geneve, bit: 96, width: 24)
        case .overlay, .fabric, .link(.mplsLabel), .link(.mplsLabels), .link(.mplsTrafficClass), .link(.mplsTTL):
            self = .inFurtherLayer
        // A common packet has no other header more than twice.
        case _ where occurrence > 1, .unknown: break
        // Like the interpreter, regardless of the occurrence.
        case .sample(let attribute): self = CommonKey.key(attribute)
        case .link(let attribute): self = CommonKey.key(attribute).at(occurrence)
        case .ipv4(let attribute): self = CommonKey.key(attribute).at(occurrence)
        case .ipv6(let attribute): self = CommonKey.key(attribute).at(occurrence)
        case .transport(let attribute): self = CommonKey.key(attribute).at(occurrence)
        }
    }

    private func at(_ occurrence: UInt8) -> CommonKey {
        var key = self
        key.occurrence = occurrence
        return key
    }

    private static func key(_ attribute: SampleAttribute) -> CommonKey {
        switch attribute {
        case .agent: CommonKey(.always, .agent)
        case .inputIfIndex: CommonKey(.always, .input)
        case .outputIfIndex: CommonKey(.always, .output)
        case .direction: CommonKey(.always, .byDirection)
        case .bytes: CommonKey(.always, .bytes)
        case .frames: CommonKey(.always, .frames)
        case .samplingRate: CommonKey(.always, .samplingRate)
        case .reason, .isHostDrop: .absent
        case .dataSource, .stripped, .requests, .duration: .interpreted
        }
    }

    /// IEEE 802.3 section 3.1.1, IEEE 802.1Q section 9.6.
    private static func key(_ attribute: LinkAttribute) -> CommonKey {
        switch attribute {
        case .stack, .ethernetOffset: .byShape
        case .macDestination: CommonKey(.always, .mac, bit: 0, width: 48)
        case .macSource: CommonKey(.always, .mac, bit: 48, width: 48)
        case .ethernetProtocol: CommonKey(.always, .etherType)
        case .priority: CommonKey(.tagged, bit: 112, width: 3)
        case .dropEligible: CommonKey(.tagged, .boolean, bit: 115, width: 1)
        case .vlan: CommonKey(.tagged, bit: 116, width: 12)
        case .floodKind, .isUnicast, .isBroadcast, .isMulticast: .interpreted
        default: .absent
        }
    }

    /// RFC 791 section 3.1.
    private static func key(_ attribute: IPv4Attribute) -> CommonKey {
        switch attribute {
        case .tos: CommonKey(.ipv4, .bits, bit: 8, width: 8)
        case .dscp: CommonKey(.ipv4, bit: 8, width: 6)
        case .ecn: CommonKey(.ipv4, .bits, bit: 14, width: 2)
        case .totalLength: CommonKey(.ipv4, bit: 16, width: 16)
        case .identification: CommonKey(.ipv4, bit: 32, width: 16)
        case .flags: CommonKey(.ipv4, .bits, bit: 48, width: 3)
        case .fragmentOffset: CommonKey(.ipv4, bit: 51, width: 13)
        case .ttl: CommonKey(.ipv4, bit: 64, width: 8)
        case .protocolNumber: CommonKey(.ipv4, bit: 72, width: 8)
        case .source: CommonKey(.ipv4, .ipv4, bit: 96, width: 32)
        case .destination: CommonKey(.ipv4, .ipv4, bit: 128, width: 32)
        case .headerOffset: CommonKey(.ipv4, .byShape)
        case .dscpName: CommonKey(.ipv4, .interpreted)
        }
    }

    /// RFC 8200 section 3.
    private static func key(_ attribute: IPv6Attribute) -> CommonKey {
        switch attribute {
        case .trafficClass: CommonKey(.ipv6, .bits, bit: 4, width: 8)
        case .dscp: CommonKey(.ipv6, bit: 4, width: 6)
        case .ecn: CommonKey(.ipv6, .bits, bit: 10, width: 2)
        case .flowLabel: CommonKey(.ipv6, bit: 12, width: 20)
        case .payloadLength: CommonKey(.ipv6, bit: 32, width: 16)
        case .nextHeader: CommonKey(.ipv6, bit: 48, width: 8)
        case .hopLimit: CommonKey(.ipv6, bit: 56, width: 8)
        case .source: CommonKey(.ipv6, .ipv6, bit: 64, width: 128)
        case .destination: CommonKey(.ipv6, .ipv6, bit: 192, width: 128)
        case .headerOffset: CommonKey(.ipv6, .byShape)
        case .dscpName: CommonKey(.ipv6, .interpreted)
        case .extensions, .fragmentOffset, .moreFragments, .sciTag: .absent
        }
    }

    /// RFC 9293 section 3.1, RFC 768.
    private static func key(_ attribute: TransportAttribute) -> CommonKey {
        switch attribute {
        case .tcpSourcePort: CommonKey(.tcp, bit: 0, width: 16)
        case .tcpDestinationPort: CommonKey(.tcp, bit: 16, width: 16)
        case .tcpSequence: CommonKey(.tcp, bit: 32, width: 32)
        case .tcpAcknowledgment: CommonKey(.tcp, bit: 64, width: 32)
        case .tcpDataOffset: CommonKey(.tcp, bit: 96, width: 4)
        case .tcpFlags: CommonKey(.tcp, .bits, bit: 103, width: 9)
        case .tcpWindow: CommonKey(.tcp, bit: 112, width: 16)
        case .udpSourcePort: CommonKey(.udp, bit: 0, width: 16)
        case .udpDestinationPort: CommonKey(.udp, bit: 16, width: 16)
        case .udpLength: CommonKey(.udp, bit: 32, width: 16)
        default: .absent
        }
    }
}

extension SampleRows {
    /// The common samples that have a key without a record, in their outer or in their encapsulated frame.
    @inline(__always)
    func rows(with key: CommonKey) -> (outer: RowSet, inner: RowSet) {
        switch key.presence {
        case .furtherLayer: return (withFurtherLayer, 0)
        case .vxlan: return (inner.all & ~geneve, 0)
        case .geneve: return (geneve, 0)
        default:
            let outside = outer.rows(with: key.presence)
            let inside = inner.rows(with: key.presence)
            return key.occurrence == 0 ? (outside, inside & ~outside) : (0, inside & outside)
        }
    }

    /// Those of some common samples that have one of the records.
    @inline(__always)
    func rows(_ among: RowSet, withRecords wanted: FlowLayoutSet) -> RowSet {
        guard !records.isDisjoint(with: wanted) else { return 0 }
        var found: RowSet = 0
        among.forEachRow { if !rows[$0].records.isDisjoint(with: wanted) { found |= RowSet(row: $0) } }
        return found
    }
}
