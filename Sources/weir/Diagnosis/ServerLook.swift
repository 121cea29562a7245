// A server's description of itself and its agents at one moment, parsed leniently from its REST API. Missing members count as
// 0, so that sFlow-RT works as well.

package import JSON

package struct ServerLook: Sendable {
    /// The statistics of one agent, from `/agents/json`. Counts since the agent was first heard.
    package struct Agent: Sendable {
        package var address: String
        package var hostName: String?
        /// The assigned name, or that of its node in the topology.
        package var configuredName: String?
        /// Addresses from which its datagrams came.
        package var sources: [String] = []
        /// Those addresses that belong to different devices with this agent address.
        package var sharedBy: [String] = []
        package var received = 0.0, lost = 0.0, outOfOrder = 0.0, duplicates = 0.0, restarts = 0.0
        package var flowSamples = 0.0, counterSamples = 0.0
        /// Packets that the agent itself could not sample because it was overloaded.
        package var agentDrops = 0.0
        /// Decoding errors by reason.
        package var faults: [String: Double] = [:]
        /// Time since its last and its first datagram. Unit: seconds.
        package var silence = 0.0, known = 0.0

        package init(address: String) { self.address = address }

        /// The name for messages.
        var name: String { (configuredName ?? hostName).map { "\(address) (\($0))" } ?? address }

        /// Whether this is its address or one of its names.
        package func isNamed(_ name: String) -> Bool { [address, hostName, configuredName].contains(name) }
    }

    package struct Member: Sendable {
        package var name: String
        package var role: String
        package var state: String
        package var dropped = 0.0, queued = 0.0
    }

    /// A device whose datagrams the allow lists reject.
    struct Rejected: Sendable {
        var source: String, agent: String, reason: String
        var datagrams: Double

        var description: String { agent.isEmpty || agent == source ? source : "agent \(agent) from \(source)" }
    }

    /// The agents that are not listed, because they have no problem or only less loss than the listed ones.
    package struct UnlistedAgents: Sendable {
        package var count = 0
        /// The number of those with loss, and their datagrams.
        package var withLoss = 0, lost = 0.0, received = 0.0
    }

    package var agents: [Agent]
    /// The addresses from `/inventory/silent/json`; nil if the server does not list them.
    private var silentAgents: Set<String>?
    package var unlisted = UnlistedAgents()
    var rejected: [Rejected] = []
    var warnings: [ServerWarning] = []
    var lastingWarnings: [LastingWarning] = []
    var jobs: JSONValue?
    var forwarding: [JSONValue] = []
    /// The numbers in `/analyzer/json`; those of its stages as `stage.entry`.
    package var figures: [String: Double] = [:]
    package var version = ""
    /// `serve` or `coordinator`; empty when unknown.
    package var role = ""
    package var leader = ""
    package var shards = 0.0, missingShards = 0.0, warmingShards = 0.0
    var colocatedShards = 0.0
    /// Whether the cluster counts them as unreplicated, which it does unless it runs on a single machine.
    var areColocatedShardsExposed = false
    package var isFrozen = false
    package var members: [Member] = []
    var coordinators = CoordinatorJudgement(nil)
    var dataPath = DataPathJudgement(nil)
    /// The sFlow port of the server or its first ingest node, and its setting `sflow.external.port`.
    package var listeningPort: Int?, externalPort: Int?

    private static let standardPort = 6343
    /// For servers that do not list their silent agents: two polls at the usual interval. Unit: seconds.
    package static let silenceMax = 60.0

    /// The UDP port to which agents must send, for advice.
    var sflowPort: String {
        let port = externalPort ?? listeningPort ?? ServerLook.standardPort
        return port == 0 ? "PORT" : String(port)
    }

    /// - Parameters: bodies of `/agents/json`, `/analyzer/json`, `/cluster/json` and `/warnings/json`; nil where a path is not served.
    package init(agents: JSONValue, analyzer: JSONValue, cluster: JSONValue?, warnings: JSONValue? = nil) {
        self.agents = (agents.object?.members ?? []).map { Agent(harmless($0.name), $0.value) }
        for member in analyzer.object?.members ?? [] {
            if let number = member.value.number { figures[member.name] = number }
        }
        for stage in analyzer["stages"]?.object?.members ?? [] {
            for entry in stage.value.object?.members ?? [] { figures["\(stage.name).\(entry.name)"] = entry.value.number ?? 0 }
        }
        version = harmless(analyzer["version"]?.text ?? "")
        rejected = (analyzer["rejected"]?.list ?? []).map { device in
            Rejected(
                source: harmless(device["source"]?.text ?? ""), agent: harmless(device["agent"]?.text ?? ""),
                reason: device["reason"]?.text ?? "", datagrams: device.number("datagrams"))
        }
        jobs = analyzer["jobs"]
        forwarding = analyzer["forwarding"]?.list ?? []
        self.warnings = (warnings?.list ?? []).compactMap(ServerWarning.init)
        guard let cluster else { return }
        role = harmless(cluster["role"]?.text ?? "")
        leader = harmless(cluster["leader"]?.text ?? "")
        coordinators = CoordinatorJudgement(cluster)
        dataPath = DataPathJudgement(cluster)
        shards = cluster.number("shards")
        missingShards = cluster.number("missingShards")
        warmingShards = cluster.number("warmingShards")
        colocatedShards = cluster.number("colocatedShards")
        let withoutReplica: Int = (cluster["shardMap"]?.list ?? []).count { ($0.list ?? []).count < 2 }
        areColocatedShardsExposed = cluster.number("unreplicatedShards") > Double(withoutReplica)
        isFrozen = cluster["frozen"] == .bool(true)
        members = (cluster["members"]?.list ?? []).map { member in
            Member(
                name: harmless(member["name"]?.text ?? "?"), role: harmless(member["role"]?.text ?? "?"),
                state: harmless(member["state"]?.text ?? "?"), dropped: member["load"]?.number("dropped") ?? 0,
                queued: member["load"]?.number("queued") ?? 0)
        }
    }

    /// - Parameter setup: the body of `/setup/json`.
    package mutating func readPorts(setup: JSONValue?) {
        func port(of target: JSONValue) -> Int? { target["port"]?.number.flatMap { UInt16(exactly: $0) }.map(Int.init) }
        listeningPort = setup?["listeners"]?.list?.compactMap(port).first
        externalPort = setup?["external"].flatMap(port)
    }

    /// - Parameter list: the body of `/inventory/silent/json`.
    package mutating func readSilentAgents(_ list: JSONValue?) {
        silentAgents = list?["agents"]?.list.map { Set($0.compactMap(\.text)) }
    }

    package func isSilent(_ agent: Agent) -> Bool {
        silentAgents?.contains(agent.address) ?? (agent.silence > ServerLook.silenceMax)
    }

    /// The number of listed agents that are not silent.
    package var reportingCount: Int { agents.count { !isSilent($0) } }

    /// One of the numbers; 0 if it is missing.
    package func figure(_ name: String) -> Double { figures[name] ?? 0 }

    /// The entries of a stage that begin with a prefix and are above 0, largest first. The prefix is removed.
    func reasons(_ prefix: String) -> [(reason: String, count: Double)] {
        figures.filter { $0.key.hasPrefix(prefix) && $0.value > 0 }
            .map { (String($0.key.dropFirst(prefix.count)), $0.value) }
            .sorted { ($1.count, $0.reason) < ($0.count, $1.reason) }
    }
}

