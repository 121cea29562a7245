// Where records outlive a process: the data directory, the cluster store, or nowhere.

package import ClusterStore
internal import DataFiles

/// Values by key. Only a single server or the leading coordinator may write and delete.
package struct RecordBackend: Sendable {
    package let keys: @Sendable (_ prefix: String) async throws -> [String]
    /// nil if the key does not exist, and no bytes if its value is corrupt.
    package let read: @Sendable (String) async throws -> [UInt8]?
    package let write: @Sendable (String, [UInt8]) async throws -> Void
    package let delete: @Sendable (String) async throws -> Void
    package let isDurable: Bool
    /// Files remain readable JSON, and the Kubernetes store compresses by itself.
    private(set) var needsCompression = false

    package init(
        isDurable: Bool = true,
        keys: @escaping @Sendable (_ prefix: String) async throws -> [String],
        read: @escaping @Sendable (String) async throws -> [UInt8]?,
        write: @escaping @Sendable (String, [UInt8]) async throws -> Void,
        delete: @escaping @Sendable (String) async throws -> Void
    ) {
        self.isDurable = isDurable
        self.keys = keys
        self.read = read
        self.write = write
        self.delete = delete
    }

    package static let none = RecordBackend(
        isDurable: false, keys: { _ in [] }, read: { _ in nil }, write: { _, _ in }, delete: { _ in })

    /// The same backend, whose changes wait during a pause.
    package func observing(_ pause: WritePause) -> RecordBackend {
        var backend = RecordBackend(isDurable: isDurable, keys: keys, read: read) { [write] key, bytes in
            try await pause.change { try await write(key, bytes) }
        } delete: { [delete] key in
            try await pause.change { try await delete(key) }
        }
        backend.needsCompression = needsCompression
        return backend
    }

    /// The key K is the file K.json, which only its owner may read.
    package static func directory(_ path: String) -> RecordBackend {
        let suffix = ".json"
        // The definition store has the directory's lock.
        @Sendable func open() throws -> DataDirectory { try DataDirectory(path: path, shared: true) }
        return RecordBackend { prefix in
            try await onFileThread {
                try fileNames(in: open().path).filter { $0.hasPrefix(prefix) && $0.hasSuffix(suffix) }
                    .map { String($0.dropLast(suffix.count)) }
            }
        } read: { key in
            try await onFileThread { () throws -> [UInt8]? in
                let directory: DataDirectory = try open()
                do throws(SystemError) {
                    switch try directory.read(key + suffix, sizeMax: 64 << 20) {
                    case nil: return nil
                    case .bytes(let bytes)?: return bytes
                    case .notAFile?, .tooLarge?: return []
                    }
                } catch {
                    throw StoreError(cannot: "read", path: "\(path)/\(key)\(suffix)", error)
                }
            }
        } write: { key, bytes in
            try await onFileThread { try open().replace(key + suffix, with: bytes, isPrivate: true) }
        } delete: { key in
            try await onFileThread { () throws in
                let directory: DataDirectory = try open()
                do throws(SystemError) {
                    try directory.remove(key + suffix)
                } catch {
                    throw StoreError(cannot: "remove", path: "\(path)/\(key)\(suffix)", error)
                }
            }
        }
    }

    /// - Parameter isLeader: a coordinator that was suspended in the middle of a flush must not overwrite its
    ///   successor's pages.
    package static func cluster(_ store: any ClusterStore, isLeader: @escaping @Sendable () async -> Bool = { true })
        -> RecordBackend
    {
        @Sendable func confirmLeadership() async throws {
            guard await isLeader() else { throw RecordStoreError(description: "another coordinator leads") }
        }
        var backend = RecordBackend { prefix in
            try await store.keys(withPrefix: prefix)
        } read: { key in
            do {
                return try await store.read(key)?.bytes
            } catch let fault as StoreFault where fault.reason == .damaged && store.validatesValues {
                return []
            }
        } write: { key, bytes in
            // A leader without its store must not wait for the read to time out.
            try await confirmLeadership()
            let revision = try await store.read(key)?.revision
            try await confirmLeadership()
            _ = try await store.write(key, bytes, expecting: revision)
        } delete: { key in
            try await confirmLeadership()
            try await store.delete(key)
        }
        backend.needsCompression = !store.compressesValues
        return backend
    }
}
