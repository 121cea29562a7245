// The finding of a check that fails: what is wrong, where, when, and the evidence.

package import AgentRecords
package import Alerts
internal import Bytes
package import JSON

package struct FabricProblem: Hashable, Sendable {
    /// In the order in which problems of equal severity are ranked: likely causes before their symptoms.
    package enum Kind: String, CaseIterable, Sendable {
        case collectorDown = "collector_down"
        case switchSilent = "switch_silent"
        case subAgentSilent = "subagent_silent"
        case bridgingLoop = "bridging_loop"
        case broadcastStorm = "broadcast_storm"
        case routingLoop = "routing_loop"
        case linkDown = "link_down"
        case linkFlapping = "link_flapping"
        case blackHole = "black_hole"
        case silentLoss = "silent_loss"
        case opticalPower = "optical_power"
        case errors, discards
        case pfcPause = "pfc_pause"
        case saturation
        case ecmpImbalance = "ecmp_imbalance"
        case lagImbalance = "lag_imbalance"
        case miscabling
        case hashCollision = "hash_collision"
        case railMismatch = "rail_mismatch"
        case jobStalled = "job_stalled"
        case jobSlowed = "job_slowed"
        case samplingStopped = "sampling_stopped"
        case samplingMismatch = "sampling_mismatch"
        case counterMismatch = "counter_mismatch"
        /// The drops of the traffic that a verdict is about.
        case drops

        /// The kinds that are checked continuously, and can open incidents.
        package static let monitored: [Kind] = allCases.filter { $0 != .drops }

        /// Whether it tends to come and go. The evidence of recovery from the other kinds takes minutes anyway.
        package var mayRecur: Bool {
            [.switchSilent, .linkDown, .opticalPower, .errors, .discards, .pfcPause, .saturation].contains(self)
                || isOfForwarding
        }
        /// Every link stays up during such a fault.
        package var isOfForwarding: Bool { [.bridgingLoop, .broadcastStorm, .routingLoop, .blackHole].contains(self) }
        package var isCongestion: Bool {
            [.discards, .pfcPause, .saturation, .ecmpImbalance, .lagImbalance, .hashCollision].contains(self)
        }
        /// The `node` of such a problem's location is the job.
        package var isOfJob: Bool { self == .jobStalled || self == .jobSlowed }
        package var isOfSampling: Bool { self == .samplingStopped || self == .samplingMismatch }
        package var isOfSubAgent: Bool { self == .subAgentSilent || self == .samplingStopped }
    }

    package enum Severity: String, Comparable, CaseIterable, Sendable {
        case info, warning, critical

        package static func < (a: Severity, b: Severity) -> Bool { a != b && (a == .info || b == .critical) }
    }

    package typealias Location = NetworkLocation

    /// Where PFC pauses start.
    package struct Origin: Hashable, Sendable {
        package let location: Location
        /// Whether the port receives them from a NIC or an unknown device. Otherwise its own switch is congested.
        let isNeighbor: Bool
    }

    /// The network problems on a job's paths, and how much of these could be checked.
    package struct JobDetails: Hashable, Sendable {
        package let suspects: [String]
        let switches: Int, ports: Int, uncheckedPorts: Int
        package let isComplete: Bool

        package init(suspects: [String], switches: Int, ports: Int, uncheckedPorts: Int, isComplete: Bool) {
            (self.suspects, self.switches, self.ports) = (suspects, switches, ports)
            (self.uncheckedPorts, self.isComplete) = (uncheckedPorts, isComplete)
        }
    }

    package struct Evidence: Hashable, Sendable {
        package let name: String
        package let value: Double
    }

    /// A problem that is over, with its end.
    package typealias Past = (problem: FabricProblem, end: Int64, hasLostData: Bool)

    /// The same for as long as the problem lasts, and on every coordinator.
    package let id: String
    package let kind: Kind
    package internal(set) var severity: Severity
    /// Unit: nanoseconds since the Unix epoch.
    package var start: Int64
    /// The end of a past problem; nil while it lasts.
    package var end: Int64?
    /// The ID of the incident from which a past problem was read.
    package var incident: String?
    package let location: Location
    /// The other end of the link.
    package var peer: Location?
    package var link: String?
    /// Further ports or switches that the fault involves, such as those of a loop.
    package var involved: [Location] = []
    /// The VLAN, if the fault affects all of it; 0 for untagged frames.
    package var vlan: Int?
    /// The packets that it costs from `start` to `end`.
    package var harm: Harm = Harm()
    /// One sentence that includes the location.
    package internal(set) var summary: String
    package let evidence: [Evidence]
    /// What it is about. Problems that have a subject in common have one cause.
    package internal(set) var subjects: [AlertSubject] = []
    /// Whether another problem explains it. `subjects` are then that problem's. It is also set while a cause may yet
    /// show.
    package var isSymptom = false
    /// What is known about the cause, if several problems have begun together.
    package internal(set) var commonCause: String?
    /// Whether its impact is unknown, because it began before this process looked.
    package internal(set) var isSeverityAssumed = false
    /// The traffic that fills its port, such as "traffic of 10.1.0.1".
    package internal(set) var traffic: [String] = []
    /// Whether only packet samples show it, because it was shorter than a polling interval.
    package internal(set) var isBurst = false
    /// For a job: the subjects of its first suspect.
    package var suspectedSubjects: [AlertSubject] = []
    /// For the fault of a port.
    var episode: FaultEpisode?
    package internal(set) var origin: Origin?
    package var job: JobDetails?
    /// Why its packets were dropped, if the agent reports that.
    package internal(set) var reason: String?
    /// The largest flows at its port while it was worst; nil unless they were read.
    package var flows: [FlowRate]?
    /// For the traffic's own drops: the same events as the port's counter shows them, with the drops of all flows.
    var portDiscards: [FabricProblem] = []
    /// The repeats that it stands for, in order of time; empty if it has occurred once.
    package internal(set) var occurrences: [FabricProblem] = []

    /// What a later `Check` needs to know about its extent, and by which a recurrence is compared with it.
    package var magnitude: Magnitude? {
        if kind == .errors || kind == .discards { return Magnitude(of: kind, number: episode?.share) }
        let name: String? = Magnitude.evidenceName(of: kind)
        return Magnitude(of: kind, number: evidence.first { $0.name == name }?.value)
    }

    /// The measured rate or share that the summary states; nil if the latest summary describes the entire problem.
    package var level: Double? {
        let name: String? =
            switch kind {
            case .errors, .discards: "packetsPerSecond"
            case .pfcPause: "framesPerSecond"
            case .saturation: "utilization"
            case .silentLoss: "lossPercent"
            default: nil
            }
        return isBurst ? nil : evidence.first { $0.name == name }?.value
    }

    /// - Parameter variant: distinguishes problems of one kind at one location.
    package init(
        _ kind: Kind, _ severity: Severity, at location: Location, variant: String? = nil, start: Int64,
        _ summary: String,
        evidence: KeyValuePairs<String, Double> = [:]
    ) {
        id = [kind.rawValue, location.agent?.description, location.ifIndex?.description, variant].compactMap { $0 }
            .joined(separator: ":")
        self.kind = kind
        self.severity = severity
        self.location = location
        self.start = start
        self.summary = summary
        self.evidence = evidence.filter(\.value.isFinite).map { Evidence(name: $0.key, value: $0.value) }
    }

    /// A cable's errors, loss and optics have one cause, and so have the signs of its congestion.
    /// - Parameter peers: by default `peer`.
    package mutating func findSubjects(peers: [Location]? = nil) {
        subjects = ([location] + (peers ?? [peer].compactMap(\.self))).map(
            kind.isCongestion ? Subject.congestion : Subject.signal)
    }

    /// The problem as mere information.
    func harmless(_ reason: String) -> FabricProblem {
        var problem = self
        problem.severity = .info
        problem.summary += "; \(reason)"
        return problem
    }

    /// The problem while it waits for further evidence. It neither opens nor joins an incident.
    func postponed(_ reason: String) -> FabricProblem {
        var problem = harmless(reason)
        problem.isSymptom = true
        problem.subjects = []
        return problem
    }

    package var json: JSONValue {
        .members([
            "id": .string(id), "kind": .string(kind.rawValue), "severity": .string(severity.rawValue),
            "start": .time(start),
            "summary": .string(summary), "location": location.json, "peer": peer?.json,
            "link": link.map(JSONValue.string),
            "evidence": .object(evidence.reduce(into: JSONObject()) { $0.set($1.name, .number($1.value)) }),
            "harm": harmJSON, "origin": origin?.json,
            "job": job.map { _ in .string(location.node) },
            "suspects": job.map { .array($0.suspects.map(JSONValue.string)) },
            "checked": job?.json,
        ])
    }
}

