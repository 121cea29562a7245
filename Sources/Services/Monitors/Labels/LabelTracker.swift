// Maintains the labels of devices, ports and prefixes. A device is labeled again only when its inputs or the rules have
// changed. While an input is unknown, as after a restart or when a switch is silent, its previous labels remain.

internal import AgentCoverage
internal import AgentRecords
internal import Bytes
internal import Definitions
internal import FabricHealth
internal import Facts
internal import Labels
internal import NetworkModel

struct LabelTracker {
    /// What can be compared without reading a device's ports.
    private struct Inputs: Equatable {
        var portsRevision: Int?, neighborsRevision: Int?
        let names: [String]
        let assignedNames: AssignedNames?
        let polled: ObjectIdentifier?
        let polling: ObservedDevice.Polling
        let placement: SwitchPlacement?
        let hasAllPorts: Bool
        let hasLatestPolls: Bool
        let past: SwitchPast?
        let isSettled: Bool
    }

    private struct Record {
        var inputs: Inputs
        /// Retained, so that its identifier is not reused.
        var polled: DeviceNames?
        var digest: Int
        /// That in which its ports were read.
        let pass: Int
        var outcomes: [String: RuleOutcome]
    }

    var table = LabelTable()
    /// Whether the current rules have been applied to all devices.
    private(set) var isCurrent = false
    /// Whether a pass has ended for which no import was outstanding.
    private(set) var hasAppliedImport = false
    private var rules: PersistentDictionary<String, LabelRule>?
    /// nil while an import is expected.
    private var imported: ImportedLabels?
    private var assignedNames = AssignedNameTable.empty
    private var labeler = Labeler()
    private var records: [IPAddress: Record] = [:]
    /// The agents whose records have settled inputs.
    private var settled: Set<IPAddress> = []
    private var retention = LabelRetention()
    private var placements: (revision: Int?, byAgent: [IPAddress: SwitchPlacement]) = (nil, [:])
    /// The devices that the current pass has yet to compare.
    private var pending: [IPAddress] = []
    private var start: Int64?
    private var pass = 0
    private var facts: FactMonitor?
    private(set) var factGeneration: UInt64?
    /// Whether the devices that left while no leader was watching have been recorded as gone.
    private var hasRecordedDepartures = false

    /// Every new neighbor in a sample changes a revision. A large fabric follows those once in so many passes.
    private static let passesPerRevision = (ports: 8, neighbors: 32)
    /// Its devices whose inputs are all known take turns, because even comparing them is expensive.
    private static let passesPerTurn: UInt64 = 4
    /// Time in which an agent reports all of its ports. Unit: nanoseconds.
    private static let settlingTime: Int64 = 300_000_000_000

    var outcomes: [String: RuleOutcome] {
        labeler.total(of: records.values.map { (outcomes: $0.outcomes, hasAllPorts: $0.inputs.hasAllPorts) })
    }

    /// Whether the current pass has yet to reach new devices, as at the start of a large fabric.
    var hasUnlabeledDevices: Bool { pending.contains { records[$0] == nil } }

    /// - Returns: whether anything has changed.
    mutating func follow(_ newRules: PersistentDictionary<String, LabelRule>, _ newImport: ImportedLabels?) -> Bool {
        guard newRules != rules || newImport != imported else { return false }
        retention.replace(rules ?? [:], by: newRules)
        if let imported, let newImport, imported != newImport { retention.replace(imported, by: newImport) }
        if let rules, newImport == imported {
            forgetRecords(in: RuleScope(changing: rules, to: newRules))
        } else {
            records = [:]
        }
        rules = newRules
        imported = newImport
        labeler = Labeler(rules: newRules.dictionary, imported: newImport ?? ImportedLabels())
        var prefixes = labeler.prefixes
        if newImport == nil { prefixes.merge(retention.retained(of: table.prefixes)) { $0.inheriting($1) } }
        table.prefixes = PrefixLabels(prefixes.filter { !$0.value.isEmpty })
        table.segments = labeler.segments
        // The inputs of all are compared at once, because a rule may be about a switch that has just been renamed.
        settled = []
        pending = []
        isCurrent = false
        return true
    }

    private mutating func forgetRecords(in scope: RuleScope) {
        let devices = table.devices
        records = records.filter { agent, record in
            // A device without a name retains the labels of its previous one.
            let others: [String?] = [record.inputs.assignedNames?.name, devices[agent]?.name]
            return !scope.includes(agent, named: record.inputs.names + others.compactMap(\.self))
        }
    }

    /// - Returns: whether anything has changed.
    mutating func follow(_ names: AssignedNameTable) -> Bool {
        guard names != assignedNames else { return false }
        for agent in names.changedAgents(since: assignedNames) {
            settled.remove(agent)
            // A device without a name retains its previous one, which must not be the assigned one.
            guard let device = table.devices[agent], device.name == assignedNames[agent]?.name else { continue }
            table.devices[agent] = DeviceLabels(
                name: agent.description, labels: device.labels,
                ports: Dictionary(uniqueKeysWithValues: device.ports.map { ($0.ifIndex, $0.labels) }), lags: device.lags
            )
            records[agent] = nil
        }
        assignedNames = names
        return true
    }

