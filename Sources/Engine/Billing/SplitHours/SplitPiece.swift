// One source's part of a piece of usage in a split hour. The source has selected it, because only the source knows the
// names and ifIndexes of its polls.

internal import Bytes
internal import History
internal import Wire

struct SplitPiece: Sendable {
    /// The parts of different sources are merged if these are equal.
    struct Key: Hashable {
        /// With its current address and ifIndex, and with the recorded ones.
        let port: PortID, recorded: PortID
        var times: Range<Int64>
    }

    enum Traffic {
        case polls(PortSums)
        case gap(CounterGap)
    }

    var key: Key
    /// The times of the hour in which the port had the recorded address and ifIndex, as far as the source knows.
    var read: Intervals
    var traffic: Traffic
    var isVirtual: Bool
}

extension SplitPiece {
    /// Only a source that has seen a renumbering knows its time. This applies what others know about the same port, as
    /// far as that leaves out none of its polls.
    /// - Parameter periods: the bounds of `read` in the pieces of all sources with the same ports.
    /// - Returns: nil if the port had another ifIndex during all its times.
    func limited(to periods: [Range<Int64>]) -> SplitPiece? {
        guard periods.count > 1, case .polls(let sums) = traffic, var bounds = read.bounds else { return self }
        // The sums also have the slots beside those of the query.
        guard let polled = sums.polledTimes?.clamped(to: bounds) else { return self }
        for period in periods where polled.clamped(to: period) == polled { bounds = bounds.clamped(to: period) }
        guard bounds.overlaps(key.times) else { return nil }
        var piece: SplitPiece = self
        piece.read = read.clamped(to: bounds)
        piece.key.times = key.times.clamped(to: bounds)
        return piece
    }

    init(_ piece: UsagePiece, _ traffic: Traffic) {
        let ifIndex: UInt32 = piece.hour.ifIndex
        let recorded = PortID(agent: piece.agent.address, ifIndex: ifIndex)
        self.init(
            key: Key(port: piece.port, recorded: recorded, times: piece.times), read: piece.read, traffic: traffic,
            isVirtual: piece.agent.isVirtual(ifIndex))
    }
}

// MARK: Messages

extension SplitPiece: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(key.port)
        writer.write(key.recorded)
        writer.write(interval: key.times)
        writer.write(read)
        writer.write(traffic)
        writer.write(isVirtual)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(
            key: Key(port: try reader.value(), recorded: try reader.value(), times: try reader.interval()),
            read: try reader.value(), traffic: try reader.value(), isVirtual: try reader.value())
    }
}

extension SplitPiece.Traffic: WireCodable {
    func encode(into writer: inout WireWriter) {
        switch self {
        case .polls(let sums):
            writer.write(true)
            writer.write(sums)
        case .gap(let gap):
            writer.write(false)
            writer.write(gap)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        self = try reader.value(Bool.self) ? .polls(try reader.value()) : .gap(try reader.value())
    }
}
