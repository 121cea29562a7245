// The ingest nodes and their links, as the checks of Weir's own health need them.

internal import Bytes
internal import ClusterLeadership
internal import FabricHealth
internal import Membership

extension ClusterSnapshot {
    /// Datagrams that wait for longer than this may be missed by the checks. Unit: milliseconds.
    private static let lagMax = 5000

    /// Includes those that only workers hear.
    var ingestNodeStatuses: [CollectorStatus.IngestNode] {
        let nodes: [Member] = members.filter { $0.join.role == .ingest }
        let joined: [CollectorStatus.IngestNode] = nodes.filter { !$0.heartbeat.isDraining }.map { node in
            // The delays of live sFlow are attributed to links.
            let keepsUp: Bool = !node.heartbeat.workerLinks.isEmpty || node.heartbeat.lagMilliseconds < Self.lagMax
            let isDelivering: Bool = dataPaths.deliveringNodes.contains(node.join.name)
            return CollectorStatus.IngestNode(
                name: node.join.name, isReceiving: node.state == .up && keepsUp || isDelivering)
        }
        let others: [String] = dataPaths.deliveringNodes.subtracting(nodes.map(\.join.name)).ordered()
        return joined + others.map { CollectorStatus.IngestNode(name: $0, isReceiving: true) }
    }

    var faultyLinks: [CollectorStatus.FaultyLink] {
        let delayed = Set<String>(members.filter { $0.heartbeat.lagMilliseconds >= Self.lagMax }.map(\.join.name))
        return dataPaths.faults.filter { $0.isConfirmed && ($0.state == .cut || delayed.contains($0.ingestNode)) }.map {
            fault in
            CollectorStatus.FaultyLink(
                ingestNode: fault.ingestNode, worker: fault.worker, isCut: fault.state == .cut,
                affectsResults: fault.worker.map(dataPaths.primaries.contains) ?? false)
        }
    }
}
