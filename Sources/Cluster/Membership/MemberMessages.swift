// Messages between members (workers, ingest nodes) and the leading coordinator, on the stream that each member keeps open.

package import Wire

package enum MemberRole: UInt8, Sendable, WireCodable, CaseIterable {
    case worker = 1
    case ingest = 2

    package var name: String { self == .worker ? "worker" : "ingest" }
}

/// A member's first message.
package struct Join: Hashable, Sendable {
    package var role: MemberRole
    package var name: String
    package var incarnation: UInt64
    /// The member's cluster port, 0 if it has none. The host is the address from which it connects.
    package var port: Int
    /// The newest epoch that the member knows; 0 for none.
    package var epoch: UInt64
    /// Version of the program, for users.
    package var version: String
    /// Whether the member is an ingest node with the simulated network.
    package var isDemo = false
    package var location = Location()
    /// The newest map that the member has followed, which says what it holds. The store may have an older one.
    package var map: ShardMap?

    package init(role: MemberRole, name: String, incarnation: UInt64, port: Int, epoch: UInt64, version: String) {
        self.role = role
        self.name = name
        self.incarnation = incarnation
        self.port = port
        self.epoch = epoch
        self.version = version
    }
}

/// The load of a member.
package struct MemberLoad: Hashable, Sendable {
    /// Totals since the start.
    package var datagrams: UInt64 = 0, bytes: UInt64 = 0, samples: UInt64 = 0, dropped: UInt64 = 0
    /// Copies of datagrams that an ingest node did not send to a slow worker, because others represent them; not included in
    /// `dropped`.
    package var thinned: UInt64 = 0
    /// The part of `dropped` that the kernel dropped before it could be received.
    package var droppedByKernel: UInt64 = 0
    /// Malformed messages from peers.
    package var refusedMessages: UInt64 = 0
    /// Queries that a worker refused because they used an older map.
    package var olderQuestions: UInt64 = 0
    /// Reports of events and flow records that a worker dropped because no leader took them in time.
    package var lostReports: UInt64 = 0
    package var agents = 0
    /// Datagrams that wait to be sent or processed.
    package var queued = 0
    /// Datagrams and samples per second over the last heartbeat interval.
    package var datagramsPerSecond = 0.0, samplesPerSecond = 0.0

    package init() {}

    /// Computes rates from the growth since `last`, which is replaced by the current load after a second.
    /// - Parameter now: time of a monotonic clock. Unit: nanoseconds.
    package mutating func setRates(since last: inout (load: MemberLoad, at: Int64), now: Int64) {
        let seconds = Double(now - last.at) * 1e-9
        guard seconds >= 0.9 else {
            (datagramsPerSecond, samplesPerSecond) = (last.load.datagramsPerSecond, last.load.samplesPerSecond)
            return
        }
        datagramsPerSecond = Double(datagrams &- last.load.datagrams) / seconds
        samplesPerSecond = Double(samples &- last.load.samples) / seconds
        last = (self, now)
    }
}

/// The time of an ingest node's datagrams.
package struct SourceTime: Hashable, Sendable {
    /// Whether the datagrams come from a capture that is replayed fast.
    package var isCapture: Bool
    /// The owners have processed everything that arrived before this time. Unit: nanoseconds since the Unix epoch.
    package var watermark: Int64

    package init(isCapture: Bool, watermark: Int64) {
        self.isCapture = isCapture
        self.watermark = watermark
    }
}

