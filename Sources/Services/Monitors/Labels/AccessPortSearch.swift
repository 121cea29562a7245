// Copies the access port of each host from the directory to the table of labels, a slice of the hosts at a time.

internal import Bytes
internal import FabricHealth
internal import History
internal import Labels
internal import NetworkModel

struct AccessPortSearch {
    private(set) var ports = AccessPorts()
    /// Those without a known port are last, and are searched first.
    private var pending: [IPAddress] = []
    private var nextPass = ContinuousClock.now

    private static let sliceLength = 20_000
    /// The mean rate in a large network.
    private static let addressesPerSecond = 2_000

    mutating func advance(in directory: HostMonitor, _ survey: FabricSurvey) async {
        if pending.isEmpty, nextPass <= .now {
            pending = await directory.read { [ports] in $0.observations.addresses.filter { ports[$0] == nil } }
            pending = ports.addresses + pending
            nextPass = .now + .seconds(pending.count / Self.addressesPerSecond)
        }
        let slice = Array(pending.suffix(Self.sliceLength))
        pending.removeLast(slice.count)
        // Releases the capacity.
        if pending.isEmpty { pending = [] }
        let found = await directory.read { table in slice.map { survey.accessPort(of: $0, in: table) } }
        for (address, port) in zip(slice, found) where ports[address] != port { ports[address] = port }
    }
}

extension FabricSurvey {
    /// Of several ports, one that is known to face a host: the others may be trunks that have no link yet.
    fileprivate func accessPort(of address: IPAddress, in table: HostTable) -> LabelTable.AccessPort? {
        func rank(_ port: HostPort) -> (Int, IPAddress, UInt32) {
            let facesHost = inventory.endpoint(port.agent, port.ifIndex).map(graph.kind) == .host
            return (facesHost ? 0 : 1, port.agent, port.ifIndex)
        }
        let observations = table.observations.matching(.address(address), in: 0..<historyTimeMax)
        let best = locator(of: .address(address)).nearest(observations).accessPorts.min { rank($0) < rank($1) }
        return best.map { LabelTable.AccessPort(agent: $0.agent, ifIndex: $0.ifIndex) }
    }
}
