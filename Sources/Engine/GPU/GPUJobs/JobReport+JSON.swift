// Jobs as the API returns them.

package import AgentRecords
internal import Bytes
package import FabricHealth
internal import History
package import JSON
internal import RDMAScans

/// PFC frames per second.
package typealias PauseRates = [SwitchPort: (sent: Double?, received: Double?)]

package struct JobSelection: Sendable {
    let page: ListPage
    /// Whether jobs are ordered by status, and the ports of one job by their problems and pauses.
    package var isRanked = false
    /// Whether addresses and hosts are omitted.
    package var isBrief = false
    /// Unless they are ranked, the jobs with exactly this ID, host or address come first.
    package var preferredText: String?
    /// Only the jobs with a NIC at such a port; nil for all.
    package var includesPort: (@Sendable (SwitchPort) -> Bool)?

    package init(page: ListPage = ListPage()) { self.page = page }
}

extension JobReport {
    package var survey: FabricSurvey { environment.report.survey }

    package func json(_ selection: JobSelection) -> JSONValue {
        let suspects = suspects
        var matching = jobs.filter { isSelected($0, by: selection) }
        if let text = selection.preferredText?.lowercased() {
            func isExact(_ job: GPUJob) -> Bool { searchedTexts(of: job).contains { $0.lowercased() == text } }
            matching = matching.filter(isExact) + matching.filter { !isExact($0) }
        }
        var statuses = JSONObject()
        var ranked: [GPUJob] = []
        for status in GPUJob.Status.allCases {
            let found = matching.filter { $0.status == status }
            statuses.set(status.rawValue, .count(found.count))
            ranked += found.ordered { $0.id < $1.id }
        }
        let listed = selection.page.part(of: selection.isRanked ? ranked : matching).map { job -> JSONValue in
            let summary = summary(of: job, suspects)
            return .object(selection.isBrief ? summary.without("addresses").without("hosts") : summary)
        }
        var object = coverage
        object.set("count", .count(matching.count))
        object.set("statuses", .object(statuses))
        object.set("jobs", .array(listed))
        return .object(object)
    }

    private func isSelected(_ job: GPUJob, by selection: JobSelection) -> Bool {
        if let includesPort = selection.includesPort, !job.nics.flatMap(\.ports).contains(where: includesPort) {
            return false
        }
        return selection.page.matches(searchedTexts(of: job))
    }

    private func searchedTexts(of job: GPUJob) -> [String] {
        let hosts = job.hosts.map(name(ofHost:))
        let addresses = job.nics.map(\.address.description)
        return [job.id, job.status.rawValue] + hosts + addresses
    }

    package func json(of job: GPUJob, pauses: PauseRates, _ selection: JobSelection) -> JSONValue {
        var object = coverage
        let traffic = job.traffic
        let seconds = Double(traffic.trend.step) / 1e9
        func trend(_ value: (TrafficTotals) -> Double?) -> JSONValue {
            series(traffic.trend.points.map(value), from: traffic.trend.start, step: traffic.trend.step)
        }
        let steps = job.steps.measurements.map { step -> JSONValue in
            let times = [step.bins.lowerBound, step.bins.upperBound].map {
                JSONValue.time(job.active.lowerBound + Int64($0) * binLength)
            }
            return .members(["from": times[0], "to": times[1], "seconds": .rounded(step.seconds)])
        }
        let bursts = traffic.bursts.bytes.map { 8 * Double($0) * Double(binsPerSecond) }
        let details = JSONValue.members([
            "series": .members([
                "bursts": series(bursts, from: traffic.bursts.start, step: binLength),
                "bitsPerSecond": trend { 8 * $0.bytes / seconds },
                "storageBitsPerSecond": trend { 8 * $0.externalBytes / seconds }, "ecnPercent": trend(\.markedPercent),
                "cnpPerSecond": trend { $0.notifications / seconds },
                "gpuUtilization": gpuSeries(of: job) { $0.utilization },
                "gpuWatts": gpuSeries(of: job) { $0.watts },
            ]),
            "steps": .array(steps),
        ])
        var summary = summary(of: job, suspects)
        if selection.isBrief { summary = summary.without("addresses").without("hosts") }
        for part in [summary, details.object, lists(of: job, pauses, selection).object] {
            for member in part?.members ?? [] { object.set(member.name, member.value) }
        }
        return .object(object)
    }