extension ServerLook.Agent {
    init(_ address: String, _ books: JSONValue) {
        self.init(address: address)
        hostName = books["hostName"]?.text.map(harmless)
        configuredName = books["name"]?.text.map(harmless)
        sources = (books["sFlowDatagramSource"]?.list ?? []).compactMap { $0.text.map(harmless) }
        sharedBy = (books["sFlowAgentSharedBy"]?.list ?? []).compactMap { $0.text.map(harmless) }
        received = books.number("sFlowDatagramsReceived")
        lost = books.number("sFlowDatagramsLost")
        outOfOrder = books.number("sFlowDatagramsOutOfOrder")
        duplicates = books.number("sFlowDatagramsDuplicates")
        restarts = books.number("sFlowRestarts")
        flowSamples = books.number("sFlowFlowSamples")
        counterSamples = books.number("sFlowCounterSamples")
        agentDrops = books.number("sFlowFlowDrops")
        for fault in books["faults"]?.object?.members ?? [] { faults[harmless(fault.name)] = fault.value.number ?? 0 }
        silence = books.number("lastSeen") / 1000
        known = books.number("firstSeen") / 1000
    }
}

extension JSONValue {
    subscript(name: String) -> JSONValue? { object?[name] }
    func number(_ name: String) -> Double { self[name]?.number ?? 0 }

    fileprivate var number: Double? {
        if case .number(let number) = self, number.isFinite { number } else { nil }
    }
    var text: String? {
        if case .string(let text) = self { text } else { nil }
    }
    var list: [JSONValue]? {
        if case .array(let list) = self { list } else { nil }
    }
}
