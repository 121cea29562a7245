// The leader's accounting of the workers' reports: which of them count, and when a worker has taken some with it.

internal import EventLogs
internal import Logging
internal import Membership
internal import ShardEngine
internal import Wire

struct WorkerReports {
    private let sequencer: EventSequencer
    private let logger: Logger
    /// The last report accepted from each worker process, by its incarnation.
    private var accepted: [UInt64: UInt64] = [:]
    /// The incarnations of the workers that have joined this leader, and of those that it has allowed to stop.
    private var joined: Set<UInt64> = []
    private var released: Set<UInt64> = []
    /// The definitions for which shards create records.
    var reported = RecordLoss(events: .nothing, flows: .nothing)

    init(_ sequencer: EventSequencer, logger: Logger) {
        self.sequencer = sequencer
        self.logger = logger
    }

    mutating func noteJoin(_ join: Join) { joined.insert(join.incarnation) }

    mutating func noteRelease(_ join: Join) { released.insert(join.incarnation) }

    /// Queues the part of a report that counts.
    /// - Returns: false when the report is malformed.
    mutating func add(
        _ message: EncodedMessage, number: UInt64, of join: Join, in membership: Membership,
        taken: @escaping @Sendable () -> Void
    ) -> Bool {
        guard number > accepted[join.incarnation] ?? 0 else {
            sequencer.add(Outbox(), taken: taken)
            return true
        }
        accepted[join.incarnation] = number
        guard let outbox = try? message.decode(Outbox.self) else {
            // Its retransmission will be confirmed as a duplicate.
            sequencer.add(Outbox(), loss: reported, taken: {})
            return false
        }
        if membership.mayReport(join.name) {
            sequencer.add(outbox, taken: taken)
            return true
        }
        logger.info(
            "Discarded events and flow records from a worker that owns no shards",
            metadata: ["name": "\(join.name)", "events": "\(outbox.events.count)", "flows": "\(outbox.flows.count)"])
        // Clients were notified when its shards were lost, unless replicas have taken over.
        let stale: Outbox = losses(inStale: outbox, replicas: membership.configuration.replicas)
        sequencer.add(stale, loss: RecordLoss(events: .nothing, flows: .nothing), taken: taken)
        return true
    }

    /// Its events count as lost unless a replica has reported them too. A replica also continues its flows.
    private func losses(inStale outbox: Outbox, replicas: Int) -> Outbox {
        let flowsLost: UInt64 = replicas > 1 ? 0 : outbox.flowsLost &+ UInt64(outbox.flows.count)
        let unknownCount = UInt64(sequencer.unknownCount(of: outbox.events))
        return Outbox(eventsLost: outbox.eventsLost &+ unknownCount, flowsLost: flowsLost)
    }

    /// Notifies clients if a new map restarts shards whose unsent reports and open flows no worker has any more.
    /// - Parameter isColdStart: whether the logs have begun with this leader, so that they promise nothing earlier.
    func noteLostShards(in map: ShardMap, after previous: ShardMap, isColdStart: Bool) {
        let lost: [Int] = previous.owners.indices.filter { map.owners[$0].lostIn == map.epoch }
        let owners = Set(lost.compactMap { previous.primary(of: $0)?.incarnation })
        // A released worker ends its flows, and sends all reports before it stops.
        var failed: Set<UInt64> = owners.subtracting(released)
        if isColdStart { failed.formIntersection(joined) }
        if !failed.isEmpty { sequencer.add(Outbox(), loss: reported, taken: {}) }
    }

    /// Forgets the processes that are neither members nor in the map.
    mutating func forgetGone(_ membership: Membership) {
        guard joined.count > membership.members.count else { return }
        let known = Set(membership.members.values.map(\.join.incarnation) + membership.map.workers.map(\.incarnation))
        accepted = accepted.filter { known.contains($0.key) }
        joined.formIntersection(known)
        released.formIntersection(known)
    }
}