    private func lists(of job: GPUJob, _ pauses: PauseRates, _ selection: JobSelection) -> JSONValue {
        func name(_ port: SwitchPort) -> String {
            environment.report.location(agent: port.agent, ifIndex: port.ifIndex).description
        }
        func texts(_ nic: GPUJob.NIC) -> [String?] { [nic.address.description, nic.host.map(self.name(ofHost:))] }
        func pauseRate(_ port: SwitchPort) -> Double { (pauses[port]?.sent ?? 0) + (pauses[port]?.received ?? 0) }
        let page = selection.page
        let servers = job.hosts.filter { page.matches([self.name(ofHost: $0), $0.description]) }
        let nics = job.nics.filter { page.matches(texts($0) + $0.ports.map(name)) }
        let nicAt = Dictionary(job.nics.flatMap { nic in nic.ports.map { ($0, nic) } }) { $1 }
        let all = job.pathPorts(in: survey).ordered()
        var ports = all.filter { port in
            page.matches([name(port), survey.link(at: port)?.peer.map(name)] + (nicAt[port].map(texts) ?? []))
        }
        if selection.isRanked {
            var faulty: Set<SwitchPort> = []
            for location in suspects.problems(on: job).map(\.location) {
                if let agent = location.agent, let ifIndex = location.ifIndex {
                    faulty.insert(SwitchPort(agent, ifIndex))
                }
            }
            let ranks: [(Int, Double)] = ports.map { (faulty.contains($0) ? 1 : 0, pauseRate($0)) }
            ports = ports.indices.ordered { ranks[$0] > ranks[$1] }.map { ports[$0] }
        }
        return .members([
            "servers": .array(page.part(of: servers).map(json(ofHost:))),
            "nics": .array(page.part(of: nics).map(json(of:))),
            "ports": .array(page.part(of: ports).map { json(of: $0, nic: nicAt[$0], job.traffic, pauses) }),
            "portCounts": .members([
                "all": .count(all.count), "matching": .count(ports.count),
                "withPfcCounters": .count(all.count { pauses[$0] != nil }),
                "withPauses": .count(all.count { pauseRate($0) > 0 }),
            ]),
        ])
    }

    /// The mean load of the hosts that report, and the power of all hosts if each reports it.
    package func gpus(of job: GPUJob) -> (utilization: Double?, watts: Double?) {
        job.status == .ended ? (nil, nil) : gpus(job.hosts, at: interval.upperBound)
    }

    private func gpus(_ hosts: [IPAddress], at time: Int64) -> (utilization: Double?, watts: Double?) {
        let readings = hosts.compactMap { environment.hosts.byAgent[$0]?.reading(at: time) }
        let watts = readings.compactMap(\.watts)
        guard !readings.isEmpty else { return (nil, nil) }
        return (
            readings.reduce(0) { $0 + $1.utilization } / Double(readings.count),
            watts.count == hosts.count ? watts.reduce(0, +) : nil
        )
    }

    private func gpuSeries(of job: GPUJob, _ value: ((utilization: Double?, watts: Double?)) -> Double?) -> JSONValue {
        let step = max(10 * second, Int64(interval.count) / 120)
        let hosts = job.hosts
        let times = stride(from: interval.lowerBound + step, through: interval.upperBound, by: Int(step))
        return series(times.map { value(gpus(hosts, at: $0)) }, from: interval.lowerBound, step: step)
    }

    private var suspects: Suspects { Suspects(environment.report, collisions: findings.collisions) }

    private var coverage: JSONObject {
        let gaps = gaps.ranges.map { JSONValue.members(["from": .time($0.lowerBound), "to": .time($0.upperBound)]) }
        return JSONValue.members([
            "from": .time(interval.lowerBound), "to": .time(interval.upperBound), "current": .bool(isCurrent),
            "oneIn": .count(oneIn),
            "truncated": .bool(isTruncated), "gaps": .array(gaps),
        ]).object ?? JSONObject()
    }

