// Combines the responses of shards into reports. Shards forget an agent soon after its last datagram, so this remembers silent switches.

internal import Bytes
package import NetworkTopology
package import ShardEngine

package struct FabricReport: Sendable {
    /// Unit: nanoseconds since the Unix epoch.
    package let time: Int64
    /// Ranked.
    package let problems: [FabricProblem]
    /// Whether all shards responded. Otherwise problems may be missing.
    package let isComplete: Bool
    /// Whether agents have reported for long enough that their problems would be known.
    package let isSettled: Bool
    package fileprivate(set) var survey: FabricSurvey
}

package struct FabricTracker: Sendable {
    package private(set) var report: FabricReport
    private var survey: FabricSurvey {
        _read { yield report.survey }
        _modify { yield &report.survey }
    }
    /// The last time at which a shard was missing or had lost its state. Unit: nanoseconds since the Unix epoch.
    private var lastGap: Int64 = 0

    /// How long a silent switch is reported. Unit: nanoseconds.
    private static let silenceMax: Int64 = 86_400_000_000_000
    /// Bounds the memory that forged agent addresses can occupy.
    private static let absentPortsMax = 200_000

    package init() {
        let survey = FabricSurvey([], isComplete: false, topology: .empty, reported: [], after: nil, at: 0)
        report = FabricReport(time: 0, problems: [], isComplete: false, isSettled: false, survey: survey)
    }

    /// Called with each page of the next survey, whose ports replace those of the last one: the fabric is then in memory only once.
    /// A silent switch retains its last known ports.
    package mutating func replacePorts(of devices: [DeviceState], at now: Int64) {
        for device in devices where !device.isSilent(at: now) {
            if let index = survey.inventory.indexOfAgent[device.agent] { survey.inventory.devices[index].ports = device.ports }
        }
    }

    /// Repeats the checks that need all ports. Call `update` next.
    /// - Parameter devices: with all their ports, ordered by agent.
    package mutating func survey(
        _ devices: [DeviceState], isComplete: Bool, topology: Topology, reported: [ReportedNeighbor] = [], at now: Int64
    ) {
        // The names of a silent switch expire before the switch does.
        let devices = devices.map { device in
            guard device.isSilent(at: now), var known = survey.inventory.indexOfAgent[device.agent].map({ survey.inventory.devices[$0] }),
                known.hostName != nil, device.hostName == nil
            else { return device }
            known.lastArrival = device.lastArrival
            return known
        }
        let present = Set(devices.map(\.agent))
        var room = FabricTracker.absentPortsMax
        let absent = survey.inventory.devices.filter { device in
            guard !present.contains(device.agent), !device.isHost, device.pollingInterval > 0,
                (0...FabricTracker.silenceMax).contains(now - device.lastArrival)
            else { return false }
            room -= max(device.ports.count, 10)
            return room >= 0
        }
        let all = absent.isEmpty ? devices : (devices + absent).ordered { $0.agent < $1.agent }
        // A switch whose name has appeared under a new address since it fell silent has changed its address.
        let appeared = Dictionary(devices.compactMap { device in device.hostName.map { ($0, device.firstArrival) } }, uniquingKeysWith: max)
        survey = FabricSurvey(
            all.filter { device in !device.isSilent(at: now) || device.hostName.flatMap { appeared[$0] } ?? 0 <= device.lastArrival },
            isComplete: isComplete, topology: topology, reported: reported, after: survey, at: now)
        survey.removeSeries()
    }

    /// - Parameters:
    ///   - devices: with at least their faulty ports, ordered by agent.
    ///   - isWarming: whether a shard has lost its state recently.
    package mutating func update(_ devices: [DeviceState], isComplete: Bool, isWarming: Bool = false, at now: Int64) {
        if !isComplete || isWarming { lastGap = now }
        var isPresent = [Bool](repeating: false, count: survey.inventory.devices.count)
        for device in devices {
            guard let index = survey.inventory.indexOfAgent[device.agent] else { continue }
            isPresent[index] = true
            survey.inventory.devices[index].lastArrival = device.lastArrival
            if device.pollingInterval > 0 { survey.inventory.devices[index].pollingInterval = device.pollingInterval }
        }
        let wasSilent = Set(report.problems.filter { $0.kind == .switchSilent }.map(\.location.agent))
        let silent = zip(survey.inventory.devices, isPresent).filter { device, isPresent in
            guard device.isSilent(at: now), !device.isHost || device.node != nil else { return false }
            // An agent that is missing together with its shard may still be sending.
            return isPresent || wasSilent.contains(device.agent) || now - lastGap > 3 * device.pollingInterval
        }.map(\.0)
        let ports = PortProblems(devices, survey, silent: Set(silent.map(\.agent)), at: now)
        let switches = silent.map { device in
            let location = survey.inventory.location(agent: device.agent, ifIndex: nil), down = ports.linksDown[device.agent] ?? 0
            return FabricProblem(
                .switchSilent, .critical, at: location, start: device.lastArrival,
                "\(location) has stopped sending sFlow\(down > 0 ? ", and its neighbors report \(down) of its links down" : "")",
                evidence: ["pollingSeconds": (Double(device.pollingInterval) / 1e9).rounded(), "linksDown": Double(down)])
        }
        report = FabricReport(
            time: now, problems: (switches + ports.problems + survey.problems).ranked, isComplete: isComplete && survey.isComplete,
            isSettled: !isWarming && devices.contains { $0.pollingInterval > 0 && now - $0.firstArrival >= 3 * $0.pollingInterval },
            survey: survey)
    }
}
