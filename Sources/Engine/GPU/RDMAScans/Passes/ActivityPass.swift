// Finds when each server had open connections, and which workloads exchange data with themselves.

package import Bytes
internal import History
package import Wire

extension RDMAScan {
    /// - Parameters:
    ///   - servers: numbered from 0 without gaps. Connections to other addresses do not count.
    ///   - owners: the workloads.
    package func activity(servers: [IPAddress: Int], owners: [IPAddress: Assignment]) async throws -> RDMAActivity {
        let multihomed = addresses.compactMapValues { $0.nearest.switches > 1 ? true : nil }
        var activity = try await run(ActivityPass(servers: servers, owners: owners, isMultihomed: multihomed))
        activity.joinMovedConnections(servers: servers)
        return activity
    }
}

struct ActivityPass: RDMAPass {
    let servers: [IPAddress: Int]
    let owners: [IPAddress: Assignment]
    /// The connections of such a source can fail over to other switches.
    let isMultihomed: [IPAddress: Bool]

    static let number: UInt8 = 33
    /// For each source.
    private static let movedSpansMax = 4

    func run(on window: SampleWindow, _ scope: PassScope) -> RDMAActivity {
        var activities = [ServerActivity](repeating: ServerActivity(), count: servers.count)
        let servers = window.numbered(servers, default: -1)
        var moved = [[ConnectionSpan]](repeating: [], count: servers.count)
        let isMultihomed = window.numbered(isMultihomed, default: false)
        let sharedShards = Set(scope.selection.sharedShards)
        for one in window.switches {
            let hasMoved = sharedShards.contains(scope.selection.shard(of: one.agent))
            one.forEachRun(by: \.bits) { key, run in
                let (source, destination) = (servers[key.source], servers[key.destination])
                guard source >= 0, destination >= 0 else { return }
                guard let span = one.span(of: run, in: window, scope.bins) else { return }
                activities[source].add(span)
                activities[destination].add(span)
                if hasMoved || isMultihomed[key.source] { moved[key.source].insert(span, countMax: Self.movedSpansMax) }
            }
        }
        var result = RDMAActivity()
        for (server, activity) in activities.enumerated() where !activity.connected.isEmpty {
            result.servers[server] = activity
        }
        result.moved = window.byAddress(moved) { !$0.isEmpty }
        result.workloads = owners.isEmpty ? [] : communicatingWorkloads(in: window, scope.bins)
        return result
    }

    private func communicatingWorkloads(in window: SampleWindow, _ bins: TimeBins) -> Set<Int> {
        let flows = AssignedFlows(owners, in: window, bins)
        var found: Set<Int> = []
        var latest = Assignment.unassigned
        for one in window.switches {
            flows.forEach(at: one) { flow in
                guard flow.source >= 0, flow.source != latest, flow.source == flow.destination else { return }
                guard one.samples[flow.samples].contains(where: \.isData) else { return }
                found.insert(flow.source)
                latest = flow.source
            }
        }
        return found
    }
}

extension ActivityPass {
    func encode(into writer: inout WireWriter) {
        writer.write(servers)
        writer.write(owners)
        writer.write(isMultihomed)
    }

    init(from reader: inout WireReader) throws(WireError) {
        (servers, owners, isMultihomed) = try (reader.value(), reader.value(), reader.value())
        guard servers.values.max() ?? -1 < servers.count else { throw reader.fault(.badValue) }
    }
}

package struct ServerActivity: PassResult {
    /// The seconds from the first to the last sample of each connection.
    package fileprivate(set) var connected = SecondSet()
    /// The last sample of each connection that had enough samples for its end to show.
    package private(set) var ends = SecondSet()

    /// At one switch.
    private static let conclusiveSamples = 6

    package init() {}

    fileprivate mutating func add(_ span: ConnectionSpan) {
        connected.insert(bins: span.bins)
        if span.samples >= Self.conclusiveSamples { ends.insert(bins: span.bins.upperBound...span.bins.upperBound) }
    }

    package mutating func merge(_ other: ServerActivity) {
        connected.merge(other.connected)
        ends.merge(other.ends)
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(connected)
        writer.write(ends)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (connected, ends) = try (reader.value(), reader.value())
    }
}

package struct RDMAActivity: PassResult {
    package fileprivate(set) var servers: [Int: ServerActivity] = [:]
    package fileprivate(set) var workloads: Set<Int> = []
    /// By source: some of the connections that may have moved.
    fileprivate var moved: [IPAddress: [ConnectionSpan]] = [:]

    package init() {}

    /// A connection would otherwise seem to end when it moves to another switch, or its switch to another history
    /// source.
    fileprivate mutating func joinMovedConnections(servers numbers: [IPAddress: Int]) {
        for (source, spans) in moved {
            var joined: [ConnectionSpan] = []
            for span in spans { joined.insert(span, countMax: spans.count) }
            for span in joined {
                for case let server? in [numbers[source], numbers[span.destination]] {
                    servers[server]?.connected.insert(bins: span.bins)
                }
            }
        }
        moved = [:]
    }

    package mutating func merge(_ other: RDMAActivity) {
        servers.merge(other.servers)
        workloads.formUnion(other.workloads)
        moved.merge(other.moved, uniquingKeysWith: +)
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(servers)
        writer.write(workloads.sorted())
        writer.write(moved)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (servers, workloads, moved) = try (reader.value(), Set(reader.value([Int].self)), reader.value())
    }
}
