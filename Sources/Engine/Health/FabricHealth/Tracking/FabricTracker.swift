// Combines the responses of shards with the stored inventory and Weir's own health into reports.

package import AgentCoverage
package import AgentRecords
package import Bytes
package import JSON
package import NetworkModel
package import NetworkTopology

/// Unit: nanoseconds, as of all times in this module.
let second: Int64 = 1_000_000_000
let hour = 3_600 * second

package struct FabricReport: Sendable {
    /// Unit: nanoseconds since the Unix epoch.
    package fileprivate(set) var time: Int64 = 0
    /// Ranked.
    package fileprivate(set) var problems: [FabricProblem] = []
    /// Links that are down because a switch is. They are not problems of their own.
    package fileprivate(set) var symptoms: [FabricProblem] = []
    /// Edge ports that have been down for too long to be listed. Their incidents are still failing.
    package fileprivate(set) var formerProblems: [FabricProblem] = []
    /// Whether all shards responded and all datagrams are received. Otherwise problems may be missing.
    package fileprivate(set) var isComplete = false
    package fileprivate(set) var survey: FabricSurvey
    package fileprivate(set) var liveness = Liveness()
    package fileprivate(set) var gradesLinksByImpact = false
    fileprivate(set) var collector = CollectorHealth()
    fileprivate(set) var workers = LostWorkers()
    fileprivate(set) var coordinators = LostCoordinators()
    fileprivate(set) var clusterLinks = FaultyLinks()
    fileprivate(set) var placement = ColocatedReplicas()
    fileprivate(set) var sampling = SamplingProblems()
    fileprivate(set) var coverage = CoverageProblems()
    fileprivate(set) var jobs = JobFindings()
    fileprivate(set) var memory = PortMemory()
    package fileprivate(set) var silentLoss = SilentLoss()
    package fileprivate(set) var bursts = BurstFindings()
    fileprivate(set) var overloads = Overloads()
    package fileprivate(set) var forwarding = ForwardingFaults()
    /// The agents with faults, with only those ports. They are newer than the survey's.
    fileprivate(set) var faulty = Inventory([])
    /// When ports, or the other ends of their links, were last seen shut down.
    fileprivate(set) var shutdowns: [FabricProblem.Location: Int64] = [:]

    package func location(agent: IPAddress, ifIndex: UInt32?) -> FabricProblem.Location {
        survey.inventory.location(agent: agent, ifIndex: ifIndex)
    }

    /// The LAG of a member port.
    package func lag(of port: FabricProblem.Location) -> FabricProblem.Location? {
        guard let agent = port.agent, let ifIndex = port.ifIndex else { return nil }
        return survey.inventory.lag(of: SwitchPort(agent, ifIndex)).map { location(agent: agent, ifIndex: $0.ifIndex) }
    }

    package func inventoryJSON(_ page: ListPage = ListPage()) -> JSONValue {
        liveness.inventory.json(page, naming: survey.inventory) { liveness.isReporting($0, at: time) }
    }

    package var vacatedAddresses: [IPAddress: Int64] { liveness.inventory.vacatedAddresses }
    package var pastOutages: [FabricProblem.Past] { collector.pastOutages }
    /// Since when Weir has received all datagrams; nil during an outage.
    package var listeningSince: Int64? { collector.healthySince }
}