/// Sent every second, and immediately when something has changed that others wait for.
package struct Heartbeat: Hashable, Sendable {
    /// Number of the heartbeat on this stream, which the leader confirms.
    package var number: UInt64 = 0
    package var epoch: UInt64 = 0
    package var definitionsVersion: UInt64 = 0
    package var load = MemberLoad()
    /// Age of the oldest waiting datagram: at an ingest node until workers have processed it, at a worker since its arrival.
    /// Unit: milliseconds.
    package var lagMilliseconds = 0
    /// Set by ingest nodes.
    package var sourceTime: SourceTime?
    /// Set by ingest nodes: workers have processed everything sent under maps older than this epoch.
    package var settledEpoch: UInt64 = 0
    /// Set by ingest nodes: copies of shards that did not receive all datagrams.
    package var short = ShortReport()
    /// Set by ingest nodes that receive live sFlow: the links to all workers of their map, by incarnation.
    package var workerLinks: [UInt64: LinkState] = [:]
    /// Set by workers: the links from the ingest nodes that they expect, by incarnation.
    package var ingestLinks: [UInt64: IngestLink] = [:]
    /// Set by workers: shards that were moving here by the map of `epoch` and have arrived.
    package var filled = ShardSet()
    /// Set by workers now and then: recent load of the shards that they answer for. Unit: samples per second.
    package var shardLoads: [UInt64: UInt64] = [:]
    /// Whether the member is about to stop: a worker wants to hand over its shards; an ingest node has sent everything.
    package var isDraining = false
    /// The latest error; nil when there is none.
    package var error: String?
    /// About certificates that expire soon.
    package var warnings: [String] = []

    /// Limit for `lagMilliseconds`: a century. Unit: milliseconds.
    private static let lagMaximum = 100 * 365 * 86_400_000

    package init() {}

    /// Whether it differs from an earlier one only in statistics, for which nothing waits.
    package func repeats(_ earlier: Heartbeat) -> Bool {
        var state = self
        (state.number, state.load) = (earlier.number, earlier.load)
        (state.lagMilliseconds, state.shardLoads) = (earlier.lagMilliseconds, earlier.shardLoads)
        return state == earlier
    }
}

extension Duration {
    /// The duration in whole milliseconds.
    package var milliseconds: Int { Int(clamping: components.seconds) * 1_000 + Int(components.attoseconds / 1_000_000_000_000_000) }
}

/// The ingest nodes that have a datagram stream open to a worker: their names by incarnation.
package typealias ConnectedIngestNodes = [UInt64: String]

package enum MemberReport: Sendable {
    case join(Join)
    case heartbeat(Heartbeat)
    /// Encoded events and flow records, numbered since the worker joined.
    case outbox(number: UInt64, EncodedMessage)
    case admission(Admission)
    case forwarding([ForwardingStatistics])
    case ingestNodes(ConnectedIngestNodes)
    case listener(SFlowListener)
}

/// The settings that all nodes of a cluster must share; sent first to every member that was admitted.
package struct ClusterTerms: Hashable, Sendable {
    package var shardCount: Int
    package var replicas: Int
    /// Unit: nanoseconds.
    package var expiryMinimum: Int64, expiryMaximum: Int64
    /// Alternative names of metrics, which thresholds may use.
    package var aliases: [String: String] = [:]

    package init(shardCount: Int, replicas: Int, expiryMinimum: Int64, expiryMaximum: Int64) {
        self.shardCount = shardCount
        self.replicas = replicas
        self.expiryMinimum = expiryMinimum
        self.expiryMaximum = expiryMaximum
    }
}

// MARK: On the wire

extension Join: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(role)
        writer.write(name)
        writer.write(incarnation)
        writer.write(port)
        writer.write(epoch)
        writer.write(version)
        writer.write(isDemo)
        writer.write(location)
        writer.write(map)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            role: try reader.value(), name: try reader.value(), incarnation: try reader.value(), port: try reader.value(),
            epoch: try reader.value(), version: try reader.value())
        isDemo = try reader.value()
        location = try reader.value()
        map = try reader.value()
        guard !name.isEmpty, name.utf8.count <= ClusterLimits.nameBytesMax, (0...65_535).contains(port),
            version.utf8.count <= ClusterLimits.nameBytesMax, epoch < UInt64(Int64.max) / 2
        else { throw reader.fault(.badValue) }
    }
}

