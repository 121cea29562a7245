// For the scans that decode datagrams, and ignore everything in them but flow samples.

internal import SFlow

protocol FlowSampleVisitor: DatagramVisitor {}

extension FlowSampleVisitor {
    mutating func beginDiscardedPacket(_ sample: DiscardedPacket) -> Bool { false }
    mutating func endDiscardedPacket(in datagram: RawSpan) {}
    mutating func beginCounterSample(_ sample: CounterSample) -> Bool { false }
    mutating func counterRecord(_ layout: CounterLayoutID, _ body: RawSpan) {}
    mutating func endCounterSample() {}
    mutating func namedMetrics(_ body: RawSpan) {}
    mutating func namedFlow(_ body: RawSpan) {}
    mutating func unknownSample(_ tag: Tag) {}
    mutating func unknownRecord(_ kind: RecordKind, _ tag: Tag) {}
    mutating func fault(_ error: DecodeError) {}
}
