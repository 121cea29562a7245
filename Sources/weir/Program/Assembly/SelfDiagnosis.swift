// Runs the checks of `weir doctor` inside the server, on the responses of its own routes.

internal import APISupport
internal import Bytes
internal import ClusterLeadership
internal import DataFiles
internal import Definitions
internal import Diagnosis
internal import FabricHealth
internal import History
internal import HTTPRouter
internal import JSON
internal import Membership
internal import NIOCore
internal import Queries
internal import QueryDistribution
internal import QueryScope
internal import ShardEngine
internal import Supervision
internal import TrafficQueries
internal import Transport

actor SelfDiagnosis {
    typealias Outcome = (findings: JSONValue, agents: JSONValue?)

    private let router: Router
    private let node: ControlPlane.Node
    private let traffic: TrafficService
    private let externalPort: Int?
    /// The last state, against which the next one shows the counters that are growing.
    private var previous: (look: ServerLook, time: ContinuousClock.Instant)?
    /// Simultaneous requests share it.
    private var running: Task<Outcome, Never>?

    init(_ router: Router, _ node: ControlPlane.Node, _ traffic: TrafficService, externalPort: Int?) {
        self.traffic = traffic
        self.router = router
        self.node = node
        self.externalPort = externalPort
    }

    func outcome(sampling: JSONValue) async -> Outcome {
        let task = running ?? Task(executorPreference: CPUMeter.current) { await self.diagnose(sampling) }
        running = task
        return await task.value
    }

    private func diagnose(_ sampling: JSONValue) async -> Outcome {
        defer { running = nil }
        if previous.map({ $0.time.duration(to: .now) > .seconds(30) }) ?? true {
            previous = await look().map { ($0.look, .now) }
        }
        if let previous { try? await Task.sleep(until: previous.time + .seconds(1)) }
        guard let before = previous?.look, case (var now, let totals)? = await look() else {
            let judgement = CoordinatorJudgement(await get("/cluster/json"))
            return (json(judgement.findings(orElse: .notReady("The cluster", "/agents/json"))), nil)
        }
        previous = (now, .now)
        let own = node.listener()
        now.readWarnings(sampling: sampling)
        now.externalPort = externalPort
        now.listeningPort = (own ?? node.cluster?.snapshot?.members.compactMap(\.listener).first)?.port
        var findings =
            ServerJudgement.securityFindings(before: before, now: now)
            + ServerJudgement(before: before, now: now).findings()
        findings +=
            ServerJudgement.forwardingFindings(before: before, now: now)
            + AgentJudgement(before: before, now: now).findings()
        findings += NameDiagnosis(snmp: await get("/snmp/ALL/json", query: "problems=true"), agents: nil).findings()
        findings += NameDiagnosis.findings(unmatched: await get("/topology/unmatched/json"), agents: nil)
        findings += HeaderDiagnosis.findings(defects: sampling.object?["headers"], agents: nil)
        findings += WarningDiagnosis.findings(of: now, agents: nil)
        if let own {
            let machine = await onFileThread { () throws(Never) in MachineLook(socketsAt: [own.port]) }
            findings += MachineJudgement(machine, sflowPort: own.port, nodePort: 0, receiving: .seen).findings()
        }
        let agents = JSONValue.members([
            "count": .number(Double(totals.agents)), "withFlowSamples": .number(Double(totals.withFlowSamples)),
            "withCounters": .number(Double(totals.withCounters)),
        ])
        return (json(findings), agents)
    }

    private func json(_ findings: [Finding]) -> JSONValue {
        .array(
            (findings.filter { $0.weight == .fault } + findings.filter { $0.weight == .hint }).map { finding in
                .members([
                    "severity": .string(finding.weight == .fault ? "fault" : "hint"), "summary": .string(finding.what),
                    "advice": .string(finding.advice),
                ])
            })
    }

    private func look() async -> (look: ServerLook, totals: AgentCensus.Totals)? {
        let completeness = Completeness()
        let instant = traffic.now
        let silent = await get("/inventory/silent/json")
        let addresses = (silent?.object?["agents"]?.elements ?? []).compactMap { $0.text.flatMap { IPAddress($0) } }
        let found = try? await agents(
            including: addresses, at: instant, traffic.reader(as: .request, completeness: completeness).queries)
        let hasWorkers = completeness.share?.all != 0
        guard let found, hasWorkers, let analyzer = await get("/analyzer/json") else { return nil }
        var look = ServerLook(
            agents: .null, analyzer: analyzer, cluster: await get("/cluster/json"),
            warnings: await get("/warnings/json", query: "codes=true"))
        look.readSilentAgents(silent)
        var notable: [AgentSummary] = found.notable
        notable.addConfiguredNames(from: traffic.definitions().assignedNames, traffic.definitions().topology)
        look.agents = notable.map { ServerLook.Agent($0, sharedBy: found.devices[$0.address] ?? [], at: instant) }
        let listed = AgentCensus.Totals(of: found.notable)
        func unlisted(_ total: (AgentCensus.Totals) -> UInt64) -> UInt64 {
            total(found.totals) - min(total(found.totals), total(listed))
        }
        look.unlisted.count = Int(UInt32(clamping: unlisted(\.agents)))
        look.unlisted.withLoss = Int(UInt32(clamping: unlisted(\.withLoss)))
        look.unlisted.lost = Double(unlisted(\.lost))
        look.unlisted.received = Double(unlisted(\.receivedWithLoss))
        return (look, found.totals)
    }

    /// - Returns: also the devices that share each agent address.
    private func agents(including silent: [IPAddress], at instant: Instant, _ queries: QueryCoordinator) async throws
        -> (totals: AgentCensus.Totals, notable: [AgentSummary], devices: [IPAddress: [IPAddress]])
    {
        let criteria = AgentCensusQuery.Criteria(
            silentSince: instant.nanoseconds - Int64(ServerLook.silenceMax * 1e9),
            restartsMin: UInt64(AgentJudgement.restartsMin))
        let census = try await queries.gather(AgentCensusQuery(listing: criteria), at: instant)
        let shared = try await queries.gather(AgentSharingQuery(agents: .all), at: instant)
        let devices = Dictionary(shared.map { ($0.agent, $0.devices) }) { first, _ in first }
        let missing = Set(devices.keys).union(silent).subtracting(census.notable.map(\.address))
        guard !missing.isEmpty else { return (census.totals, census.notable, devices) }
        let query = AgentQuery(agents: .listed(addresses: Set(missing.prefix(QueryLimits.agentsMax)), names: []))
        return (census.totals, query.sorted(census.notable + (try await queries.gather(query, at: instant))), devices)
    }

    /// With the role `read`, so that the findings reveal nothing that a reader could not request.
    private func get(_ path: String, query: String? = nil) async -> JSONValue? {
        var request = HTTPRequest(method: "GET", path: path)
        request.query = query
        let response = await router.dispatch(request, as: .anonymous(role: .read, address: nil)).response
        guard response.status == 200 else { return nil }
        var bytes: [UInt8] = []
        switch response.body {
        case .empty: break
        case .bytes(let buffer): bytes = Array(buffer: buffer)
        case .stream(let stream): while let buffer = try? await stream.next() { bytes += buffer.readableBytesView }
        }
        return try? RelaxedJSON.parse(bytes, sizeMax: bytes.count)
    }
}

extension ServerLook.Agent {
    fileprivate init(_ summary: AgentSummary, sharedBy devices: [IPAddress], at instant: Instant) {
        self.init(address: summary.address.description)
        let statistics = summary.statistics
        hostName = summary.hostName.map(harmless)
        configuredName = summary.configuredName.map(harmless)
        sources = statistics.udpSources.map { $0.description }
        sharedBy = devices.map { $0.description }
        received = Double(statistics.datagrams)
        lost = Double(statistics.lost)
        outOfOrder = Double(statistics.outOfOrder)
        duplicates = Double(statistics.duplicates)
        restarts = Double(statistics.restarts)
        flowSamples = Double(summary.flow.samples)
        counterSamples = Double(summary.counter.samples)
        agentDrops = Double(summary.flow.drops)
        for (reason, count) in summary.faultCounts { faults[reason] = Double(count) }
        silence = Double(instant.age(of: summary.lastArrival)) / 1000
        known = Double(instant.age(of: summary.firstArrival)) / 1000
    }
}
