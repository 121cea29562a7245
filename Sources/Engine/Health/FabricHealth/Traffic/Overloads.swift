// Relates full ports to the traffic that fills them. One transfer can fill every link of its path, and is one fault.

package import AgentRecords
internal import Bytes
internal import NetworkModel

package struct Overloads: Sendable {
    /// One direction of a port, during one overload.
    package struct Port: Hashable, Sendable {
        package let port: SwitchPort
        package let isOutput: Bool
        /// Otherwise the traffic of a host does not explain its discards.
        package let isBusy: Bool
        let start: Int64
    }

    /// nil unless samples are being read.
    fileprivate var traffic: [Port: [String]]?

    /// The mean utilization from which the load is a likely reason for a full queue.
    package static let busy: Float = 0.5
    fileprivate static let portsPerRead = 64

    mutating func note(_ found: [Port: [String]], current: [Port]) {
        let known = current.compactMap { port in (found[port] ?? traffic?[port]).map { (port, $0) } }
        traffic = Dictionary(known) { $1 }
    }

    func traced(_ problems: [FabricProblem], in report: FabricReport) -> [FabricProblem] {
        guard let traffic else { return problems }
        let overloaded = Dictionary(grouping: report.overloadedPorts, by: \.port)
        return problems.map { problem in
            guard CauseRule.sharedTraffic.explains(problem.kind) else { return problem }
            guard let agent = problem.location.agent, let ifIndex = problem.location.ifIndex else { return problem }
            let isOutput = !problem.id.hasSuffix(":in")
            guard let port = overloaded[SwitchPort(agent, ifIndex)]?.first(where: { $0.isOutput == isOutput }) else {
                return problem
            }
            var traced = problem
            traced.traffic = traffic[port] ?? []
            let isUnread = traffic[port] == nil && report.time - port.start < CauseRule.sharedTraffic.wait.length()
            if isUnread, overloaded.count > 1 { traced.isSymptom = true }
            return traced
        }
    }
}

extension FabricReport {
    /// The overloaded ports whose traffic is not known yet, the latest first.
    package var unreadOverloads: [Overloads.Port] {
        let unread = overloadedPorts.filter { overloads.traffic?[$0] == nil }
        return Array(unread.ordered { $0.start > $1.start }.prefix(Overloads.portsPerRead))
    }

    var overloadedPorts: [Overloads.Port] {
        var found: [Overloads.Port] = []
        for device in faulty.devices {
            for state in device.ports where state.counters.status == .up {
                func start(of kind: PortFault.Kind) -> Int64? {
                    guard CauseRule.sharedTraffic.causes.contains(kind.problemKind) else { return nil }
                    return state.faults?.active.first { $0.kind == kind }?.start
                }
                let port = SwitchPort(device.agent, state.ifIndex)
                let isBusy = state.counters.outputRate >= Overloads.busy * state.counters.speed
                if let start = start(of: .outputSaturation) ?? start(of: .outputDiscards) {
                    found.append(Overloads.Port(port: port, isOutput: true, isBusy: isBusy, start: start))
                }
                if let start = start(of: .inputSaturation) {
                    found.append(Overloads.Port(port: port, isOutput: false, isBusy: true, start: start))
                }
            }
        }
        return found
    }
}