package struct FabricTracker: Sendable {
    package private(set) var report: FabricReport
    /// The last time at which all was well, for the next process or leader.
    private var lastListening: Int64?
    package private(set) var builder = GraphBuilder()

    package init(gradesLinksByImpact: Bool = false) {
        report = FabricReport(survey: FabricSurvey(), gradesLinksByImpact: gradesLinksByImpact)
    }

    /// Called with each page of the next survey, whose ports replace those of the last one: the fabric is then in
    /// memory only once. A silent switch retains its last known ports.
    package mutating func replacePorts(of devices: [DeviceState], at now: Int64) {
        for device in devices where !device.isSilent(at: now) {
            report.survey.graph.replacePorts(of: report.liveness.inventory.withCurrentPorts(device))
        }
    }

    /// Repeats the checks that need all ports. Call `update` next.
    /// - Parameter devices: with all their ports, ordered by agent.
    package mutating func survey(
        _ devices: [DeviceState], isComplete: Bool, topology: Topology, reported: [PolledDevice] = [], at now: Int64
    ) {
        var reading = FabricReading(agents: devices)
        reading.devices = devices
        reading.reported = reported
        reading.isComplete = isComplete
        apply(reading, topology: topology, at: now)
    }

    /// Updates the graph, and repeats the checks of what has changed. Call `update` next.
    package mutating func apply(_ reading: FabricReading, topology: Topology, at now: Int64) {
        let changes = builder.update(
            &report.survey.graph, stored: &report.liveness.inventory, with: reading, topology: topology, at: now)
        report.survey.follow(changes, of: reading)
        report.survey.graph.removeSeries()
        report.memory.note(read: changes.read, in: report.survey.inventory, at: now)
        report.silentLoss.note(read: changes.read, in: report.survey)
        report.bursts.note(read: changes.read, in: report.survey.inventory)
    }

    /// The agents whose ports have changed since they were last read.
    package func changedAgents(among devices: [DeviceState]) -> [IPAddress] {
        builder.changedAgents(among: devices, stored: report.liveness.inventory)
    }

    package func canReadFramesFirst(of agent: IPAddress) -> Bool {
        builder.canReadFramesFirst(of: agent, in: report.survey.graph, stored: report.liveness.inventory)
    }

    /// For the changed agents of which only the changed ports have to be read.
    package func portDigests(of devices: [DeviceState], framesFirst: Set<IPAddress> = []) -> [IPAddress: PortDigests] {
        builder.portDigests(
            of: devices, framesFirst: framesFirst, in: report.survey.graph, stored: report.liveness.inventory)
    }

    /// - Parameter devices: with at least their faulty ports, ordered by agent.
    package mutating func update(_ devices: [DeviceState], _ status: CollectorStatus = CollectorStatus(), at now: Int64)
    {
        report.time = now
        report.liveness.note(
            devices, isShardMissing: !status.isComplete || report.collector.hasLostShard(status), at: now)
        var collector = report.collector
        collector.update(status, &report.liveness, oldestArrival: devices.map(\.firstArrival).min(), at: now)
        report.collector = collector
        report.workers.update(status.workers, at: now)
        report.coordinators.update(status.coordinators, at: now)
        report.clusterLinks.update(status, at: now)
        report.placement.update(status.colocatedShardCount, at: now)
        report.liveness.findSilentSwitches(
            isolated: report.liveness.partialOutageSince == nil ? [] : isolatedSwitches, at: now)
        retireSilentServers(at: now)
        report.isComplete = collector.healthySince != nil && report.survey.isComplete && status.hasInventory
        if collector.healthySince != nil, report.liveness.newestArrival > .min {
            lastListening = report.liveness.newestArrival
        }
        notePorts(of: devices, at: now)
        changeForwarding { $0.note(devices, in: $1) }

        // The findings are not renewed while the history cannot be read.
        if let observed = report.jobs.observed, abs(now - observed.upperBound) > 90 * second {
            report.jobs = JobFindings()
        }
        let links = LinkProblems(report)
        report.liveness.inventory.retirePorts(links.decommissioned, in: report.survey.inventory)
        let faults =
            PortProblems(report).problems.map(PauseOrigins(report).traced) + report.survey.problems
            + report.jobs.problems
        report.silentLoss = report.silentLoss.updated(in: report)
        let uncounted = report.silentLoss.problems + report.bursts.problems(at: now)
        let attributed = report.overloads.traced(faults + uncounted, in: report).map(links.attributed)
        let redundancy = [
            report.workers.check(at: now), report.coordinators.result, report.clusterLinks.check(at: now),
            report.placement.check(at: now),
        ]
        let own = ([collector.check(report.liveness, at: now)] + redundancy).compactMap(\.problem)
        let silent = Impact(report).withCommonCauses(silent: silentSwitches(links))
        let problems = own + silent + report.forwarding.adding(to: links.problems + attributed, in: report)
        report.problems =
            (problems + report.sampling.problems(in: report) + report.coverage.problems(in: report)).ranked
        report.symptoms = links.symptoms
        report.formerProblems = links.former
        assertInvariant(report.problems.allSatisfy { $0.end == nil }, "BUG: a past problem is listed as failing")
        assertInvariant(
            report.symptoms.allSatisfy { $0.isSymptom && !$0.subjects.isEmpty }, "BUG: a symptom has no cause")
    }

    /// Records a comparison of the samples and counters of some agents. It shows after the next `update`.
    package mutating func note(_ verdicts: [SamplingVerdict], at now: Int64) { report.sampling.note(verdicts, at: now) }

    package mutating func note(_ findings: [RateFinding], at now: Int64) { report.sampling.note(findings, at: now) }

    /// Records what the history shows about the drops of ports. It takes effect with the next `update`.
    package mutating func note(filtering: Set<SwitchPort>, examined: Set<SwitchPort>?, latestDrops: [SwitchPort: Int64])
    {
        report.memory.latestDrops = latestDrops
        report.memory.accessLists.note(filtering: filtering, examined: examined, at: report.time)
    }

    package mutating func note(routingDrops: Set<SwitchPort>) { report.memory.routingDrops = routingDrops }

    package mutating func note(forwarded: [IPAddress: SilentSwitchLoss.Forwarded]) {
        report.silentLoss.inSwitches.note(forwarded, in: report.survey)
    }

    package mutating func note(recorded links: [RecordedLink]) { report.silentLoss.note(links, at: report.time) }

    package mutating func note(arrivals: [SwitchPort: CutOffSwitches.Arrivals]) {
        report.silentLoss.cutOff.note(arrivals, in: report.survey.inventory)
    }

    package mutating func note(bursts: [SwitchPort: PortBurst], readAt ports: [SwitchPort]) {
        var findings = report.bursts
        findings.note(bursts, readAt: ports, in: report)
        report.bursts = findings
    }

    package mutating func note(overloads: [Overloads.Port: [String]]) {
        report.overloads.note(overloads, current: report.overloadedPorts)
    }

    /// Its problems change with the next `update`.
    package mutating func changeForwarding<Result>(_ change: (inout ForwardingFaults, FabricReport) -> Result) -> Result
    {
        var faults: ForwardingFaults = report.forwarding
        report.forwarding = ForwardingFaults()
        let result: Result = change(&faults, report)
        report.forwarding = faults
        return result
    }

    package mutating func note(_ findings: JobFindings) { report.jobs = findings }
    package mutating func note(_ statuses: [SubAgentStatus]) { report.coverage = CoverageProblems(statuses) }

    /// The switches with at least two links to neighbors that are heard, all of which are down. One alone may be a cut.
    private var isolatedSwitches: Set<IPAddress> {
        let inventory = report.survey.inventory
        var linksDown: [IPAddress: Int] = [:]
        var connected: Set<IPAddress> = []
        for link in report.survey.links where link.ends.count == 2 {
            for (near, far) in zip(link.ends, link.ends.reversed()) {
                guard report.liveness.isReporting(inventory.devices[far.device].agent, at: report.time) else {
                    continue
                }
                let agent = inventory.devices[near.device].agent
                let ports = inventory.physicalPorts(far)
                if !ports.allSatisfy({ inventory.counters($0)?.status == .down }) {
                    connected.insert(agent)
                } else if !ports.contains(where: report.isDownSinceShutdown) {
                    linksDown[agent, default: 0] += 1
                }
            }
        }
        return Set(linksDown.filter { $0.value >= 2 }.keys).subtracting(connected)
    }

    private mutating func notePorts(of devices: [DeviceState], at now: Int64) {
        var faulty: [DeviceState] = []
        for var device in devices {
            // Otherwise it would seem to have polled all its ports before they are read.
            let isNew = canReadFramesFirst(of: device.agent)
            report.survey.graph.noteArrival(of: device, withPollingInterval: !isNew)
            guard !device.ports.isEmpty else { continue }
            device.ports = report.liveness.inventory.withCurrentPorts(device).ports.filter { $0.faults != nil }
            device.series = []
            if !device.ports.isEmpty, !report.liveness.isSilent(device.agent) { faulty.append(device) }
            for port in device.ports where port.counters.status == .disabled {
                noteShutdown(of: device.agent, port.ifIndex, at: port.counters.polled)
            }
        }
        report.faulty = Inventory(faulty)
        report.memory.note(faulty: faulty, report.liveness, at: now)
        // A port that was shut down before its shard first saw it has no change of status.
        for end in report.survey.portsDown {
            guard let poll = report.survey.inventory.counters(end), poll.status == .disabled else { continue }
            noteShutdown(of: report.survey.inventory.devices[end.device].agent, end.ifIndex, at: poll.polled)
        }
        report.shutdowns = report.shutdowns.filter { abs(now - $0.value) < 2 * PortFaults.transitionLifetime }
    }

    /// Records a shutdown at a port and at the other end, which loses its link if the cable is moved.
    private mutating func noteShutdown(of agent: IPAddress, _ ifIndex: UInt32, at time: Int64) {
        let inventory = report.survey.inventory
        let peer = inventory.endpoint(agent, ifIndex).flatMap { report.survey.peers[$0] }
        for (agent, ifIndex) in [(agent, ifIndex)]
            + (peer.map { [(inventory.devices[$0.device].agent, $0.ifIndex)] } ?? [])
        {
            let port = FabricProblem.Location(agent: agent, node: "", ifIndex: ifIndex)
            report.shutdowns[port] = max(time, min(report.shutdowns[port] ?? .min, report.time))
        }
    }

    private func silentSwitches(_ links: LinkProblems) -> [FabricProblem] {
        let silent = report.liveness.inventory.switches.compactMap { $1.isSilent ? $0 : nil }
        return silent.compactMap { report.checkSilence(of: $0, linksDown: links.linksDown[$0] ?? 0).problem }
    }

    // MARK: Retiring

    /// Servers come and go, unless the configured topology expects them.
    private mutating func retireSilentServers(at now: Int64) {
        let servers = report.survey.attachedServers.filter {
            report.liveness.isSilent($0) && report.liveness.inventory.switches[$0]?.node == nil
        }
        for agent in servers { report.liveness.inventory.retire(agent, because: "the agent is a server", at: now) }
        if !servers.isEmpty { report.liveness.inventory.removeLinksToRetiredSwitches() }
    }

    /// Forgets a switch and its links until it reports again. Call `survey` next.
    /// - Returns: false if it is not in the inventory.
    package mutating func retire(switch agent: IPAddress) -> Bool {
        guard report.liveness.inventory.switches[agent] != nil else { return false }
        let survey = report.survey
        for link in survey.links where report.agents(of: link).contains(agent) {
            report.liveness.inventory.retire(link, in: survey.inventory, at: report.time)
        }
        report.liveness.inventory.handOverFormerLinks(of: agent)
        report.liveness.inventory.retire(agent, because: "the switch was retired", at: report.time)
        report.liveness.inventory.removeLinksToRetiredSwitches()
        return true
    }

    /// Forgets a link, and ignores its ports until they come up. Call `survey` next.
    /// - Returns: false if there is no such link.
    package mutating func retire(link name: String) -> Bool {
        let survey = report.survey
        let links = [survey.links, survey.graph.known].joined().filter { $0.name == name }
        for link in links { report.liveness.inventory.retire(link, in: survey.inventory, at: report.time) }
        return !links.isEmpty
    }

    /// Ignores those of these ports that are down and have no link, until they come up. Call `survey` next.
    /// - Returns: false if there is none.
    package mutating func retire(edgePorts ports: [(agent: IPAddress, ifIndex: UInt32)]) -> Bool {
        let survey = report.survey
        let unplugged = ports.compactMap(survey.inventory.endpoint).filter {
            survey.linkAt[$0] == nil && survey.inventory.counters($0)?.status == .down
        }
        report.liveness.inventory.retirePorts(unplugged, in: survey.inventory)
        return !unplugged.isEmpty
    }

    /// Accepts that the cluster has fewer workers now.
    package mutating func retireLostWorkers() { report.workers.forget() }

    /// Accepts that the cluster has a single coordinator now.
    package mutating func retireLostCoordinators() { report.coordinators.retire() }

    // MARK: Storing

    /// - Parameter collector: an earlier `collectorRecord`.
    package mutating func restore(_ switches: [IPAddress: StoredInventory.Switch], collector: JSONValue?, at now: Int64)
    {
        let stored = collector?.object
        let former = stored?["lastListening"]?.nanoseconds
        report.liveness.inventory.restore(switches, lastListening: former.map { min($0, now) }, at: now)
        report.liveness.inventory.restore(retirements: stored?["retired"])
        report.collector.restore(ingestNodes: stored?["ingestNodes"], lastListening: former, at: now)
        report.workers.restore(stored?["workers"], at: now)
        report.coordinators.restore(stored?["coordinators"], at: now)
        lastListening = lastListening ?? former
    }

    package mutating func takeInventoryChanges(limit: Int = .max) -> [(
        agent: IPAddress, record: StoredInventory.Switch?
    )] {
        report.liveness.inventory.takeChanges(limit: limit)
    }

    /// What the next process needs to recognize an outage, and the retired switches that shards may still have; nil if
    /// there are none.
    package var collectorRecord: JSONValue? {
        let inventory = report.liveness.inventory
        guard !inventory.switches.isEmpty || !inventory.retired.isEmpty else { return nil }
        return .members([
            "lastListening": inventory.switches.isEmpty ? nil : lastListening.map(JSONValue.time),
            "ingestNodes": inventory.switches.isEmpty ? nil : report.collector.record,
            "workers": report.workers.record,
            "coordinators": report.coordinators.record,
            "retired": inventory.retired.isEmpty ? nil : inventory.retirementsRecord,
        ])
    }
}
