// The cluster's ID and its coordinators, as the store has them.

internal import ClusterStore
internal import Membership
internal import Wire

struct ClusterRecord: Hashable, Sendable {
    /// A coordinator process. It adds itself when it starts, and removes itself when it stops in order.
    struct Coordinator: Hashable, Sendable {
        let candidate: Candidate
        let incarnation: UInt64
        let version: String
        /// See `ClusterLayout.registeredShardCount`.
        let shardCount: Int
    }

    static let key = "cluster-identity"
    static let coordinatorsMax = 64

    var id: ClusterID?
    /// In the order of their registration.
    var coordinators: [Coordinator] = []
    /// Until then the cluster has had a single worker, and lacks nothing.
    var hasHadReplicas: Bool = false
    /// Set by a new process whose probe a registered coordinator has not responded to; see `MitigationFence`.
    var hasSilentCoordinator = false

    init() {}

    /// - Parameter stored: nil if the store has no record.
    init(_ stored: StoredValue?) throws(StoreFault) {
        guard let stored else { return }
        do throws(WireError) {
            self = try ClusterRecord(wireBytes: stored.bytes, .tagged)
        } catch {
            throw StoreFault(
                .damaged, "\(Self.key) in the store is corrupt (\(error)); delete it, and Weir restores it")
        }
    }

    func contains(_ incarnation: UInt64) -> Bool { coordinators.contains { $0.incarnation == incarnation } }

    mutating func add(_ coordinator: Coordinator) {
        guard !contains(coordinator.incarnation) else { return }
        coordinators = (coordinators + [coordinator]).suffix(Self.coordinatorsMax)
    }

    mutating func remove(_ incarnation: UInt64) { coordinators.removeAll { $0.incarnation == incarnation } }
}

extension ClusterRecord: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(id)
        writer.write(coordinators)
        writer.write(flag: hasHadReplicas, tag: .hasHadReplicas)
        writer.write(flag: hasSilentCoordinator, tag: .hasSilentCoordinator)
    }

    init(from reader: inout WireReader) throws(WireError) {
        id = try reader.value()
        coordinators = try reader.value()
        hasHadReplicas = try reader.flag(tag: .hasHadReplicas)
        hasSilentCoordinator = try reader.flag(tag: .hasSilentCoordinator)
        guard coordinators.count <= Self.coordinatorsMax else { throw reader.fault(.badValue) }
    }
}

extension ClusterRecord.Coordinator: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(candidate.name)
        writer.write(candidate.address)
        writer.write(incarnation)
        writer.write(version)
        writer.write(shardCount)
    }

    init(from reader: inout WireReader) throws(WireError) {
        candidate = Candidate(name: try reader.value(), address: try reader.value())
        incarnation = try reader.value()
        version = try reader.value()
        shardCount = try reader.value()
    }
}
