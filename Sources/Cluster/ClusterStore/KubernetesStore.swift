// The store inside Kubernetes: each value is a ConfigMap of its own, gzip in its `binaryData`; the revision is the
// object's resourceVersion. The service account may list, watch, create, update and delete ConfigMaps, and list,
// create and update Leases, in its namespace. It may also get and update the Secret of the `Keyring`.

internal import Bytes
package import Clocks
internal import JSON

package final class KubernetesStore: ClusterStore {
    /// Kubernetes refuses a ConfigMap whose data exceed this ("ConfigMaps": 1 MiB).
    private static let packedBytesMax = 1 << 20
    /// Largest size of a decompressed value.
    private static let valueBytesMax = 16 << 20
    private static let member = "value.gz"
    /// Allows for two requests that hang for 2 s, and a third.
    private static let patience = Duration.seconds(5)

    package var title: String { "the cluster store in the ConfigMaps \(prefix)*" }
    /// Leaves room for a second gzip header.
    package var valueBytesMax: Int { KubernetesStore.packedBytesMax - 1024 }
    package var compressesValues: Bool { true }
    package let keyring: Keyring?
    private let prefix: String
    private let web: StoreClient
    private let lastCampaign = LastCampaign()
    private let access: KubernetesAccess
    private let time: JobClock

    /// - Parameter prefix: prefix of all object names, `weir-CLUSTER-`.
    package init(access: KubernetesAccess, prefix: String, time: JobClock = .machine) throws(StoreFault) {
        web = try StoreClient(authoritiesFile: access.authoritiesFile, time: time)
        self.access = access
        self.prefix = prefix
        self.time = time
        keyring = Keyring(secretName: prefix + "encryption-key", web: web, access: access, time: time)
    }

    package func close() async {
        await lastCampaign.end()
        web.close()
    }

    package func read(_ key: String) async throws(StoreFault) -> StoredValue? {
        try await sighting(key).value
    }

    package func write(
        _ key: String, _ value: [UInt8], expecting expected: Revision?
    ) async throws(StoreFault) -> Revision {
        try StoreKey.check(key)
        let packed = try KubernetesStore.packed(value, key)
        let content = JSONValue.object([KubernetesStore.member: .string(Base64.text(packed))])
        return try await repeated { attempt throws(StoreFault) in
            do throws(StoreFault) {
                let object = try await api.store(
                    .configMap, prefix + key, at: expected?.text, ("binaryData", content))
                return Revision(object.resourceVersion)
            } catch let error where error.reason == .conflict {
                // The previous attempt may have succeeded without an answer.
                if attempt > 0, let stored = try await read(key), stored.bytes == value, stored.revision != expected {
                    return stored.revision
                }
                throw .conflict(key)
            }
        }
    }

    package func delete(_ key: String) async throws(StoreFault) {
        try StoreKey.check(key)
        try await repeated { _ throws(StoreFault) in try await api.delete(.configMap, prefix + key) }
    }

    package func keys(withPrefix keyPrefix: String) async throws(StoreFault) -> [String] {
        let names = try await repeated { _ throws(StoreFault) in try await api.names(.configMap) }
        return names.filter { $0.hasPrefix(prefix + keyPrefix) }.map { String($0.dropFirst(prefix.count)) }
    }

    package func watch(_ key: String) -> AsyncStream<StoreUpdate> {
        let (api, name) = (api, prefix + key)
        return Following(
            recheckInterval: .seconds(10), vainPause: .milliseconds(200), time: time,
            read: { () throws(StoreFault) in try await self.sighting(key) },
            change: { sighting throws(StoreFault) in
                try await api.awaitChange(.configMap, name, after: sighting.position)
            }
        ).updates()
    }

    package func campaign(_ candidate: Candidate, lease: LeaderLease) -> AsyncStream<Leadership> {
        let api = KubernetesAPI(web: web, access: access, deadline: .seconds(1))
        return KubernetesElection(candidate, name: prefix + "leader", api: api, time: time)
            .leadership(time: time, lease: lease, last: lastCampaign)
    }

    private var api: KubernetesAPI { KubernetesAPI(web: web, access: access, deadline: .seconds(2)) }

    private var repeated: Persistence {
        Persistence(patience: KubernetesStore.patience, pause: .milliseconds(300), time: time)
    }

    private func sighting(_ key: String) async throws(StoreFault) -> Sighting {
        try StoreKey.check(key)
        let (object, position) = try await repeated { _ throws(StoreFault) in try await api.find(.configMap, prefix + key) }
        guard let object else { return Sighting(value: nil, position: position) }
        guard let packed = try object.reader.object("binaryData")?.bytes(KubernetesStore.member) else {
            throw StoreFault(.damaged, "the ConfigMap \(prefix)\(key) has no \(KubernetesStore.member)")
        }
        let bytes = try Compression.decompress(packed, name: "the ConfigMap \(prefix)\(key)", bytesMax: KubernetesStore.valueBytesMax)
        return Sighting(value: StoredValue(bytes: bytes, revision: Revision(object.resourceVersion)), position: position)
    }

    private static func packed(_ value: [UInt8], _ key: String) throws(StoreFault) -> [UInt8] {
        let packed = try Compression.compress(value, name: key)
        guard packed.count <= packedBytesMax, value.count <= valueBytesMax else {
            throw StoreFault(
                .tooLarge, "\(key) is \(value.count) bytes (\(packed.count) compressed) and the ConfigMap limit is \(packedBytesMax)")
        }
        return packed
    }
}
