// The distinct destinations of each output port. A port is closed as soon as it has too many to face a host, and its
// further samples then cost one lookup.

internal import AgentRecords
internal import Bytes

struct PortDestinations {
    private struct Port {
        var isOpen: Bool
        var count: UInt8 = 0
        /// The head of the port's list in `destinations`.
        var newest: Int32 = 0
    }

    private struct Destination {
        let address: IPAddress
        let next: Int32
        var time: Int64
    }

    private let isCandidate: (SwitchPort) -> Bool
    private var agents = Numbering<IPAddress>()
    private var agent: Int?
    /// The number of the agent above the ifIndex.
    private var portKeys = Numbering<UInt64>()
    private var ports: [Port] = []
    private var destinations: [Destination] = []
    /// The entries of closed ports, which others can use.
    private var unused: [Int32] = []

    /// Of agents and ports, and of their destinations. Forged samples must not fill the memory.
    private static let countMax = 1 << 20, destinationCountMax = 1 << 21

    /// - Parameter isCandidate: is called once for each port.
    init(isCandidate: @escaping (SwitchPort) -> Bool) { self.isCandidate = isCandidate }

    /// The deliveries of the ports that are still open.
    var deliveries: [Delivery] {
        var all: [Delivery] = []
        for (key, port) in zip(portKeys.values, ports) where port.isOpen {
            let output = SwitchPort(agents[key >> 32], UInt32(truncatingIfNeeded: key))
            for index in entries(of: port) {
                let destination = destinations[Int(index)]
                all.append(Delivery(address: destination.address, port: output, time: destination.time))
            }
        }
        return all
    }

    /// Sets the agent of the ports that follow.
    mutating func begin(_ address: IPAddress) { agent = agents.number(address, countMax: Self.countMax) }

    mutating func isOpen(_ output: UInt32) -> Bool { openPort(output) != nil }

    mutating func add(_ address: IPAddress, output: UInt32, at time: Int64) {
        guard let number = openPort(output) else { return }
        let port = ports[number]
        var index = Int(port.newest)
        for _ in 0..<port.count {
            if destinations[index].address == address {
                destinations[index].time = max(destinations[index].time, time)
                return
            }
            index = Int(destinations[index].next)
        }
        let destination = Destination(address: address, next: port.newest, time: time)
        guard port.count < Delivery.addressesPerPortMax, let newest = store(destination) else {
            unused += entries(of: port)
            ports[number].isOpen = false
            return
        }
        ports[number].count += 1
        ports[number].newest = newest
    }

    private func entries(of port: Port) -> some Sequence<Int32> {
        sequence(first: port.newest) { [destinations] in destinations[Int($0)].next }.prefix(Int(port.count))
    }

    /// - Returns: its index; nil if the table is full.
    private mutating func store(_ destination: Destination) -> Int32? {
        if let index = unused.popLast() {
            destinations[Int(index)] = destination
            return index
        }
        guard destinations.count < Self.destinationCountMax else { return nil }
        destinations.append(destination)
        return Int32(destinations.count - 1)
    }

    private mutating func openPort(_ ifIndex: UInt32) -> Int? {
        guard let agent else { return nil }
        let key = UInt64(agent) << 32 | UInt64(ifIndex)
        guard let number = portKeys.number(key, countMax: Self.countMax) else { return nil }
        if number == ports.count { ports.append(Port(isOpen: isCandidate(SwitchPort(agents[agent], ifIndex)))) }
        return ports[number].isOpen ? number : nil
    }
}