extension MemberLoad: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(datagrams)
        writer.write(bytes)
        writer.write(samples)
        writer.write(dropped)
        writer.write(thinned)
        writer.write(droppedByKernel)
        writer.write(refusedMessages)
        writer.write(olderQuestions)
        writer.write(lostReports)
        writer.write(agents)
        writer.write(queued)
        writer.write(datagramsPerSecond)
        writer.write(samplesPerSecond)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        datagrams = try reader.value()
        bytes = try reader.value()
        samples = try reader.value()
        dropped = try reader.value()
        thinned = try reader.value()
        droppedByKernel = try reader.value()
        refusedMessages = try reader.value()
        olderQuestions = try reader.value()
        lostReports = try reader.value()
        agents = try reader.value()
        queued = try reader.value()
        datagramsPerSecond = try reader.value()
        samplesPerSecond = try reader.value()
        guard datagramsPerSecond.isFinite, samplesPerSecond.isFinite else { throw reader.fault(.badValue) }
    }
}

extension SourceTime: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(isCapture)
        writer.write(watermark)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(isCapture: try reader.value(), watermark: try reader.value())
        // Half the range, so that the difference of two times cannot overflow.
        guard (0...Int64.max / 2).contains(watermark) else { throw reader.fault(.badValue) }
    }
}

extension Heartbeat: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(number)
        writer.write(epoch)
        writer.write(definitionsVersion)
        writer.write(load)
        writer.write(lagMilliseconds)
        writer.write(sourceTime)
        writer.write(settledEpoch)
        writer.write(short)
        writer.write(workerLinks)
        writer.write(ingestLinks)
        writer.write(filled)
        writer.write(shardLoads)
        writer.write(isDraining)
        writer.write(error)
        writer.write(warnings)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        number = try reader.value()
        epoch = try reader.value()
        definitionsVersion = try reader.value()
        load = try reader.value()
        lagMilliseconds = try reader.value()
        sourceTime = try reader.value()
        settledEpoch = try reader.value()
        short = try reader.value()
        workerLinks = try reader.value()
        ingestLinks = try reader.value()
        filled = try reader.value()
        shardLoads = try reader.value()
        isDraining = try reader.value()
        error = try reader.value()
        warnings = try reader.value()
        guard (0...Heartbeat.lagMaximum).contains(lagMilliseconds) else { throw reader.fault(.badValue) }
        guard max(workerLinks.count, ingestLinks.count) <= ClusterLimits.membersMax else { throw reader.fault(.badValue) }
    }
}

extension MemberReport: WireCodable {
    package func encode(into writer: inout WireWriter) {
        switch self {
        case .join(let join):
            writer.write(byte: 1)
            writer.write(join)
        case .heartbeat(let heartbeat):
            writer.write(byte: 2)
            writer.write(heartbeat)
        case .outbox(let number, let message):
            writer.write(byte: 3)
            writer.write(number)
            writer.write(message)
        case .admission(let admission):
            writer.write(byte: 4)
            writer.write(admission)
        case .forwarding(let statistics):
            writer.write(byte: 10)
            writer.write(statistics)
        case .ingestNodes(let nodes):
            writer.write(byte: 11)
            writer.write(nodes)
        case .listener(let listener):
            writer.write(byte: 16)
            writer.write(listener)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 1: self = .join(try reader.value())
        case 2: self = .heartbeat(try reader.value())
        case 3: self = .outbox(number: try reader.value(), try reader.value())
        case 4: self = .admission(try reader.value())
        case 10: self = .forwarding(try reader.value())
        case 11: self = .ingestNodes(try reader.value())
        case 16: self = .listener(try reader.value())
        default: throw reader.fault(.badValue)
        }
    }
}

extension ClusterTerms: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(shardCount)
        writer.write(replicas)
        writer.write(expiryMinimum)
        writer.write(expiryMaximum)
        writer.write(aliases)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            shardCount: try reader.value(), replicas: try reader.value(), expiryMinimum: try reader.value(),
            expiryMaximum: try reader.value())
        aliases = try reader.value()
        guard (1...ClusterLimits.shardsMax).contains(shardCount), (1...2).contains(replicas),
            expiryMinimum > 0, expiryMinimum <= expiryMaximum
        else { throw reader.fault(.badValue) }
    }
}
