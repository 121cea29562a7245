// Bounds the memory of work on all ports, by taking the agents in ranges of their hash. Frames are sorted by that
// hash, so a partition reads little of the others.

internal import Bytes
package import QueryScope
package import Wire

package struct AgentPartition: Sendable {
    let hashes: ClosedRange<UInt64>

    package static let all = AgentPartition(hashes: 0...UInt64.max)
    private static let splitsMax = 12

    /// All agents in so many equal partitions.
    static func all(count: Int) -> [AgentPartition] {
        let starts = (0..<UInt64(count)).map { UInt64.max / UInt64(count) * $0 }
        return zip(starts, starts.dropFirst().map { $0 - 1 } + [.max]).map { AgentPartition(hashes: $0...$1) }
    }

    package var canSplit: Bool { hashes.upperBound - hashes.lowerBound > UInt64.max >> AgentPartition.splitsMax }

    func contains(_ agent: IPAddress) -> Bool { hashes.contains(agent.stableHash) }

    /// nil if none of its agents is in the part.
    package func limited(to part: AgentPart?) -> AgentPartition? {
        guard let part else { return self }
        return hashes.overlaps(part.hashes) ? AgentPartition(hashes: hashes.clamped(to: part.hashes)) : nil
    }

    /// Requires `canSplit`.
    package var halves: [AgentPartition] {
        let middle = hashes.lowerBound + (hashes.upperBound - hashes.lowerBound) / 2
        return [
            AgentPartition(hashes: hashes.lowerBound...middle), AgentPartition(hashes: middle + 1...hashes.upperBound),
        ]
    }

    /// - Parameter attempt: returns false if the partition has too many ports, and is then called with its halves.
    ///   It must do what it can with a partition that cannot be split.
    func forEach(_ attempt: (AgentPartition) -> Bool) {
        var pending = [self]
        while let partition = pending.popLast() {
            guard !attempt(partition), partition.canSplit else { continue }
            pending += partition.halves.reversed()
        }
    }
}

extension AgentPartition: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(hashes.lowerBound)
        writer.write(hashes.upperBound)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let first: UInt64 = try reader.value()
        let last: UInt64 = try reader.value()
        guard first <= last else { throw reader.fault(.badValue) }
        hashes = first...last
    }
}
