// Reads the value of an attribute from the current sample: the dispatch that every key uses, and the facts of the sample
// itself. The other `SampleFacts+…` files each read one family of attributes.

internal import Bytes
internal import Packets
internal import SFlow

extension SampleFacts {
    /// - Parameters:
    ///   - occurrence: which of several headers or records; 0 for the outermost or first.
    ///   - header: the sampled bytes; empty unless they were dissected.
    ///   - text: the buffer for texts.
    @inline(__always)
    func read(
        _ origin: KeyOrigin, occurrence: Int, _ datagram: RawSpan, _ header: RawSpan, _ text: inout FixedBytes
    ) -> Value {
        guard let occurrence = IPHeader.isOccurrence(occurrence) ? number(of: origin, in: occurrence) : occurrence else {
            return .null
        }
        return switch origin {
        case .ipv4(let attribute): readIPv4(attribute, occurrence, header, &text)
        case .transport(let attribute): readTransport(attribute, occurrence, header, &text)
        case .sample(let attribute): readSample(attribute, datagram, header, &text)
        case .link(let attribute): readLink(attribute, occurrence, header, &text)
        case .ipv6(let attribute): readIPv6(attribute, occurrence, header, &text)
        case .overlay(let attribute): readOverlay(attribute, occurrence, header, &text)
        case .fabric(let attribute): readFabric(attribute, occurrence, header, &text)
        case .routing(let attribute): readRouting(attribute, datagram, header, &text)
        case .socket(let attribute): readSocket(attribute, datagram)
        case .record(let field): read(field, occurrence: occurrence, datagram, &text)
        case .unknown: .null
        }
    }

    /// The numeric occurrence of an attribute in an ``IPHeader``; nil if that lacks it.
    @inline(never)
    func number(of origin: KeyOrigin, in header: Int) -> Int? {
        origin.layerInIPHeader.flatMap { IPHeader(rawValue: header)?.occurrence(of: $0, in: stack) }
    }

    func readSample(
        _ attribute: SampleAttribute, _ datagram: RawSpan, _ header: RawSpan, _ text: inout FixedBytes
    ) -> Value {
        switch attribute {
        case .agent: return .address(agent)
        case .dataSource:
            if let named { return text.appendText(named.dataSource) }
            return text.append(dataSource)
        case .inputIfIndex: return kind == .named ? .null : readInterface(input, &text)
        case .outputIfIndex: return kind == .named ? .null : readInterface(output, &text)
        case .direction:
            switch direction {
            case .unknown: return .null
            case .ingress: return text.appendLabel(SampleFacts.ingress)
            case .egress: return text.appendLabel(SampleFacts.egress)
            }
        case .reason:
            if kind == .notification { return text.appendText(DiscardReason.name(reason)) }
            return output.kind == .discarded ? text.appendText(DiscardReason.name(output.value)) : .null
        case .isHostDrop: return readIsHostDrop(datagram, &text)
        case .stripped: return hasHeader ? .number(stripped) : .null
        case .bytes: return .number(frameLength ?? sum(in: datagram, &text) { $0.bytes })
        case .frames: return isPacket ? .number(1 as UInt8) : .null
        case .requests: return isRequest ? .number(1 as UInt8) : .null
        case .duration: return .number(sum(in: datagram, &text) { $0.duration })
        case .samplingRate: return .number(scale)
        }
    }

    private static let ingress = Array("ingress".utf8)
    private static let egress = Array("egress".utf8)

    @inline(__always)
    private func readInterface(_ interface: Interface, _ text: inout FixedBytes) -> Value {
        switch interface.kind {
        case .single: .number(interface.value)
        case .unknown where interface.value == 0: .number(0 as UInt8)
        case .unknown: text.appendText("unknown")
        case .internal: text.appendText("internal")
        case .multiple: text.appendText("multiple")
        case .discarded: text.appendText("discard")
        }
    }

    /// Whether the sample describes a packet. Notifications always do, even without a header.
    private var isPacket: Bool {
        kind == .notification || has(FlowLayoutID.sampledHeader.index) || has(FlowLayoutID.sampledEthernet.index)
            || has(FlowLayoutID.sampledIPv4.index) || has(FlowLayoutID.sampledIPv6.index)
    }

    /// Whether the sample is a request: a transaction, or a packet that is one, such as a DNS or ARP message.
    private var isRequest: Bool {
        kind == .named || isTransaction || stack.kinds.contains(.dns) || stack.kinds.contains(.arp)
    }

    var isTransaction: Bool { Transactions.layouts.contains { has($0.layout) } }

    /// The sum of some fields in the first record that describes a transaction.
    private func sum(
        in datagram: RawSpan, _ text: inout FixedBytes, _ fields: (Transactions) -> [RecordField]
    ) -> UInt64? {
        for transaction in Transactions.layouts where has(transaction.layout) {
            var sum: UInt64?
            for field in fields(transaction) {
                let value = read(field, occurrence: 0, datagram, &text)
                if value.kind == .number { sum = (sum ?? 0) &+ value.low }
            }
            if let sum { return sum }
        }
        return nil
    }
}

/// Records with the size and the duration of a transaction.
struct Transactions {
    let layout: UInt8
    /// Fields with the sizes of request and response.
    let bytes: [RecordField]
    /// Fields with the duration. Unit: microseconds.
    let duration: [RecordField]

    static let layouts: [Transactions] = [
        Transactions(
            .httpRequest, bytes: [.at(2206, texts: 7, lead: 8, .u64), .at(2206, texts: 7, lead: 8, tail: 8, .u64)],
            duration: [.at(2206, texts: 7, lead: 8, tail: 16, .u32)]),
        Transactions(
            FlowLayoutID(Tag(0, 2201)),
            bytes: [
                .at(2201, texts: 6, lead: 8, .u64, form: .withProtocol),
                .at(2201, texts: 7, lead: 4, .u64, form: .withForwardedFor),
                .at(2201, texts: 7, lead: 4, tail: 8, .u64, form: .withForwardedFor),
            ],
            duration: [
                .at(2201, texts: 6, lead: 8, tail: 8, .u32, form: .withProtocol),
                .at(2201, texts: 7, lead: 4, tail: 16, .u32, form: .withForwardedFor),
            ]),
        Transactions(
            .memcacheOperation, bytes: [.at(2200, texts: 1, lead: 8, tail: 4, .u32)],
            duration: [.at(2200, texts: 1, lead: 8, tail: 8, .u32)]),
        Transactions(
            .appOperation, bytes: [.at(2202, texts: 4, .u64), .at(2202, texts: 4, tail: 8, .u64)],
            duration: [.at(2202, texts: 4, tail: 16, .u32)]),
        Transactions(
            FlowLayoutID(Tag(0, 2000)), bytes: [.at(2000, lead: 16, .u64), .at(2000, lead: 24, .u64)],
            duration: [.at(2000, lead: 8, .u32)]),
    ]

    private init(_ layout: FlowLayoutID?, bytes: [RecordField], duration: [RecordField]) {
        self.layout = layout?.index ?? UInt8.max
        self.bytes = bytes
        self.duration = duration
    }
}