/// The subjects of problems.
enum Subject {
    static func device(_ agent: IPAddress) -> AlertSubject { AlertSubject("switch \(agent)") }
    static func sampling(_ agent: IPAddress) -> AlertSubject { AlertSubject("sampling \(agent)") }
    static func counters(_ agent: IPAddress) -> AlertSubject { AlertSubject("counters \(agent)") }
    static func pauses(_ agent: IPAddress) -> AlertSubject { AlertSubject("pauses \(agent)") }
    static func congestion(ofHost mac: MACAddress) -> AlertSubject { AlertSubject("congestion \(mac)") }
    static func cabling(_ link: String) -> AlertSubject { AlertSubject("cabling \(link)") }
    static func status(_ port: FabricProblem.Location) -> AlertSubject { aspect("status", of: port) }
    static func signal(_ port: FabricProblem.Location) -> AlertSubject { aspect("signal", of: port) }
    static func congestion(_ port: FabricProblem.Location) -> AlertSubject { aspect("congestion", of: port) }

    static func subAgents(_ kind: FabricProblem.Kind, of agent: IPAddress) -> AlertSubject {
        AlertSubject("\(kind.rawValue) \(agent)")
    }

    static func forwarding(_ port: SwitchPort, isFlood: Bool) -> AlertSubject {
        AlertSubject(isFlood ? "flooding" : "routing", agent: port.agent, ifIndex: port.ifIndex)
    }

