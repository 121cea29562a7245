// The key that protects secrets in ConfigMaps, which the `view` role can read. It is in one Secret with a fixed name,
// so that RBAC can grant exactly that one. `create` cannot be limited to a name: the manifests create the Secret empty,
// and the first coordinator fills it.

internal import Clocks
internal import JSON

package actor Keyring {
    package enum State: Equatable, Sendable {
        case available(EncryptionKey)
        /// The Secret is missing, forbidden or invalid, so nothing that is encrypted now could be read after a restart.
        case unavailable(reason: String)

        package var key: EncryptionKey? { if case .available(let key) = self { key } else { nil } }
    }

    package static let refreshInterval = Duration.seconds(10)
    /// A key remains in use for this long without its Secret, which may be being replaced. A starting API server can
    /// also deny requests.
    private static let gracePeriod = Duration.seconds(30)
    private static let knownKeysMax = 8
    private static let member = "key"

    package nonisolated let secretName: String
    private let api: KubernetesAPI
    private let time: JobClock
    /// nil until the API server has responded.
    package private(set) var state: State?
    /// The keys that the Secret has had, newest first. The store uses an older one until the leader has noticed the
    /// change.
    package private(set) var knownKeys: [EncryptionKey] = []
    private var refreshedAt = Duration.zero
    private var missingSince: Duration?

    init(secretName: String, api: KubernetesAPI, time: JobClock) {
        self.secretName = secretName
        self.api = api
        self.time = time
    }

    /// The state, at most `refreshInterval` old if the API server responds. Throws only if it has never responded.
    package func current() async throws(StoreFault) -> State {
        if let state, time.elapsed() - refreshedAt < Keyring.refreshInterval { return state }
        return try await refresh()
    }

    /// Reads the Secret, and stores a new key in it if it has none. Throws only if the API server has never responded.
    @discardableResult package func refresh() async throws(StoreFault) -> State {
        refreshedAt = time.elapsed()
        do throws(StoreFault) {
            let secret = try await api.get(.secret, secretName)
            if let key = try key(in: secret) { return adopt(key) }
            return adopt(try await generateKey(in: secret))
        } catch {
            let isDefinite = [.notPermitted, .rejected].contains(error.reason)
            if isDefinite { missingSince = missingSince ?? time.elapsed() }
            if let state,
                !isDefinite || state.key != nil && time.elapsed() - (missingSince ?? .zero) < Keyring.gracePeriod
            {
                return state
            }
            guard isDefinite else { throw error }
            let unavailable = State.unavailable(reason: error.message)
            state = unavailable
            return unavailable
        }
    }

    /// Reads the Secret without changing it.
    package func load() async throws(StoreFault) {
        if let key = try key(in: try await api.get(.secret, secretName)) { _ = adopt(key) }
    }

    private func key(in secret: KubernetesObject) throws(StoreFault) -> EncryptionKey? {
        guard let material = try secret.reader.object("data")?.bytes(Keyring.member), !material.isEmpty else {
            return nil
        }
        guard material.count >= EncryptionKey.materialBytesMin else {
            throw StoreFault(.rejected, "its \(Keyring.member) is shorter than \(EncryptionKey.materialBytesMin) bytes")
        }
        return EncryptionKey(material: material)
    }

    /// Retains the rest of the Secret, because deployment tools recognize their objects by labels and annotations.
    private func generateKey(in secret: KubernetesObject) async throws(StoreFault) -> EncryptionKey {
        let new = EncryptionKey.random()
        var changed = secret.reader.object
        var data = changed["data"]?.object ?? JSONObject()
        data.set(Keyring.member, .string(Base64.text(new.material)))
        changed.set("data", .object(data))
        do throws(StoreFault) {
            try await api.replace(.secret, secretName, with: changed)
            return new
        } catch {
            // Another coordinator may have been faster, or the response was lost.
            guard let stored = try key(in: try await api.get(.secret, secretName)) else { throw error }
            return stored
        }
    }

    private func adopt(_ key: EncryptionKey) -> State {
        knownKeys = [key] + knownKeys.filter { $0 != key }.prefix(Keyring.knownKeysMax - 1)
        missingSince = nil
        state = .available(key)
        return .available(key)
    }
}
