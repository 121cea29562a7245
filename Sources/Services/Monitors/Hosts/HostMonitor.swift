// Owns the directory of hosts on a single server or the leading coordinator. It follows the end of the history, so each
// sample is read once, whatever the number of requests, and a new leader can catch up.

internal import Bytes
internal import Clocks
package import FabricHealth
internal import History
package import HostLocation
package import HostScans
package import QueryDistribution
internal import QueryScope
internal import ShardEngine
package import Supervision
package import Workloads

package actor HostMonitor {
    private struct State {
        var table = HostTable()
        /// The times whose samples are in the table.
        var covered: Range<Int64>?
        /// Since when some shards have been unavailable.
        var missedFrom: Int64?
        /// The end of the last read with each downsampling, and of the last one that left observations out.
        var lastRead: [Int: Int64] = [:]
        var lastTruncation = Int64.min
        var nextExpiry: Int64 = 0
        var hasAllAgents = false
        /// Whether the last refresh was too expensive to repeat for each request.
        var isLarge = false
        /// Whether the last refresh of a large directory found almost nothing new.
        var maySkipRun = false
    }

    private let queries: QueryCoordinator
    private let fabric: FabricMonitor
    private let workloads: CurrentWorkloads
    private let refreshes = SharedComputation<Bool>()
    private var state = State()
    private var published = PublishedAddresses()
    private var lastRequested: ContinuousClock.Instant?

    private static let period = Duration.seconds(10)
    /// Unit: nanoseconds.
    private static let second: Int64 = 1_000_000_000
    /// Datagrams may still be on their way when their time is read.
    private static let overlap = 3 * second
    /// How far a new leader reads back: at all, and with the full budget.
    private static let backlog = 900 * second, exactBacklog = 300 * second
    /// Bounds the size of a response.
    private static let slice = (min: 5 * second, max: 25 * second)
    /// Hosts expire at this interval, but at least so many times in the retention period of the history.
    private static let expiryPeriod = 300 * second, expiriesPerRetention: Int64 = 20
    /// Datagrams beyond a rate are downsampled: a sample per port every five seconds, but at least about 20,000 and at
    /// most 100,000 samples/s.
    private static let bytesPerSecond = (perPort: 48, min: 4 << 20, max: 24 << 20)
    /// Up to this number of observations and of samples per second, each request sees the latest samples.
    private static let smallNetwork = 5_000
    /// Beyond this number of observations, only the job refreshes, unless it is this far behind.
    private static let hugeNetwork = 50_000, jobLagMax = 60 * second
    /// Most of the cost of a refresh is per host, not per sample. A directory with so many observations, of which at
    /// most one in so many is new, is therefore refreshed only in every other run.
    private static let settled = (observationsMin: 20_000, oneNewIn: 1_000)

    package init(queries: QueryCoordinator, fabric: FabricMonitor, workloads: CurrentWorkloads) {
        self.queries = queries
        self.fabric = fabric
        self.workloads = workloads
    }

    package nonisolated var job: Job {
        var job = Job("hosts", every: Self.period, [.leaderOnly, .followsData]) { clock in
            try await self.run(on: clock)
        }
        job.onStandby = { await self.reset() }
        return job
    }

    private func run(on clock: JobClock) async throws {
        // Any run may be a replay's last, and the one after it must read the rest.
        defer { if clock.isStepped { state.maySkipRun = false } }
        if exchange(&state.maySkipRun, with: false), lag < 2 * Self.period.nanoseconds { return }
        let yieldsToDiscovery = await fabric.schedule.isReadingNewAgents && fabric.isCatchingUp
        if await fabric.hasPolled, !yieldsToDiscovery, !fabric.yieldsToIngest { try await refresh() }
    }

    /// The time whose samples have yet to be read.
    private var lag: Int64 { queries.now.nanoseconds - (state.covered?.upperBound ?? 0) }

    private func reset() async { try? await refreshes.run(false) { await self.clear() } }
    private func clear() { state = State() }

    // MARK: Reading the directory

    /// The table is lent, because a copy would be duplicated by the next change.
    package func read<Result: Sendable>(_ body: @Sendable (HostTable) -> Result) -> Result { body(state.table) }

    /// The times whose samples are in the directory; nil without the history.
    package var covered: Range<Int64>? { state.covered }

    /// The table of `hostaddress:` as the workers have it.
    var publishedAddresses: PersistentDictionary<IPAddress, IPAddress> { published.table }

    /// Whether a worker is missing, whose earlier samples are read when it returns.
    var awaitsMissedSamples: Bool { state.missedFrom != nil }

    package var isComplete: Bool {
        guard let covered = state.covered, state.hasAllAgents, state.missedFrom == nil else { return false }
        return state.lastTruncation < covered.upperBound - Self.backlog
    }

    /// Brings the directory and `hostaddress:` up to date for a request, as far as that is cheap.
    package func catchUp() async {
        if state.table.observations.count > Self.hugeNetwork, lag < Self.jobLagMax { return }
        if state.isLarge, let lastRequested, lastRequested.duration(to: .now) < Self.period { return }
        lastRequested = .now
        // Detached, so that it continues when the request has stopped waiting. The job reports errors.
        let task = Task.detached { [meter = CPUMeter.current] in
            await CPUMeter.$current.withValue(meter) {
                _ = await self.fabric.current(reportingTo: nil)
                try? await self.refresh()
            }
        }
        await JobClock.machine.wait(for: task, atMost: Self.period)
    }

    /// The ports of a host, the latest first.
    ///
    /// The directory has no routed packets, and only the first and last time of an observation. So the history is
    /// searched for a host that is attached nowhere, and for the past.
    /// - Throws: `HistoryError`.
    package nonisolated func locate(
        _ host: ObservationFilter, in interval: Range<Int64>, _ survey: FabricSurvey, _ queries: QueryCoordinator
    ) async throws -> (attachments: [HostAttachment], recording: RecordedObservations) {
        let locator = survey.locator(of: host)
        let known = try await locator.locate(in: interval) { filter, interval in
            await self.read { $0.observations.matching(filter, in: interval) }
        }
        let isAttached = known.contains { $0.isDirect }
        var recording = try await queries.history.recording(of: interval)
        if isAttached, let quality = await quality(ofRecent: interval) {
            (recording.oneIn, recording.isTruncated) = quality
            return (known, recording)
        }
        var isFirstScan = true
        let searched = try await locator.locate(in: interval) { filter, interval in
            let found = try await queries.history.hostObservations(filter, in: interval)
            // Only a scan finds damage. Later ones may cover fewer agents or a part of the interval.
            if exchange(&isFirstScan, with: false) {
                (recording.gaps, recording.seconds) = (found.gaps, found.seconds)
            }
            recording.oneIn = max(recording.oneIn, found.oneIn)
            recording.isTruncated = recording.isTruncated || found.isTruncated
            return found.all
        }
        let lacksPort = !searched.contains { $0.isDirect }
        if !isAttached, lacksPort, case .address(let address) = host {
            let search = DeliverySearch(history: queries.history, survey: { survey })
            let deliveries = try await search.attachments(of: address, in: interval)
            // Its own packets at such a switch show a router in between.
            let isRouted = searched.contains { own in deliveries.contains { $0.port.agent == own.port.agent } }
            if !deliveries.isEmpty, !isRouted { return (deliveries, recording) }
        }
        let mayHaveMissedHost = recording.oneIn > 1 || !recording.gaps.isEmpty

        return (isAttached && lacksPort && mayHaveMissedHost ? known : searched, recording)
    }

    /// nil unless the interval ends at the present, and the directory covers it.
    private func quality(ofRecent interval: Range<Int64>) -> (oneIn: Int, isTruncated: Bool)? {
        guard let covered = state.covered, covered.contains(interval.lowerBound) else { return nil }
        let lag = min(interval.upperBound, queries.now.nanoseconds) - covered.upperBound
        guard (-Self.second...3 * Self.period.nanoseconds).contains(lag) else { return nil }
        let oneIn = state.lastRead.filter { $0.value > interval.lowerBound }.keys.max() ?? 1
        return (oneIn, state.lastTruncation > interval.lowerBound)
    }

    // MARK: Following the history

    package func refresh() async throws { try await refreshes.run(true) { try await self.update() } }

    private func update() async throws {
        let end = min(max(0, queries.now.nanoseconds), historyTimeMax - 1) + 1
        let hasClockSteppedBack = end < (state.covered?.upperBound ?? 0) - Self.overlap
        if hasClockSteppedBack { clear() }
        updateAgents(from: await fabric.report.survey, at: end)
        if end >= state.nextExpiry { await removeExpired(at: end) }
        do {
            let known = state.table.observations.count
            try await readSamples(until: end)
            let isSettled = state.table.observations.count - known <= known / Self.settled.oneNewIn
            state.maySkipRun = isSettled && known >= Self.settled.observationsMin && !awaitsMissedSamples
        } catch HistoryError.disabled {
            return
        } catch HistoryError.busy, is HostUnavailable {
            // The next run continues. Meanwhile the table of a previous leader is better than an empty one.
            guard state.covered != nil else { return }
        } catch {
            try Task.checkCancellation()
            throw JobError("failed to read the history: \(error)")
        }
        published = await queries.history.publish(primaryAddresses(at: end), after: published)
    }

    private func removeExpired(at now: Int64) async {
        let retentionStart = min((try? await queries.history.retentionStart()) ?? 0, now)
        state.table.removeExpired(at: now, retentionStart: retentionStart)
        state.nextExpiry = now + min(Self.expiryPeriod, (now - retentionStart) / Self.expiriesPerRetention)
    }

    private func readSamples(until end: Int64) async throws {
        let oldest = max(0, end - Self.backlog)
        let resumed = state.covered.flatMap { $0.upperBound >= oldest ? $0 : nil } ?? oldest..<oldest
        let isMissingShards = try await read(max(oldest, resumed.upperBound - Self.overlap)..<end, after: resumed)
        if isMissingShards {
            state.missedFrom = state.missedFrom ?? resumed.upperBound
        } else if let missedFrom = state.missedFrom, let covered = state.covered {
            // A worker that has returned has samples that were not read.
            _ = try await read(max(oldest, min(missedFrom, end) - Self.overlap)..<end, after: covered)
            state.missedFrom = nil
        }
    }

    private func updateAgents(from survey: FabricSurvey, at time: Int64) {
        state.table.update(agents: survey.hostAgents, lldpNames: survey.lldpNames, at: time)
        state.hasAllAgents = survey.isComplete
    }

    /// - Parameter covered: the times that have been read before.
    /// - Returns: whether any shard is missing at the end of the interval.
    private func read(_ interval: Range<Int64>, after covered: Range<Int64>) async throws -> Bool {
        let wanted = await fabric.report.survey.portCount * Self.bytesPerSecond.perPort
        // Until the ports are known, the fabric may be large.
        let budget =
            wanted == 0 ? Self.bytesPerSecond.max : min(max(wanted, Self.bytesPerSecond.min), Self.bytesPerSecond.max)
        let serverMACs = state.table.agents.serverMACs
        // Samples count when they are read for the last time, which includes those that arrived late.
        let countedFrom = max(0, covered.upperBound - Self.overlap)
        let counted = countedFrom..<max(countedFrom, interval.upperBound - Self.overlap)
        var start = interval.lowerBound
        var isMissingShards = false
        var slice = Self.slice.max
        while start < interval.upperBound {
            let end = max(min(start + slice, interval.upperBound), interval.upperBound - Self.exactBacklog)
            let length = min(end - start, slice)
            let seconds = Int(length / Self.second) + 1
            let found = try await queries.history.hostObservations(
                in: start..<end, counted: counted, serverMACs: serverMACs,
                bytesMax: seconds * budget)
            if found.hasFullResponse, length > Self.slice.min {
                slice = length / 2
                continue
            }
            state.table.add(found.all)
            state.covered = covered.lowerBound..<max(end, covered.upperBound)
            state.lastRead[found.oneIn] = end
            if found.isTruncated || !state.table.crowdedAgents.isEmpty { state.lastTruncation = end }
            let samples = found.all.reduce(0) { $0 + Int($1.samples) }
            state.isLarge = max(state.table.observations.count, samples / seconds) > Self.smallNetwork
            isMissingShards = found.gaps.contains { $0.interval.upperBound >= end }
            start = end
        }
        return isMissingShards
    }

    /// An address with another workload than the primary one, such as a pod's, is not added to its host.
    private func primaryAddresses(at time: Int64) -> PersistentDictionary<IPAddress, IPAddress> {
        let workloads = workloads.table
        var table = state.table.primaryAddresses
        guard workloads.count > 0 else { return table }
        for (address, primary) in state.table.primaryAddresses {
            let owner = workloads.owner(of: address, at: time)
            if owner?.name != workloads.owner(of: primary, at: time)?.name { table[address] = nil }
        }
        return table
    }
}
