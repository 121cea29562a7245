// Checks the links of a verdict for silent loss, so that the result does not depend on an incident.

internal import Bytes
internal import AgentRecords

extension PathVerdict {
    static let unmeasuredLoss: String = "Silent loss cannot be measured on the link to"

    /// The ends at which the traffic arrives from another switch.
    private var receivingEnds: [Endpoint] {
        let inputs = ports.filter { !$0.isOutput }.compactMap { survey.inventory.endpoint($0.agent, $0.ifIndex) }
        return Set(inputs.compactMap(survey.switchLinkEnd)).ordered()
    }

    package func comparableLinks(despite problems: [FabricProblem], during interval: Range<Int64>) -> [RecordedLink] {
        let obstacles = Findings(
            problems.filter { RecordedLink.incomparable.contains($0.kind) }, during: interval, survey)
        return receivingEnds.compactMap { RecordedLink(towards: $0, in: survey) }.filter { $0.isClear(of: obstacles) }
    }

    /// Call it after the known problems are added.
    package mutating func add(measured links: [RecordedLink], during interval: Range<Int64>) {
        var unknown: Set<NetworkLocation> = Set(receivingEnds.map(survey.inventory.location))
        for link in links {
            if link.hasDeficit { silence = silence ?? "\(link.receiver) counted fewer packets than were sent to it" }
            for result in link.results(during: interval) where result != .unknown {
                unknown.remove(link.receiver)
                guard var problem = result.problem else { continue }
                let period: Range<Int64> = problem.period.clamped(to: interval)
                (problem.start, problem.end) = (period.lowerBound, period.upperBound)
                add(measured: problem)
            }
        }
        if let slot = links.first?.slotLength, slot > RecordedLink.slotLengthMin {
            let minutes: Int64 = Int64(LossWindow.lengths[0]) * slot / (60 * second)
            unchecked.append("Silent loss of less than \(minutes) minutes may show only in a shorter interval")
        }
        let lossy = findings.filter { $0.kind == .silentLoss }.map(\.location)
        note(Self.unmeasuredLoss, unknown.subtracting(lossy).map(\.description))
        if unknown.isEmpty, lossy.isEmpty { detectableLossShare = links.compactMap(\.detectableShare).max() }
    }
}

extension FabricSurvey {
    /// The port or its LAG, if that is the end of a link between two switches.
    func switchLinkEnd(at port: Endpoint) -> Endpoint? {
        guard let peer = link(at: port)?.peer else { return nil }
        return inventory.devices[port.device].isHost || inventory.devices[peer.device].isHost ? nil : peers[peer]
    }
}
