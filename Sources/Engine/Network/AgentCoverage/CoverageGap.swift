// A time in which a sub-agent delivered no packet samples, whatever its traffic was.

package import Bytes
package import Wire

/// A sub-agent: a member of a stack, a line card, or usually the whole device.
package struct SubAgentID: Hashable, Comparable, Sendable {
    package let agent: IPAddress
    package let subAgent: UInt32

    package init(agent: IPAddress, subAgent: UInt32) { (self.agent, self.subAgent) = (agent, subAgent) }

    package static func < (a: SubAgentID, b: SubAgentID) -> Bool { (a.agent, a.subAgent) < (b.agent, b.subAgent) }
}

package struct CoverageGap: Hashable, Sendable {
    package enum Cause: String, Sendable, WireCodable {
        /// Nothing arrived.
        case silent
        /// Nothing arrived until the sub-agent had restarted.
        case restart
        /// Counters arrived and showed traffic.
        case unsampled
    }

    package let subAgentID: SubAgentID
    package internal(set) var interval: Range<Int64>
    package let cause: Cause
    /// False if no samples were expected: the sub-agent sent none before, or was retired.
    let lacksTraffic: Bool
}

extension SubAgentID: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agent)
        writer.write(subAgent)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(agent: try reader.value(), subAgent: try reader.value())
    }
}

extension CoverageGap: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(subAgentID)
        writer.write(interval.lowerBound)
        writer.write(interval.upperBound)
        writer.write(cause)
        writer.write(lacksTraffic)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(
            subAgentID: try reader.value(), interval: try reader.coveredInterval(), cause: try reader.value(),
            lacksTraffic: try reader.value())
    }
}
