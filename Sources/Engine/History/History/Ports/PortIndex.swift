// Numbers the ports of a scan, many at a time.

internal import Bytes
internal import Vectors

struct PortIndex: Sendable {
    private var agents: [IPAddress: UInt32] = [:]
    private var numbering = TupleNumbering(width: 2)

    var count: Int { numbering.count }

    /// - Parameter inserts: whether new ports get the next numbers, instead of `TupleNumbering.absent`.
    mutating func numbers(of ports: [PortID], inserts: Bool) -> Vector {
        var agent = UInt32.max
        let agentNumbers = Vector(count: ports.count) { row in
            // Frames have the polls of an agent in a row.
            if row == 0 || ports[row].agent != ports[row - 1].agent { agent = number(of: ports[row].agent, inserts) }
            return agent
        }
        let columns = [agentNumbers, Vector(count: ports.count) { ports[$0].ifIndex }]
        return inserts ? numbering.numbers(columns, count: ports.count) : numbering.find(columns, count: ports.count)
    }

    private mutating func number(of agent: IPAddress, _ inserts: Bool) -> UInt32 {
        if let known = agents[agent] { return known }
        let next = UInt32(agents.count)
        if inserts { agents[agent] = next }
        return next
    }
}
