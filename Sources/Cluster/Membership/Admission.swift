// What the sFlow allow lists have rejected. Ingest nodes report it to the leader, so that `weir doctor` can name the
// devices.

package import Wire

package struct Admission: Hashable, Sendable {
    package enum Reason: String, Sendable {
        case source = "source_not_allowed"
        case agent = "agent_not_allowed"
        case loop = "forwarding_loop"
    }

    package struct Rejection: Hashable, Sendable {
        /// The UDP source address, and the agent address inside the datagrams; empty if that is unreadable.
        package var source: String, agent: String
        package var reason: Reason
        package var datagrams: UInt64

        package init(source: String, agent: String, reason: Reason, datagrams: UInt64) {
            self.source = source
            self.agent = agent
            self.reason = reason
            self.datagrams = datagrams
        }
    }

    /// Number of devices that are named; the totals count all.
    package static let rejectionsMax = 32

    /// Whether anybody who reaches the UDP port may send.
    package var isOpen: Bool
    /// Whether the datagrams come from a capture or the simulator.
    package var isReplay = false
    package var rejectedBySource: UInt64 = 0, rejectedByAgent: UInt64 = 0, rejectedAsLoop: UInt64 = 0
    package var rejections: [Rejection] = []

    package init(isOpen: Bool) { self.isOpen = isOpen }

    package var rejected: UInt64 { rejectedBySource &+ rejectedByAgent &+ rejectedAsLoop }

    /// Adds the report of another ingest node.
    package mutating func add(_ other: Admission) {
        isOpen = isOpen || other.isOpen
        rejectedBySource &+= other.rejectedBySource
        rejectedByAgent &+= other.rejectedByAgent
        rejectedAsLoop &+= other.rejectedAsLoop
        for rejection in other.rejections {
            if let index = rejections.firstIndex(where: { ($0.source, $0.agent) == (rejection.source, rejection.agent) }
            ) {
                rejections[index].datagrams &+= rejection.datagrams
            } else if rejections.count < Admission.rejectionsMax {
                rejections.append(rejection)
            }
        }
    }
}

extension Admission: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(isOpen)
        writer.write(rejectedBySource)
        writer.write(rejectedByAgent)
        writer.write(rejectedAsLoop)
        writer.write(isReplay)
        writer.write(rejections)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        isOpen = try reader.value()
        rejectedBySource = try reader.value()
        rejectedByAgent = try reader.value()
        (rejectedAsLoop, isReplay) = (try reader.value(), try reader.value())
        rejections = try reader.value()
        guard rejections.count <= Admission.rejectionsMax else { throw reader.fault(.badValue) }
    }
}

extension Admission.Rejection: WireCodable {
    package func encode(into writer: inout WireWriter) {
        for text in [source, agent, reason.rawValue] { writer.write(text) }
        writer.write(datagrams)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let (source, agent) = (try reader.text(), try reader.text())
        guard let reason = Admission.Reason(rawValue: try reader.text()) else { throw reader.fault(.badValue) }
        self.init(source: source, agent: agent, reason: reason, datagrams: try reader.value())
    }
}