    /// When the facts have been loaded again, all devices are compared with them.
    mutating func record(in facts: FactMonitor) {
        self.facts = facts
        let generation = facts.loaded?.generation
        guard exchange(&factGeneration, with: generation) != generation else { return }
        records = [:]
        settled = []
        pending = []
        isCurrent = false
        hasRecordedDepartures = false
    }

    /// Begins or continues a pass over the devices.
    /// - Parameter polled: nil if SNMP is disabled.
    mutating func update(
        _ report: FabricReport, polled: LabelMonitor.PolledNames?, until deadline: ContinuousClock.Instant
    ) {
        if pending.isEmpty { beginPass(report) }
        while let agent = pending.popLast() {
            update(agent, report, snmp: polled)
            if ContinuousClock.now >= deadline { break }
        }
        guard pending.isEmpty else { return }
        isCurrent = true
        hasAppliedImport = imported != nil
        retention.forgetFormerSources()
    }

    private mutating func beginPass(_ report: FabricReport) {
        pass += 1
        let survey = report.survey
        let switches = report.liveness.inventory.switches
        if survey.tierRevision != placements.revision {
            placements.revision = survey.tierRevision
            // Tiers cannot be inferred while a fabric is idle, so the last known ones remain.
            placements.byAgent.merge(survey.switchPlacements) { _, new in new }
        }
        if start == nil, report.isComplete { start = report.time }
        let knowsAllAgents = report.isComplete && report.time - (start ?? report.time) > Self.settlingTime
        var agents = Set(survey.inventory.indexOfAgent.keys).union(switches.keys)
        for agent in table.devices.keys where !agents.contains(agent) {
            if knowsAllAgents || report.liveness.retirement(of: agent) != nil {
                let isRetired = report.liveness.retirement(of: agent) != nil
                facts?.record {
                    $0.recordDeparture(of: agent, labeled: table.devices[agent], isRetired: isRetired, at: report.time)
                }
                table.devices[agent] = nil
                records[agent] = nil
                settled.remove(agent)
                placements.byAgent[agent] = nil
            } else {
                agents.insert(agent)
            }
        }
        let takesTurns = survey.portCount > DeviceReader.pageSize
        pending = agents.filter { agent in
            let hasTurn = (agent.stableHash &+ UInt64(pass)).isMultiple(of: Self.passesPerTurn)
            return !takesTurns || hasTurn || !settled.contains(agent)
        }
        guard knowsAllAgents, !exchange(&hasRecordedDepartures, with: true) else { return }
        facts?.record { recorder in
            for agent in recorder.log.devices where !agents.contains(agent) {
                recorder.recordDeparture(of: agent, isRetired: false, at: report.time)
            }
        }
    }

    private mutating func update(_ agent: IPAddress, _ report: FabricReport, snmp: LabelMonitor.PolledNames?) {
        let polled = snmp?.directory[agent]
        let inputs = inputs(of: agent, report, snmp: snmp)
        let previous = records[agent]
        if var known = previous {
            let isLarge = report.survey.portCount > DeviceReader.pageSize
            let age = isLarge ? pass - known.pass : .max
            if age < Self.passesPerRevision.ports { known.inputs.portsRevision = inputs.portsRevision }
            if age < Self.passesPerRevision.neighbors { known.inputs.neighborsRevision = inputs.neighborsRevision }
            guard inputs != known.inputs else { return }
        }
        var device = LabeledDevice(agent: agent, names: inputs.names, assignedName: inputs.assignedNames?.name)
        device.labels[ModelLabel.tier.rawValue] = inputs.placement?.tier.rawValue
        if let pod = inputs.placement?.pod { device.labels.assign([ModelLabel.pod.rawValue: pod]) }
        device.addPorts(from: report.survey.graph, polled: polled)
        if let assigned = inputs.assignedNames { device.addPortNames(assigned, in: report.survey.inventory) }
        device.hasAllPorts = inputs.hasAllPorts
        device.hasDescriptions = snmp == nil || polled != nil
        var observed = report.observe(device)
        observed.polling = inputs.polling
        var record = Record(
            inputs: inputs, polled: polled, digest: observed.digest, pass: pass, outcomes: previous?.outcomes ?? [:])
        defer { records[agent] = record }
        if inputs.isSettled { settled.insert(agent) } else { settled.remove(agent) }
        guard record.digest != previous?.digest || inputs.isSettled != previous?.inputs.isSettled else { return }
        observed.hasSNMP = polled != nil
        observed.hasImport = imported?.devices.isEmpty == false
        if imported != nil { observed.imported = labeler.imported(for: device) }
        if report.survey.inventory.indexOfAgent[agent] != nil {
            facts?.record { $0.record(observed, namesSince: report.recentRenaming(of: agent), at: report.time) }
        }
        record.outcomes = labeler.label(&device)
        // Only a LAG with counters of its own can stand for its members in a sum.
        let inventory = report.survey.inventory
        device.lags = device.lags.filter {
            inventory.endpoint(agent, $0.key).flatMap(inventory.counters)?.polled ?? 0 > 0
        }
        let known = LabelRetention.Knowledge(isSettled: inputs.isSettled, lacksSNMP: !device.hasDescriptions)
        let labels = retention.merge(device, with: table.devices[agent], known)
        if labels != table.devices[agent] { table.devices[agent] = labels }
    }

