// Assigns NICs to jobs. A workload that owns both ends of a connection is the job. Otherwise the time of each server is
// divided into runs, each with its own connections, and the runs that exchange data are one job.

internal import Bytes
internal import RDMAScans

struct JobGrouping {
    struct Job {
        let number: Int
        /// nil for an inferred job.
        let workload: String?
        let samples: Int
        /// In order, and not empty.
        let nics: [IPAddress]
    }

    /// The one with the most samples first.
    private(set) var jobs: [Job] = []
    /// Lacks the addresses that are in no job.
    private(set) var jobOfNIC: [IPAddress: Assignment] = [:]

    private static let samplesMin = 10
    private static let idleSecondsMin = 2

    init(_ scan: RDMAScan, hostOfNIC: [IPAddress: IPAddress], storage: Set<IPAddress>, _ owners: Owners) async throws {
        var numbering = Numbering<IPAddress>()
        var servers: [IPAddress: Int] = [:]
        for nic in scan.addresses.keys where !storage.contains(nic) {
            servers[nic] = numbering.number(hostOfNIC[nic] ?? nic)
        }
        let activity = try await scan.activity(servers: servers, owners: owners.byNIC)
        // Workloads have their numbers, and runs follow.
        var groupCount = owners.workloads.count
        let runs = activity.servers.mapValues { Self.runs(of: $0, scan.bins, count: &groupCount) }
        var groups: [IPAddress: Assignment] = [:]
        for nic in scan.addresses.keys {
            // A workload that exchanges nothing with itself, such as a single pod, is only a part of a job.
            let owner = owners.byNIC[nic]?.map { activity.workloads.contains($0) ? $0 : Assignment.unassigned }
            let run = servers[nic].flatMap { runs[$0] } ?? Assignment()
            groups[nic] = owner?.falling(backOn: run) ?? run
        }
        let members = try await scan.members(of: groups, joinable: owners.workloads.count..<groupCount)
        assign(groups, members, workloads: owners.workloads.values)
    }

    /// The next job has new queue pairs. That shows only if a former one had enough samples to be missed.
    private static func runs(of activity: ServerActivity, _ bins: TimeBins, count: inout Int) -> Assignment {
        var runs = Assignment(count)
        count += 1
        var lastConnected = 0
        var hasVisibleEnd = false
        for second in 0...bins.count / binsPerSecond where activity.connected.contains(second) {
            if hasVisibleEnd, second - lastConnected > idleSecondsMin {
                runs.assign(count, from: second * binsPerSecond)
                count += 1
                hasVisibleEnd = false
            }
            lastConnected = second
            hasVisibleEnd = hasVisibleEnd || activity.ends.contains(second)
        }
        return runs
    }

    private mutating func assign(_ groups: [IPAddress: Assignment], _ members: GroupMembers, workloads: [String]) {
        var components = members.components
        var samples: [Int: Int] = [:]
        for (group, count) in members.samples { samples[components.root(of: group), default: 0] += count }
        samples = samples.filter { $0.value >= Self.samplesMin }
        var nics: [Int: [IPAddress]] = [:]
        for (nic, joined) in members.groups {
            let assignment = groups[nic]?.map { group in
                guard group >= 0, joined.contains(group) else { return Assignment.unassigned }
                let job = components.root(of: group)
                guard samples[job] != nil else { return Assignment.unassigned }
                if nics[job]?.last != nic { nics[job, default: []].append(nic) }
                return job
            }
            if assignment?.isEmpty == false { jobOfNIC[nic] = assignment }
        }
        jobs = nics.map { number, nics in
            let workload = number < workloads.count ? workloads[number] : nil
            return Job(number: number, workload: workload, samples: samples[number] ?? 0, nics: nics.sorted())
        }
        jobs = jobs.ordered { ($1.samples, $0.nics[0]) < ($0.samples, $1.nics[0]) }
    }
}
