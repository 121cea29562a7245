// The rules by which a packet counts once in each row whose value it has at some port. A row without rules of its own
// has those of its query.

internal import Bytes
package import Wire

/// The packed components of a flow's key that can change along a path.
package struct RowKey: Hashable, Comparable, Sendable {
    package let components: [[UInt8]]

    package init(_ components: [[UInt8]]) { self.components = components }

    /// - Parameter defaults: see ``RowRules/defaults``.
    package func hasAny(of defaults: RowKey) -> Bool {
        zip(components, defaults.components).contains { $0 == $1 }
    }

    package static func < (a: RowKey, b: RowKey) -> Bool {
        a.components.lexicographicallyPrecedes(b.components) { $0.lexicographicallyPrecedes($1) }
    }
}

package struct RowRules: Sendable {
    /// The positions of the components of a ``RowKey`` in the entire key.
    package let positions: [Int]
    /// What each component is for a sample without a value; empty if such a sample has no row.
    package let defaults: RowKey
    /// The rules among the samples that have no default. What they count is missing in the rows of the default.
    package var anyValue: [CountingPeriod] = []
    package var byRow: [RowKey: [CountingPeriod]] = [:]
    /// Whether the rows without a default are left out.
    package var countsOnlyDefaults = false

    /// The limit of `byRow` for one window.
    package static let rowsMax = 256

    package init(positions: [Int], defaults: RowKey) {
        self.positions = positions
        self.defaults = defaults
    }

    package var isEmpty: Bool { anyValue.isEmpty && byRow.isEmpty }
}

extension CountingSchedule {
    /// - Parameter preferred: in order. They replace the schedule's rules at their times.
    package func overridden(by preferred: [CountingPeriod]) -> CountingSchedule {
        guard !preferred.isEmpty else { return self }
        var remaining: [CountingPeriod] = periods
        for cut in preferred.map(\.interval) {
            remaining = remaining.flatMap { period in
                [Int64.min..<cut.lowerBound, cut.upperBound..<Int64.max].filter(period.interval.overlaps).map {
                    CountingPeriod(period.interval.clamped(to: $0), period.rules)
                }
            }
        }
        var schedule: CountingSchedule = self
        schedule.periods = (remaining + preferred).ordered { $0.interval.lowerBound < $1.interval.lowerBound }
        return schedule
    }
}

extension RowKey: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(components.count))
        for component in components { writer.write(bytes: component) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        var components: [[UInt8]] = []
        for _ in 0..<(try reader.count(minimumBytes: 1)) { components.append(try reader.byteArray()) }
        self.init(components)
    }
}

extension RowRules: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(positions)
        writer.write(defaults)
        writer.write(anyValue)
        writer.write(byRow)
        writer.write(countsOnlyDefaults)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(positions: try reader.value(), defaults: try reader.value())
        anyValue = try reader.value()
        byRow = try reader.value()
        countsOnlyDefaults = try reader.value()
        guard positions.count == defaults.components.count else { throw reader.fault(.badValue) }
    }
}