    private func inputs(of agent: IPAddress, _ report: FabricReport, snmp: LabelMonitor.PolledNames?) -> Inputs {
        let polled = snmp?.directory[agent]
        let polling = snmp.map { report.polling(of: agent, lastPoll: $0.times[agent]) } ?? .current
        let index = report.survey.graph.inventory.indexOfAgent[agent]
        let state = index.map { report.survey.graph.inventory.devices[$0] }
        let stored = report.liveness.inventory.switches[agent].map {
            (node: $0.node, hostName: $0.hostName, past: $0.past)
        }
        let reported = [state?.node, state?.hostName, polled?.systemName].compactMap(\.self)
        let isReporting = state?.isSilent(at: report.time) == false
        let wasPolled = state.map { $0.hasPolledAllPorts || $0.lastArrival - $0.firstArrival > Self.settlingTime }
        let hasAllPorts = isReporting && wasPolled == true
        let awaitsName = snmp != nil && polled == nil && reported.isEmpty
        let revision = index.map { report.survey.revision(of: $0) }
        return Inputs(
            portsRevision: revision?.ports, neighborsRevision: revision?.neighbors,
            names: reported.isEmpty ? [stored?.node, stored?.hostName].compactMap(\.self) : reported,
            assignedNames: assignedNames[agent], polled: polled.map(ObjectIdentifier.init), polling: polling,
            placement: isReporting ? placements.byAgent[agent] : nil,
            hasAllPorts: hasAllPorts, hasLatestPolls: report.liveness.hasLatestPolls(of: agent, at: report.time),
            past: stored?.past, isSettled: hasAllPorts && imported != nil && !awaitsName)
    }
}

extension LabeledDevice {
    /// Shared by all ports that have no other labels.
    private static let kindLabels = Dictionary(
        uniqueKeysWithValues: PortKind.allCases.map { ($0, [ModelLabel.kind.rawValue: $0.rawValue]) })

    fileprivate mutating func addPortNames(_ assigned: AssignedNames, in inventory: Inventory) {
        let reported: [UInt32: String] =
            inventory.indexOfAgent[agent].map { inventory.devices[$0].reportedPortNames } ?? [:]
        for (ifIndex, port) in ports {
            ports[ifIndex]?.assignedName = assigned.name(ofPort: ifIndex, ownNames: [reported[ifIndex]] + port.names)
        }
    }

    fileprivate mutating func addPorts(from graph: NetworkGraph, polled: DeviceNames?) {
        if let index = graph.inventory.indexOfAgent[agent] {
            let state = graph.inventory.devices[index]
            ports.reserveCapacity(state.ports.count)
            if state.isHost { labels[ModelLabel.tier.rawValue] = "host" }
            var last: (kind: PortKind, labels: LabelSet)?
            func labelsOfPort(_ ifIndex: UInt32) -> LabelSet {
                let kind = graph.kind(of: Endpoint(device: index, ifIndex: ifIndex))
                // Neighboring ports are mostly of one kind, and hashing a kind hashes its name.
                if kind != last?.kind { last = (kind, Self.kindLabels[kind] ?? [:]) }
                return last?.labels ?? [:]
            }
            for position in state.ports.indices {
                var port = Port()
                if let name = state.ports[position].name { port.names = [name] }
                port.labels = labelsOfPort(state.ports[position].ifIndex)
                ports[state.ports[position].ifIndex] = port
            }
            for lag in graph.inventory.lagsOfDevice[index] {
                lags[lag.ifIndex] = graph.inventory.physicalPorts(lag).map(\.ifIndex)
                ports[lag.ifIndex, default: Port()].labels = labelsOfPort(lag.ifIndex)
            }
        }
        // Samples may also name ports that are no data sources.
        for (ifIndex, name) in polled?.names ?? [:] {
            ports[ifIndex, default: Port()].names += [name] + (polled?.otherNames[ifIndex] ?? [])
        }
        for (ifIndex, alias) in polled?.aliases ?? [:] { ports[ifIndex, default: Port()].description = alias }
    }
}
