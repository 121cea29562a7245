// What a row of usage says besides its figures.

internal import Bytes
package import History
package import Wire

package struct UsageDetails: Equatable, Sendable {
    package internal(set) var warnings: UsageWarnings = []
    /// The times for which a port has counted, if the query lists them.
    package private(set) var periods = Intervals()
    /// The port with the address and the ifIndex that it had at the last of its times.
    package private(set) var lastPort: PortID?
    private(set) var lastTime: Int64 = 0

    /// Beyond this number, the shortest interruptions are not listed.
    private static let periodsMax = 100

    mutating func add(_ piece: UsagePiece, listsPeriods: Bool) {
        warnings.formUnion(piece.warnings)
        if piece.times.upperBound > lastTime {
            lastTime = piece.times.upperBound
            lastPort = PortID(agent: piece.agent.address, ifIndex: piece.hour.ifIndex)
        }
        guard listsPeriods else { return }
        piece.forEachSlot { periods.insert(piece.times.clamped(to: $0.start..<$0.start + PortHour.slotLength)) }
    }

    mutating func merge(_ other: UsageDetails) {
        warnings.formUnion(other.warnings)
        periods.formUnion(other.periods)
        if other.lastTime > lastTime { (lastTime, lastPort) = (other.lastTime, other.lastPort) }
    }

    var shortened: UsageDetails {
        var details = self
        details.periods = periods.joined(to: Self.periodsMax)
        return details
    }
}

extension UsageDetails: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(warnings.rawValue)
        writer.write(periods)
        writer.write(lastPort)
        writer.write(lastTime)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        warnings = UsageWarnings(rawValue: try reader.value())
        periods = try reader.value()
        lastPort = try reader.value(PortID?.self)
        lastTime = try reader.value()
    }
}
