// The work of the forwarding thread on one list of datagrams: filters and sending.

internal import Bytes
internal import Clocks
internal import Glibc
internal import Membership
internal import SFlow

struct ForwardingTargets: Sendable {
    var collectors: [String: (destination: Destination, agents: PrefixSet)] = [:]
    var tenants: [String: (destination: Destination, filter: TenantFilter)] = [:]

    var destinations: [Destination] { collectors.values.map(\.destination) + tenants.values.map(\.destination) }
    var isEmpty: Bool { collectors.isEmpty && tenants.isEmpty }
}

struct ForwardingPass {
    private let nodeID: UInt32
    private let isClustered: Bool
    private var encoders: [String: TenantEncoder] = [:]
    private var reader = SampleReader()
    /// When the head starts so far are paid for, at one per second, by the monotonic clock.
    private var headStartDebt = Duration.zero

    /// Three times as long as an ingest node collects datagrams before it sends them to the workers. Unit:
    /// microseconds.
    private static let headStart: UInt32 = 50_000

    /// - Parameter nodeName: nil in a single server.
    init(nodeName: String?) {
        nodeID = nodeName?.utf8.reduce(0) { $0 &* 31 &+ UInt32($1) } ?? 0
        isClustered = nodeName != nil
    }

    /// - Parameter willSend: called with the new datagrams of each tenant.
    mutating func forward(_ list: DatagramList, to targets: ForwardingTargets, willSend: (DatagramList) -> Void) {
        for (destination, agents) in targets.collectors.values {
            destination.send(
                agents.isEmpty ? list.entries : list.entries.filter { agents.contains($0.agent) }, of: list)
        }
        encoders = targets.tenants.reduce(into: [:]) { $0[$1.key] = encoders[$1.key] ?? TenantEncoder(nodeID: nodeID) }
        let tenants = targets.tenants.compactMap { name, tenant in
            encoders[name].map { (tenant.destination, tenant.filter, $0) }
        }
        guard !tenants.isEmpty else { return }
        var selected: [SampleSummary] = []
        for entry in list.entries {
            list.withBytes(of: entry) { bytes in
                guard let header = try? DatagramHeader(bytes, udpSource: entry.agent) else { return }
                reader.read(bytes, header)
                for (destination, filter, encoder) in tenants {
                    selected.removeAll(keepingCapacity: true)
                    for sample in reader.samples where filter.selects(sample, of: header.agent) {
                        selected.append(sample)
                    }
                    if selected.isEmpty { continue }
                    if TenantEncoder.isLooping(header) {
                        destination.count { $0.looped += 1 }
                    } else {
                        encoder.add(selected, of: bytes, header)
                    }
                }
            }
        }
        // If a tenant leads to another ingest node, a shard recognizes the copies only once it has an original of the
        // agent.
        if isClustered, encoders.values.contains(where: \.hasNewSubAgent) { giveHeadStart() }
        for (destination, _, encoder) in tenants {
            willSend(encoder.list)
            destination.send(encoder.list.entries, of: encoder.list, samples: encoder.sampleCount)
            if encoder.hasRestarted {
                destination.report("sequence numbers restarted: more than \(TenantEncoder.seriesMax) data sources")
            }
            encoder.removeAll()
        }
    }

    /// After a burst of twenty, at most once per second: a steady supply of new agents must not slow forwarding down.
    private mutating func giveHeadStart() {
        let now = Duration.nanoseconds(monotonicNow)
        guard headStartDebt < now + .seconds(20) else { return }
        headStartDebt = max(headStartDebt, now) + .seconds(1)
        usleep(ForwardingPass.headStart)
    }
}