    private static func aspect(_ name: String, of port: FabricProblem.Location) -> AlertSubject {
        let ifIndex: UInt32 = port.ifIndex ?? 0
        guard let agent = port.agent else { return AlertSubject(name, node: port.node, ifIndex: ifIndex) }
        return AlertSubject(name, agent: agent, ifIndex: ifIndex)
    }
}

extension NetworkLocation {
    static let collector = NetworkLocation(agent: nil, node: "weir")

    package static func job(_ id: String) -> NetworkLocation { NetworkLocation(agent: nil, node: id) }
}

extension FabricProblem.Origin {
    fileprivate var json: JSONValue {
        var object = location.json.object ?? JSONObject()
        object.set("sender", .string(isNeighbor ? "neighbor" : "switch"))
        return .object(object)
    }
}

extension FabricProblem.JobDetails {
    fileprivate var json: JSONValue {
        .members([
            "switches": .count(switches), "ports": .count(ports), "uncheckedPorts": .count(uncheckedPorts),
            "complete": .bool(isComplete),
            "kinds": .array(
                FabricProblem.Kind.allCases.filter(CauseRule.jobPath.causes.contains).map { .string($0.rawValue) }),
        ])
    }
}

extension [FabricProblem] {
    /// The most severe first, then by kind, then the newest first.
    var ranked: [FabricProblem] {
        let kinds = map { FabricProblem.Kind.allCases.firstIndex(of: $0.kind) ?? 0 }
        return indices.ordered { a, b in
            (self[b].severity, kinds[a], self[b].start, self[a].id) < (
                self[a].severity, kinds[b], self[a].start, self[b].id
            )
        }.map { self[$0] }
    }
}
