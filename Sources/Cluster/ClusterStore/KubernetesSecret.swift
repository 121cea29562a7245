// One value in a Kubernetes Secret that coordinators generate. RBAC cannot limit `create` to a name, so the manifests
// create the Secret empty, and the first coordinator fills it.

internal import Bytes
package import Clocks
internal import JSON

package struct KubernetesSecret: Sendable {
    package let name: String
    /// The key in the Secret's `data`.
    private let key: String
    private let api: KubernetesAPI

    private static let requestTimeout = Duration.seconds(2)

    init(name: String, key: String, web: StoreClient, access: KubernetesAccess) {
        self.name = name
        self.key = key
        api = KubernetesAPI(web: web, access: access, deadline: KubernetesSecret.requestTimeout)
    }

    /// Uses connections of its own. The API server is not contacted before the first request.
    package init(name: String, key: String, access: KubernetesAccess, time: JobClock = .machine) throws(StoreFault) {
        try StoreKey.check(name)
        let web = try StoreClient(authoritiesFile: access.authoritiesFile, time: time)
        self.init(name: name, key: key, web: web, access: access)
    }

    /// A printable value with 256 random bits.
    package static func randomValue() -> [UInt8] { EncryptionKey.random().material }

    /// The value, or nil if the Secret has none. Throws `.rejected` if the Secret does not exist.
    func read() async throws(StoreFault) -> [UInt8]? {
        try value(in: try await api.get(.secret, name))
    }

    /// The value, after storing `proposed` if the Secret had none. Concurrent callers all get the same value.
    package func read(orStore proposed: [UInt8]) async throws(StoreFault) -> [UInt8] {
        let secret = try await api.get(.secret, name)
        if let stored = try value(in: secret) { return stored }
        // The rest is retained, because deployment tools recognize their objects by labels and annotations.
        var changed = secret.reader.object
        var data = changed["data"]?.object ?? JSONObject()
        data.set(key, .string(Base64.text(proposed)))
        changed.set("data", .object(data))
        do throws(StoreFault) {
            try await api.replace(.secret, name, with: changed)
            return proposed
        } catch {
            // Another coordinator may have been faster, or the response was lost.
            guard let stored = try await read() else { throw error }
            return stored
        }
    }

    private func value(in secret: KubernetesObject) throws(StoreFault) -> [UInt8]? {
        guard let value = try secret.reader.object("data")?.bytes(key), !value.isEmpty else { return nil }
        return value
    }
}
