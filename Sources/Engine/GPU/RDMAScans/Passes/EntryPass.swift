// Lists the points at which the packets of each source may have entered the network.

package import Bytes
package import Wire

extension RDMAScan {
    package func entryCandidates() async throws -> [IPAddress: EntryCandidates] {
        try await run(EntryPass(filters: addresses.mapValues(EntryPass.Filter.init)))
    }
}

struct EntryPass: RDMAPass {
    struct Filter: Sendable {
        var distance = 0, sourcesMax = 0
        var listsConnections = false
    }

    let filters: [IPAddress: Filter]

    static let number: UInt8 = 31
    /// For each source and switch.
    private static let connectionsMax = 8

    func run(on window: SampleWindow, _ scope: PassScope) -> [IPAddress: EntryCandidates] {
        let filters = window.numbered(filters, default: Filter())
        var found = [EntryCandidates](repeating: EntryCandidates(), count: filters.count)
        for one in window.switches {
            var listed: Set<Int> = []
            var latestSource = [Int](repeating: -1, count: one.points.count)
            var connections: [Int: [ConnectionSpan]] = [:]
            one.forEachRun(by: \.bits) { key, run in
                let filter = filters[key.source]
                var isCandidate = false
                for index in run {
                    let point = Int(one.samples[index].point)
                    let sources = one.sourceCounts[point]
                    guard one.points[point].distance == filter.distance, sources <= filter.sourcesMax else { continue }
                    isCandidate = true
                    guard latestSource[point] != key.source else { continue }
                    latestSource[point] = key.source
                    guard listed.insert(key.source << 16 | point).inserted else { continue }
                    found[key.source].points.append((one.points[point], sources))
                }
                guard isCandidate, filter.listsConnections else { return }
                guard let span = one.span(of: run, in: window, scope.bins) else { return }
                connections[key.source, default: []].insert(span, countMax: Self.connectionsMax)
            }
            for (source, spans) in connections { found[source].connections += spans }
        }
        return window.byAddress(found) { !$0.points.isEmpty }
    }
}

extension EntryPass {
    func encode(into writer: inout WireWriter) { writer.write(filters) }
    init(from reader: inout WireReader) throws(WireError) { filters = try reader.value() }
}

extension EntryPass.Filter: WireCodable {
    /// Bridges leave the distance as it is. A port with more sources is a trunk, if another has far fewer.
    private static let hostPortSourcesMax = 16

    fileprivate init(_ summary: AddressSummary) {
        distance = summary.nearest.distance
        sourcesMax = max(Self.hostPortSourcesMax, 2 * summary.nearest.sources)
        listsConnections = summary.nearest.switches > 1
    }

    func encode(into writer: inout WireWriter) {
        writer.write(quantities: distance, sourcesMax)
        writer.write(listsConnections)
    }

    init(from reader: inout WireReader) throws(WireError) {
        (distance, sourcesMax, listsConnections) = try (reader.quantity(), reader.quantity(), reader.value())
    }
}

package struct EntryCandidates: PassResult {
    /// With the number of their sources. A switch that has moved between history sources has its points twice.
    package fileprivate(set) var points: [(point: SamplingPoint, sources: Int)] = []
    /// Some of each switch, if there are several switches.
    package fileprivate(set) var connections: [ConnectionSpan] = []

    package init() {}

    package mutating func merge(_ other: EntryCandidates) {
        points += other.points
        connections += other.connections
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(connections)
        writer.write(quantities: points.count)
        for (point, sources) in points {
            writer.write(point)
            writer.write(quantities: sources)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        connections = try reader.value()
        for _ in 0..<(try reader.count()) { try points.append((reader.value(), reader.quantity())) }
    }
}
