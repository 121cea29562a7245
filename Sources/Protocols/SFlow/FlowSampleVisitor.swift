// For the scans that decode datagrams, and ignore everything in them but flow samples.

public protocol FlowSampleVisitor: DatagramVisitor {}

extension FlowSampleVisitor {
    @inlinable public mutating func beginDiscardedPacket(_ sample: DiscardedPacket) -> Bool { false }
    @inlinable public mutating func endDiscardedPacket(in datagram: RawSpan) {}
    @inlinable public mutating func beginCounterSample(_ sample: CounterSample) -> Bool { false }
    @inlinable public mutating func counterRecord(_ layout: CounterLayoutID, _ body: RawSpan) {}
    @inlinable public mutating func endCounterSample() {}
    @inlinable public mutating func namedMetrics(_ body: RawSpan) {}
    @inlinable public mutating func namedFlow(_ body: RawSpan) {}
    @inlinable public mutating func unknownSample(_ tag: Tag) {}
    @inlinable public mutating func unknownRecord(_ kind: RecordKind, _ tag: Tag) {}
    @inlinable public mutating func fault(_ error: DecodeError) {}
}
