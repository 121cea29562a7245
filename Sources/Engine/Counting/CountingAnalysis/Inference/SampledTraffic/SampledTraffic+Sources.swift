// Groups the rows by source address, because the inference follows each source along its path.

internal import PacketCounting

extension SampledTraffic {
    /// Stands in for a row while sorting, because it has a third of the size. Two fields in a word take one comparison.
    private struct SortKey {
        let sourceAndPortClass: UInt64
        let destinationAndFlow: UInt64
        let macPair: UInt64
        let row: Int

        init(_ row: Row, at index: Int) {
            sourceAndPortClass = UInt64(row.packet.source) << 32 | UInt64(row.portClass)
            destinationAndFlow = UInt64(row.packet.destination) << 32 | UInt64(row.packet.flow)
            macPair = row.packet.macPair
            self.row = index
        }

        func precedes(_ other: SortKey) -> Bool {
            (sourceAndPortClass, destinationAndFlow, macPair, row)
                < (other.sourceAndPortClass, other.destinationAndFlow, other.macPair, other.row)
        }
    }

    static func sortedBySource(_ rows: [Row]) -> [Row] {
        var keys: [SortKey] = rows.indices.map { SortKey(rows[$0], at: $0) }
        keys.sort { $0.precedes($1) }
        return keys.map { rows[$0.row] }
    }

    /// Computes ``observations`` and ``sources``. The rows must be sorted by source.
    func groupRowsBySource() -> (observations: [SourceObservation], sources: [Range<Int>]) {
        var observations: [SourceObservation] = []
        var sources: [Range<Int>] = []
        rows.forEachRun(in: rows.indices, by: \.packet.source) { rowsOfSource in
            let start: Int = observations.count
            rows.forEachRun(in: rowsOfSource, by: \.portClass) { observations.append(observation(ofRows: $0)) }
            sources.append(start..<observations.count)
        }
        return (observations, sources)
    }

    private func observation(ofRows indices: Range<Int>) -> SourceObservation {
        let first: Row = rows[indices.lowerBound]
        var observation = SourceObservation(
            portClass: first.portClass, port: portIndex(of: first), rows: indices, position: first.packet.position,
            lastPosition: first.packet.position)
        for index in indices {
            // Positions are TTLs, so the earliest is the largest.
            let position: PathPosition = rows[index].packet.position
            observation.position = max(observation.position, position)
            observation.lastPosition = min(observation.lastPosition, position)
            observation.volume += rows[index].volume
        }
        return observation
    }
}