    private func summary(of job: GPUJob, _ suspects: Suspects) -> JSONObject {
        let traffic = job.traffic
        let gpus = gpus(of: job)
        var problems: [String] = []
        var problemCount = 0
        if isCurrent, job.status != .ended {
            let onPaths = suspects.problems(on: job)
            problemCount = onPaths.count
            problems =
                suspects.problem(of: job).map { [$0.id] + ($0.job?.suspects ?? []) }
                ?? onPaths.prefix(Suspects.listedMax).map(\.id)
        }
        return JSONValue.members([
            "id": .string(job.id), "name": .string(job.id), "source": .string(job.isWorkload ? "workload" : "inferred"),
            "addresses": .array(job.nics.map { .string($0.address.description) }),
            "hosts": .array(job.hosts.map(name(ofHost:)).ordered().map(JSONValue.string)),
            "addressCount": .count(job.nics.count), "hostCount": .count(job.hosts.count),
            "bitsPerSecond": .rounded(traffic.bitsPerSecond),
            "stepSeconds": .rounded(job.stepSeconds), "ecnPercent": .rounded(traffic.ecnPercent),
            "status": .string(job.status.rawValue),
            "problems": .array(problems.map(JSONValue.string)), "reason": job.reason.map(JSONValue.string),
            "problemCount": problemCount > Suspects.listedMax ? .count(problemCount) : nil,
            "baselineSeconds": .rounded(job.baselineSeconds),
            "storageBitsPerSecond": .rounded(traffic.storageBitsPerSecond),
            "cnpPerSecond": .rounded(traffic.cnpPerSecond), "nakSamples": .count(traffic.nakSamples),
            "gpuUtilization": .rounded(gpus.utilization), "gpuWatts": .rounded(gpus.watts),
            "samples": .count(traffic.samples),
            "timestamps": .bool(traffic.hasTimestamps), "firstSeen": .time(job.active.lowerBound),
            "lastSeen": .time(job.active.upperBound),
        ]).object ?? JSONObject()
    }

    private func name(ofHost agent: IPAddress) -> String { environment.hosts.byAgent[agent]?.name ?? agent.description }
    private func location(_ port: SwitchPort) -> JSONValue {
        environment.report.location(agent: port.agent, ifIndex: port.ifIndex).json
    }

    private func json(ofHost agent: IPAddress) -> JSONValue {
        let reading = environment.hosts.byAgent[agent]?.reading(at: interval.upperBound)
        return .members([
            "name": .string(name(ofHost: agent)), "agent": .string(agent.description),
            "gpuUtilization": .rounded(reading?.utilization),
            "gpuWatts": .rounded(reading?.watts), "gpuProcesses": .rounded(reading?.processes),
        ])
    }

    private func json(of nic: GPUJob.NIC) -> JSONValue {
        .members([
            "address": .string(nic.address.description), "host": nic.host.map { .string(name(ofHost: $0)) },
            "ports": .array(nic.ports.map(location)),
        ])
    }

    private func json(of port: SwitchPort, nic: GPUJob.NIC?, _ traffic: JobTraffic, _ pauses: PauseRates) -> JSONValue {
        let link = survey.link(at: port)
        return .members([
            "location": location(port), "link": link.map { .string($0.name) }, "peer": link?.peer.map(location),
            "address": nic.map { .string($0.address.description) }, "host": nic?.host.map { .string(name(ofHost: $0)) },
            "sentBitsPerSecond": .rounded(traffic.outputs[port].flatMap { traffic.rate(8 * $0) }),
            "pfcSentPerSecond": .rounded(pauses[port]?.sent), "pfcReceivedPerSecond": .rounded(pauses[port]?.received),
        ])
    }

    private func series(_ points: [Double?], from start: Int64, step: Int64) -> JSONValue {
        let values = points.enumerated().map { index, value -> JSONValue in
            let time = start + Int64(index) * step
            return gaps.overlaps(time..<time + step) ? .null : .rounded(value)
        }
        return .members(["from": .time(start), "step": .time(step), "points": .array(values)])
    }
}

extension JSONValue {
    /// null for an unknown value.
    fileprivate static func rounded(_ value: Double?) -> JSONValue {
        .known(value.map { $0 > 1e6 ? $0.rounded() : ($0 * 1_000).rounded() / 1_000 }) ?? .null
    }
}
