// One fault at one location, with its time and its cause.

internal import AgentRecords
package import Bytes
package import JSON
internal import NetworkModel

extension PathVerdict {
    package struct Finding: Sendable {
        package let kind: String
        package internal(set) var severity: FabricProblem.Severity
        let location: FabricProblem.Location
        var summary: String
        package internal(set) var reason: String?
        var packetsPerSecond: Double?, incident: String?
        /// The port whose traffic is the cause, with the ifIndexes by which samples may name it.
        package internal(set) var congested: (port: Port, ifIndexes: [UInt32])?
        /// When the fault lasted or the congestion was worst, and the flows of that time.
        package var period: Range<Int64>?, flows: JSONValue?
        /// Whether only packet samples show it.
        var isBurst = false
        var affectsOutput: Bool?

        package var agent: IPAddress? { location.agent }

        /// The port whose counters show the fault; nil if it affects both directions.
        package var port: Port? {
            guard let agent, let ifIndex = location.ifIndex, let affectsOutput else { return congested?.port }
            return Port(agent: agent, ifIndex: ifIndex, isOutput: affectsOutput)
        }

        func describes(_ problem: FabricProblem) -> Bool {
            guard kind == problem.kind.rawValue, affectsOutput == problem.affectsOutput else { return false }
            guard isAt(problem.location) else { return false }
            // Congestion is listed for its worst period, and other faults for each occurrence.
            guard congested == nil, let period else { return true }
            return problem.start <= period.upperBound && problem.end ?? .max >= period.lowerBound
        }

        private func isAt(_ port: FabricProblem.Location) -> Bool {
            location.agent == port.agent && location.ifIndex == port.ifIndex
        }

        /// A finding without a time may be from any part of the interval.
        private func isExplained(by outage: Finding, pollingInterval: Int64) -> Bool {
            guard !isOutage, isAt(outage.location) else { return false }
            guard let period, let down = outage.period else { return true }
            // The port went down at some time since its previous poll.
            let cause: ClosedRange<Int64> = down.lowerBound - pollingInterval...down.upperBound
            return CauseRule.ownCable.onset(ofEffectsOf: cause, period: pollingInterval).overlaps(period)
        }

        /// Takes the incident, the severity and the time of one occurrence of the fault.
        mutating func merge(_ problem: FabricProblem, during interval: Range<Int64>) {
            incident = incident ?? problem.incident
            severity = max(severity, problem.severity)
            // Samples date congestion more precisely than polls do.
            guard congested == nil else { return }
            let start: Int64 = min(problem.start, period?.lowerBound ?? .max)
            let end: Int64 = max(problem.end ?? .max, period?.upperBound ?? start)
            period = (start..<end).clamped(to: interval)
        }

        /// The lowest is the most likely cause of harm to the traffic.
        func rank(beside outages: [Finding], pollingInterval: Int64) -> (tier: Int, position: Int) {
            let isDrop: Bool = kind == "drops"
            // Bridges drop flooded copies without a reason.
            let isStrayDrop: Bool = isDrop && congested == nil && (severity < .critical || reason == "unknown")
            let isOnFailedCable: Bool = outages.contains { isExplained(by: $0, pollingInterval: pollingInterval) }
            if isStrayDrop || isOnFailedCable { return (2, 0) }
            return (severity == .critical ? 0 : 1, isDrop ? 0 : isOutage ? 1 : 2)
        }

        var isOutage: Bool { CauseRule.ownCable.causes.contains { $0.rawValue == kind } }

        package var lacksReason: Bool { kind == "discards" && reason == nil }

        /// Takes the reason for a port's discards from the drops of all flows at its switch.
        package mutating func explain(by drops: [Drop]) {
            guard
                let main = drops.filter({ $0.isEgress && $0.port == location.ifIndex }).groups(by: \.reason).first?
                    .first
            else { return }
            reason = main.reason
            summary += ": \(PathVerdict.cause(main.reason))"
        }

        var json: JSONValue {
            .members([
                "kind": .string(kind), "severity": .string(severity.rawValue), "summary": .string(summary),
                "location": location.json,
                "reason": reason.map(JSONValue.string), "packetsPerSecond": .known(packetsPerSecond),
                "incident": incident.map(JSONValue.string), "flows": flows,
                "from": period.map { .time($0.lowerBound) }, "to": period.map { .time($0.upperBound) },
            ])
        }
    }
}
