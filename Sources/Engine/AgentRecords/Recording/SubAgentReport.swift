// What one sub-agent has delivered within a few seconds. The network model turns these reports into its coverage.

package struct SubAgentReport: Sendable, BitwiseCopyable {
    /// Packets, and bytes.
    package typealias Traffic = SIMD2<Double>

    /// How the first datagram relates to those of the previous report.
    package enum Continuity: Sendable, BitwiseCopyable {
        case continued
        /// The shard does not remember earlier datagrams, or the sequence numbers have started over.
        case unknown(uptimeMilliseconds: UInt32)
    }

    /// What the packet samples stand for.
    package var sampled = Traffic.zero
    /// The least that they should stand for according to the port counters.
    package var counted = Traffic.zero
    /// The start of the earliest polling interval in `counted`. Unit: nanoseconds since the Unix epoch.
    package var countedSince = Int64.max
    /// Unit: nanoseconds since the Unix epoch.
    package var firstArrival: Int64 = 0, lastArrival: Int64 = 0
    /// Includes those that load shedding has left out. 0 if only another sub-agent has polled this one's ports.
    package var datagrams = 0
    /// By the sequence numbers. Negative if datagrams of earlier reports were late.
    package var lostDatagrams = 0
    /// Those that had counted as lost. They are already subtracted from `lostDatagrams`.
    package var lateDatagrams = 0
    /// When the earliest of them was due, by the uptimes. Unit: nanoseconds since the Unix epoch.
    package var lateSince = Int64.max
    /// The least that the samples stand for which the agent could not send.
    package var droppedPackets = 0.0
    /// The longest time between two polls of a port; 0 without polls. Unit: nanoseconds.
    package var pollingInterval: Int64 = 0
    /// The largest one of the samples and of the counted ports; 0 if unknown.
    package var samplingRate: UInt32 = 0
    /// The lowest ifIndex that was polled.
    package var firstPort = UInt32.max
    package var continuity = Continuity.continued

    /// A sub-agent's latest datagrams are reported with the first one after this time. Unit: nanoseconds.
    package static var period: Int64 { 4_000_000_000 }
    /// A missing datagram that arrives within this time was not lost. Unit: nanoseconds.
    package static var latenessMax: Int64 { 60_000_000_000 }

    package init() {}
}
