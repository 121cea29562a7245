// What a shard passes to the history with each datagram.

package import Bytes
package import SFlow

/// Called on the executor's thread only.
package protocol DatagramRecorder: AnyObject {
    func record(_ bytes: RawSpan, _ datagram: AcceptedDatagram, inferred: [InferredSample], ports: [PortReading])
    func record(_ report: SubAgentReport, of agent: IPAddress, subAgent: UInt32)
    /// - Parameter since: see ``Agent/namesSince``.
    func record(_ profile: AgentProfile, of agent: IPAddress, since: Int64)
    func record(_ change: LAGChange)
}

package struct AcceptedDatagram: Sendable, BitwiseCopyable {
    package let header: DatagramHeader
    package let udpSource: IPAddress
    /// Unit: nanoseconds since the Unix epoch.
    package let arrival: Int64
    /// Number of datagrams that this one represents because of load shedding.
    package let weight: UInt8
    /// Number of downsampling steps that the datagram is exempt from; see ``AgentActivity``.
    package let exemptLevels: UInt8

    package init(header: DatagramHeader, udpSource: IPAddress, arrival: Int64, weight: UInt8, exemptLevels: UInt8) {
        self.header = header
        self.udpSource = udpSource
        self.arrival = arrival
        self.weight = weight
        self.exemptLevels = exemptLevels
    }
}

/// A flow sample that lacks its sampling rate or its direction, or whose rate may have been corrected, with the values
/// that the shard assumed.
package struct InferredSample: Sendable, BitwiseCopyable {
    package let dataSource: DataSource
    package let sequenceNumber: UInt32
    package let samplingRate: UInt32
    package let isEgress: Bool
    /// Whether all flow samples of its datagram are listed, and not only those that lack something.
    package let isOneOfAll: Bool

    package init(
        dataSource: DataSource, sequenceNumber: UInt32, samplingRate: UInt32, isEgress: Bool, isOneOfAll: Bool = false
    ) {
        self.dataSource = dataSource
        self.sequenceNumber = sequenceNumber
        self.samplingRate = samplingRate
        self.isEgress = isEgress
        self.isOneOfAll = isOneOfAll
    }
}
