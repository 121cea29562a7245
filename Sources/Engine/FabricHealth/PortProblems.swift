// Turns the faults that agents' ports have now into problems, using the links of the last survey.

internal import Bytes
internal import ShardEngine

struct PortProblems {
    private let survey: FabricSurvey
    /// The agents with faults, with only those ports.
    private let current: Inventory
    private let silent: Set<IPAddress>
    private let now: Int64
    private(set) var problems: [FabricProblem] = []
    /// Number of links to each silent switch that are down. They are one problem with it.
    private(set) var linksDown: [IPAddress: Int] = [:]

    /// Down, up and down again.
    private static let flapsMin = 3
    /// How long a port without a known link is reported after going down. Unit: nanoseconds.
    private static let edgeLifetime: Int64 = 3_600_000_000_000

    init(_ devices: [DeviceState], _ survey: FabricSurvey, silent: Set<IPAddress>, at now: Int64) {
        self.survey = survey
        self.silent = silent
        self.now = now
        current = Inventory(
            devices.compactMap { device in
                var device = device
                device.ports = device.ports.filter { $0.faults != nil }
                return device.ports.isEmpty || silent.contains(device.agent) ? nil : device
            })
        var statusChecked: Set<Endpoint> = []
        for device in current.devices {
            for port in device.ports {
                // An agent that is newer than the survey is checked after the next one. A LAG has only its members' faults.
                guard let end = survey.endpoint(agent: device.agent, ifIndex: port.ifIndex), survey.inventory.lags[end] == nil else {
                    continue
                }
                for fault in port.faults?.active ?? [] where port.counters.status != .disabled { add(fault, at: end) }
                if statusChecked.insert(firstEnd(end)).inserted { checkStatus(firstEnd(end)) }
            }
        }
        // Links that have been down from the first poll on.
        for end in survey.portsDown where statusChecked.insert(firstEnd(end)).inserted { checkStatus(firstEnd(end)) }
    }

    private func agent(_ end: Endpoint) -> IPAddress { survey.inventory.devices[end.device].agent }

    /// The end at which a link's status is reported, whichever end has noticed a change first.
    private func firstEnd(_ end: Endpoint) -> Endpoint { min(end, survey.peers[end] ?? end) }

    /// nil if the port has no faults now.
    private func faultyPort(_ end: Endpoint) -> PortState? {
        current.indexOfAgent[agent(end)].flatMap { current[Endpoint(device: $0, ifIndex: end.ifIndex)] }
    }

    private mutating func append(_ problem: FabricProblem, at end: Endpoint) {
        var problem = problem
        if let (name, peer) = survey.link(at: end) { (problem.link, problem.peer) = (name, peer.map(survey.inventory.location)) }
        problems.append(problem)
    }

    private mutating func checkStatus(_ end: Endpoint) {
        let link = survey.link(at: end), ends = [end] + (survey.peers[end].map { [$0] } ?? [])
        // Servers add and remove virtual interfaces all the time.
        guard link != nil || !survey.inventory.devices[end.device].isHost else { return }
        let ports = ends.filter { !silent.contains(agent($0)) }.compactMap { faultyPort($0) ?? survey.inventory[$0] }
        let down = ports.map(\.counters).filter { $0.status == .down || $0.status == .disabled }
        if !down.isEmpty, let cause = [end, link?.peer].compactMap({ $0.map(agent) }).first(where: silent.contains) {
            linksDown[cause, default: 0] += 1
            return
        }
        let location = survey.inventory.location(end), peer = link?.peer.map(survey.inventory.location)
        let subject = peer.map { "The link between \(location) and \($0)" } ?? location.description
        let transitions = ports.map { $0.faults?.transitions ?? [] }.map { $0.filter { now - $0 <= PortFaults.transitionLifetime } }
        let isDisabled = down.contains { $0.status == .disabled }
        if let flaps = transitions.max(by: { $0.count < $1.count }), flaps.count >= PortProblems.flapsMin, !isDisabled {
            let problem = FabricProblem(
                .linkFlapping, link == nil ? .warning : .critical, at: location, start: flaps[0],
                "\(subject) has gone down or up \(flaps.count) times in 10 minutes",
                evidence: ["transitions": Double(flaps.count), "endsDown": Double(down.count)])
            append(problem, at: end)
        } else if let since = down.map(\.statusSince).min(), link != nil || !isDisabled && now - since <= PortProblems.edgeLifetime {
            let problem = FabricProblem(
                .linkDown, isDisabled ? .info : link == nil ? .warning : .critical, at: location, start: since,
                "\(subject) is \(isDisabled ? "administratively " : "")down", evidence: ["endsDown": Double(down.count)])
            append(problem, at: end)
        }
    }

    private mutating func add(_ fault: PortFault, at end: Endpoint) {
        // Both ends of a link see these; the sender reports them.
        let counterpart: PortFault.Kind? =
            fault.kind == .inputSaturation ? .outputSaturation : fault.kind == .pauseSent ? .pauseReceived : nil
        if let counterpart, survey.peers[end].flatMap(faultyPort)?.faults?.active.contains(where: { $0.kind == counterpart }) == true {
            return
        }
        append(fault.problem(at: survey.inventory.location(end)), at: end)
    }
}

extension PortFault {
    fileprivate func problem(at location: FabricProblem.Location) -> FabricProblem {
        let isInput = [.inputErrors, .inputDiscards, .inputSaturation, .pauseReceived, .receivePower].contains(kind)
        let direction = isInput ? "input" : "output", share = value / reference
        func problem(_ kind: FabricProblem.Kind, isCritical: Bool, _ text: String, _ evidence: KeyValuePairs<String, Double>)
            -> FabricProblem
        {
            FabricProblem(
                kind, isCritical ? .critical : .warning, at: location, variant: isInput ? "in" : "out", start: start, "\(location) \(text)",
                evidence: evidence)
        }
        switch kind {
        case .inputErrors, .outputErrors, .inputDiscards, .outputDiscards:
            let isError = kind == .inputErrors || kind == .outputErrors
            return problem(
                isError ? .errors : .discards, isCritical: share >= (isError ? 0.001 : 0.01) && value >= 10,
                "has \(value.brief) \(direction) \(isError ? "errors" : "discards") per second, \(share.percent) of its packets",
                ["packetsPerSecond": value, "percent": 100 * share])
        case .inputSaturation, .outputSaturation:
            return problem(
                .saturation, isCritical: false, "has an \(direction) utilization of \(share.percent)",
                ["utilization": 100 * share, "bitsPerSecond": value, "speed": reference])
        case .pauseReceived, .pauseSent:
            return problem(
                .pfcPause, isCritical: detail != 0 || reference >= 0.5,
                "\(isInput ? "receives" : "sends") \(value.brief) PFC pause frames per second\(detail != 0 ? " and reports a pause storm" : "")",
                ["framesPerSecond": value, "pausedPercent": isInput ? 100 * reference : .nan])
        case .receivePower, .transmitPower:
            return problem(
                .opticalPower, isCritical: share < 0.1,
                "\(isInput ? "receives" : "transmits") \(value.brief) µW on lane \(detail); expected \(reference.brief) µW",
                ["lane": Double(detail), "microwatts": value, "expectedMicrowatts": reference])
        }
    }
}
