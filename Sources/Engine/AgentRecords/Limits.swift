// Limits for the state of one agent.

/// Limits for one agent's state, against agents that invent data sources without end. Refusals are counted.
package enum Limits {
    /// Enough for the ports of the largest chassis and for containers.
    package static let sourcesPerAgent = 16_384
    /// Three kinds of samples for each data source.
    package static let instancesPerAgent = 3 * sourcesPerAgent
    /// One table for each structure and instance (queue, lane).
    package static let tablesPerAgent = 1_024
    package static let subAgentsPerAgent = 256
    /// Devices that claim to be the same sub-agent.
    package static let devicesPerSubAgent = 4
    /// Time without a datagram after which such a device is considered gone. Unit: nanoseconds.
    package static let deviceSilence: Int64 = 600_000_000_000
    package static let udpSourcesPerAgent = 16
    /// Named data sources of custom metrics, and metrics of each one.
    package static let customSourcesPerAgent = 256
    package static let customMetricsPerSource = 256
    /// Exceeded thresholds at the same time: one state per port, with `byFlow` one per flow.
    package static let thresholdStatesPerAgent = 16_384
    /// Addresses seen at edge ports within five minutes, each with its port.
    package static let hostSightingsPerAgent = 16_384
    /// MAC addresses of the machine and its guests within the longest lifetime of a value.
    package static let adaptersPerAgent = 16_384
    /// Unknown formats that a shard counts separately; the others share one count.
    package static let unknownFormats = 256
    /// Field names of custom flows that a shard remembers.
    package static let customKeys = 1_024
}
