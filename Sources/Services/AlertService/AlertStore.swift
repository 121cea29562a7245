// Where firing alerts and unsent notifications outlive a process. They are not definitions: they change by themselves, and a backup of
// them would resolve or repeat alerts of the past.

package import ClusterStore
internal import DataFiles

package struct AlertStore: Sendable {
    let load: @Sendable () async throws -> [UInt8]?
    let save: @Sendable ([UInt8]) async throws -> Void

    package init(load: @escaping @Sendable () async throws -> [UInt8]?, save: @escaping @Sendable ([UInt8]) async throws -> Void) {
        self.load = load
        self.save = save
    }

    package static let memory = AlertStore(load: { nil }, save: { _ in })

    package static func directory(_ path: String) -> AlertStore {
        let name = "alerts.json"
        return AlertStore {
            try await onFileThread {
                guard case .bytes(let bytes)? = try DataDirectory(path: path, shared: true).read(name, sizeMax: 64 << 20) else {
                    return nil
                }
                return bytes
            }
        } save: { bytes in
            try await onFileThread { try DataDirectory(path: path, shared: true).replace(name, with: bytes) }
        }
    }

    package static func cluster(_ store: any ClusterStore) -> AlertStore {
        let key = "alerts"
        return AlertStore {
            try await store.read(key)?.bytes
        } save: { bytes in
            _ = try await store.write(key, bytes, expecting: try await store.read(key)?.revision)
        }
    }
}
