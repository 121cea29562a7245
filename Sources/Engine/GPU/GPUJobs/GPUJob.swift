// A group of NICs that exchange RDMA, with what their samples show.

package import AgentRecords
internal import Bytes
package import FabricHealth
internal import HostLocation
package import Workloads

/// What the analysis needs beside the samples.
package struct JobEnvironment: Sendable {
    let report: FabricReport
    let hosts: GPUHosts
    let workloads: WorkloadTable

    package init(report: FabricReport, hosts: GPUHosts, workloads: WorkloadTable) {
        (self.report, self.hosts, self.workloads) = (report, hosts, workloads)
    }

    var hasWorkloads: Bool { workloads.count > 0 }

    /// The name of the workload that owns a NIC. The table learns the addresses of a host only some time after it is
    /// assigned.
    func owner(of address: IPAddress, host agent: IPAddress?, at time: Int64) -> String? {
        if let owner = workloads.owner(of: address, at: time) { return owner.name }
        guard let name = agent.flatMap({ hosts.agents.byAddress[$0]?.hostName }) else { return nil }
        return workloads.owner(ofHost: name, at: time)?.name
    }
}

package struct GPUJob: Sendable {
    package enum Status: String, CaseIterable, Sendable { case stalled, slowed, running, unknown, ended }

    struct NIC: Sendable {
        let address: IPAddress
        /// The agent of its host.
        let host: IPAddress?
        let ports: [SwitchPort]
    }

    /// The workload's name, or `rdma-` and the lowest address.
    package internal(set) var id: String
    package let isWorkload: Bool
    /// Ordered by address.
    let nics: [NIC]
    /// The ports that its packets have entered or left by.
    var ports: Set<SwitchPort>
    /// Its first and last data sample, without `Retransmissions`.
    var active: Range<Int64>
    /// The time of its tenth data sample from the end.
    let lastExchange: Int64
    /// Ten samples within this time end its stall.
    let exchangeLength: Int64
    /// A silence that is this long is neither the gap between two bursts nor a lack of samples.
    let silenceLimit: Int64
    /// Whether it has exchanged data in most of at least three minutes.
    var isSustained: Bool
    /// The length of the longest pause that reaches into the last 40 seconds.
    let recentPause: Int64
    /// Its bins count from the start of `active`.
    let steps: StepTimes
    /// When it last exchanged much more with storage than it does while it trains.
    let lastCheckpoint: Int64?
    package internal(set) var traffic: JobTraffic

    package internal(set) var status = Status.running
    /// The evidence for the status, unless it exchanges data as usual.
    var reason: String?
    package internal(set) var baselineSeconds: Double?
    var slowedSince: Int64?
    /// Why its current silence was found to be a stall. This outlasts a gap in the evidence.
    var stallReason: String?
    var collisionSampling = HashCollisions.Sampling.sufficient
    /// Whether its baseline is from samples that are lost.
    var hasLostSamples = false
    /// Whether those had a step.
    var hadStep = false
    /// False if it is only remembered.
    var isMeasured = true
    var suspectMemory = SuspectMemory()

    package var stepSeconds: Double? { steps.seconds }
    package var nicCount: Int { nics.count }
    var trains: Bool { hadStep || !steps.measurements.isEmpty }
    var mayHideCollisions: Bool { collisionSampling == .downsampled }
    var hosts: [IPAddress] { Set(nics.compactMap(\.host)).ordered() }

    /// Whether the later samples of another job on its NICs are so rare that they are probably retransmissions.
    /// Unlike `Retransmissions`, this also works after the job's own traffic has left the window.
    func remainsSilent(despite other: GPUJob) -> Bool {
        guard status != .ended, other.id == id || !other.isWorkload,
            other.active.upperBound > active.upperBound,
            other.lastExchange < max(active.upperBound, other.active.upperBound - exchangeLength),
            !other.steps.current.contains(where: {
                other.active.lowerBound + Int64($0.bins.lowerBound) * binLength > active.upperBound
            })
        else { return false }
        let own = Set(nics.map(\.address))
        return 2 * other.nics.count { own.contains($0.address) } >= other.nics.count
    }

    /// The ports at both ends of the links that it uses, with the members of LAGs.
    package func pathPorts(in survey: FabricSurvey) -> Set<SwitchPort> {
        let ends = ports.union(ports.compactMap { survey.link(at: $0)?.peer })
        return ends.union(ends.flatMap(survey.members))
    }
}
