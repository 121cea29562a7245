// Follows PFC pauses to where they start. They travel against the traffic: a switch that is paused at an egress port
// pauses the neighbors that send to it.

internal import AgentRecords
internal import Bytes

struct PauseOrigins {
    private let report: FabricReport
    /// The ports of each switch that receive pauses, the one with the most first.
    private var paused: [Int: [Endpoint]] = [:]
    /// The devices that have these adapters; only while there are pauses.
    private var owners: [MACAddress: Int] = [:]

    init(_ report: FabricReport) {
        self.report = report
        for device in report.faulty.devices {
            guard let index = report.survey.inventory.indexOfAgent[device.agent] else { continue }
            let faults = device.ports.compactMap { port in
                port.faults?.active.first { $0.kind == .pauseReceived }.map { (ifIndex: port.ifIndex, rate: $0.value) }
            }
            paused[index] = faults.ordered { $0.rate > $1.rate }.map { Endpoint(device: index, ifIndex: $0.ifIndex) }
        }
        guard paused.values.contains(where: { !$0.isEmpty }) else { return }
        for (index, device) in report.survey.inventory.devices.enumerated() where device.hasNICs {
            for adapter in device.adapters { owners[adapter.mac] = index }
        }
    }

    /// Adds the origin to a `pfc_pause` problem. Pauses that run in a cycle have none.
    func traced(_ problem: FabricProblem) -> FabricProblem {
        let survey = report.survey
        guard CauseRule.backpressure.explains(problem.kind, by: .pfcPause), let agent = problem.location.agent,
            var port = problem.location.ifIndex.flatMap({ survey.inventory.endpoint(agent, $0) })
        else { return problem }
        var problem = problem
        var isReceiving = problem.id.hasSuffix(":in")
        var visited: Set<Int> = []
        if survey.hasRDMA { problem.subjects += [agent, problem.peer?.agent].compactMap { $0.map(Subject.pauses) } }
        while true {
            if isReceiving {
                guard let sender = survey.link(at: port)?.peer,
                    !survey.inventory.devices[sender.device].hasNICs || paused[sender.device]?.isEmpty == false
                else { break }
                (port, isReceiving) = (sender, false)
            } else {
                guard visited.insert(port.device).inserted else { return problem }
                let own = survey.inventory.physicalPorts(port)
                guard let egress = paused[port.device]?.first(where: { !own.contains($0) }) else { break }
                (port, isReceiving) = (egress, true)
            }
        }
        let origin = survey.inventory.location(port)
        problem.origin = FabricProblem.Origin(location: origin, isNeighbor: isReceiving)
        if survey.hasRDMA, let source = origin.agent {
            problem.subjects.append(Subject.pauses(source))
            let wait: Int64 = CauseRule.backpressure.wait.length(period: report.liveness.pollingInterval(source))
            if !isReceiving, report.time - problem.start < wait { problem.isSymptom = true }
        }
        if isReceiving, let host = survey.inventory[port].flatMap({ owners[$0.frames.pair.remote] }) {
            problem.summary += "; the pauses start behind \(origin), at \(survey.inventory.names[host])"
        } else if origin != problem.location, origin != problem.peer {
            problem.summary += "; the pauses start \(isReceiving ? "behind" : "at") \(origin)"
        }
        return problem
    }
}
