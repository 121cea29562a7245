// The settings of `weir simulate --gpu`.

package final class GPUSimulationKeys: Sendable {
    static let shared = GPUSimulationKeys()
    /// The defaults that `gpu` changes.
    static let defaults = ["leaves": "2", "hosts": "6", "rate": "200000"]

    package let gpu = SettingKey<Bool>(
        "gpu", .boolean, default: false, for: [.simulate],
        help: """
            Simulate a rail-optimized RoCEv2 fabric. The defaults become 2 leaves per rail, 6 hosts per leaf and a \
            sampling rate of \
            200000. There are as many spines as hosts per leaf
            """)
    package let gpuRails = SettingKey<Int>(
        "gpu.rails", .integer(2...8), default: 4, for: [.simulate], help: "Number of GPUs and NICs per host")
    package let gpuJobs = SettingKey<[String]>(
        "gpu.jobs", .list(of: .text), default: [], for: [.simulate],
        help: """
            Jobs that share the hosts equally: ring, all-to-all or inference; one of each by default. Append, in \
            seconds, :step=N, \
            :checkpoint=N between checkpoints, :pause=N for each, :end=N, or :next=N for the step of a successor
            """)
    package let gpuTimestamps = SettingKey<Bool>(
        "gpu.timestamps", .boolean, default: true, for: [.simulate],
        help: "Add timestamps (record 1043) to packet samples")
    package let gpuHostAgents = SettingKey<Bool>(
        "gpu.host.agents", .boolean, default: true, for: [.simulate],
        help: "Report the names, NICs and GPU counters of hosts")
    package let gpuPFCReversed = SettingKey<Bool>(
        "gpu.pfc.reversed", .boolean, default: false, for: [.simulate],
        help: "Swap sent and received PFC frames, as hsflowd on SONiC does")

    var group: SettingGroup {
        SettingGroup("Simulated GPU fabric", gpu, gpuRails, gpuJobs, gpuTimestamps, gpuHostAgents, gpuPFCReversed)
    }
}
