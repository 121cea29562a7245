// What scripts keep with `storeSet`, over restarts, and what those of one application share with `sharedSet`.

internal import Bytes
package import ClusterStore
internal import DataFiles
internal import JSON
internal import Synchronization

/// Values by name, for each script its own.
package protocol ScriptStore: Sendable {
    func read(_ key: String, of script: String) async throws -> [UInt8]?
    /// - Parameter value: nil removes it.
    func write(_ key: String, _ value: [UInt8]?, of script: String) async throws
    func keys(of script: String) async throws -> [String]
}

/// Keeps values as long as the server runs.
package final class MemoryScriptStore: ScriptStore {
    private let values = Mutex<[String: [String: [UInt8]]]>([:])

    package init() {}

    package func read(_ key: String, of script: String) -> [UInt8]? { values.withLock { $0[script]?[key] } }
    package func write(_ key: String, _ value: [UInt8]?, of script: String) {
        values.withLock { $0[script, default: [:]][key] = value }
    }
    package func keys(of script: String) -> [String] { values.withLock { ($0[script] ?? [:]).keys.ordered() } }
}

/// Keeps each value in a file, `store/APPLICATION~SCRIPT.js/KEY`. sFlow-RT has the same layout, but does not escape
/// keys.
package final class FileScriptStore: ScriptStore {
    private let directory: String
    private let open = Mutex<[String: DataDirectory]>([:])
    private static let valueBytesMax = 64 << 20

    package init(directory: String) { self.directory = directory }

    package func read(_ key: String, of script: String) async throws -> [UInt8]? {
        let folder = try folder(of: script)
        return try await onFileThread {
            for name in [FileScriptStore.fileName(key)] + FileScriptStore.unescapedName(key) {
                if case .bytes(let bytes)? = try folder.read(name, sizeMax: FileScriptStore.valueBytesMax) {
                    return bytes
                }
            }
            return nil
        }
    }

    package func write(_ key: String, _ value: [UInt8]?, of script: String) async throws {
        let folder = try folder(of: script)
        let name = FileScriptStore.fileName(key)
        try await onFileThread {
            if let value { try folder.replace(name, with: value) } else { try folder.breakLock(name) }
            for old in FileScriptStore.unescapedName(key) { try folder.breakLock(old) }
        }
    }

    package func keys(of script: String) async throws -> [String] {
        fileNames(in: directory + "/" + script).filter { !$0.hasSuffix(".new") }.map(FileScriptStore.key).ordered()
    }

    private func folder(of script: String) throws -> DataDirectory {
        try open.withLock { open in
            if let folder = open[script] { return folder }
            let folder = try DataDirectory(path: directory + "/" + script, shared: true)
            open[script] = folder
            return folder
        }
    }

    /// The key with all that cannot be in a file's name as `%XX`.
    static func fileName(_ key: String) -> String { PercentCoding.encode(key, except: "-_") }

    /// The key itself, if it differs from its file name and cannot be the name of another file.
    private static func unescapedName(_ key: String) -> [String] {
        let isUsable = !key.hasPrefix(".") && !key.hasSuffix(".new") && !key.utf8.contains { "/%\0".utf8.contains($0) }
        return isUsable && key != fileName(key) ? [key] : []
    }

    private static func key(_ fileName: String) -> String {
        String(decoding: PercentCoding.decodeLeniently(Array(fileName.utf8)), as: UTF8.self)
    }
}

/// Keeps the values of each script as one document in the store of a cluster, where the next leading coordinator finds
/// them.
package struct SharedScriptStore: ScriptStore {
    private let store: any ClusterStore
    private let deletionStore: any ClusterStore
    private static let attemptsMax = 5

    /// - Parameter deletionStore: the same store, accepting writes when it is nearly full.
    package init(_ store: any ClusterStore, forDeletions deletionStore: (any ClusterStore)? = nil) {
        self.store = store
        self.deletionStore = deletionStore ?? store
    }

    package func read(_ key: String, of script: String) async throws -> [UInt8]? {
        guard case .string(let text)? = try await document(of: script).values[key] else { return nil }
        return Array(text.utf8)
    }

    package func write(_ key: String, _ value: [UInt8]?, of script: String) async throws {
        let store = value == nil ? deletionStore : self.store
        for attempt in 1... {
            var (values, revision) = try await document(of: script)
            if let value {
                values.set(key, .string(String(decoding: value, as: UTF8.self)))
            } else {
                guard values[key] != nil else { return }
                values = values.without(key)
            }
            do throws(StoreFault) {
                _ = try await store.write(
                    SharedScriptStore.storeKey(of: script), JSONValue.object(values).bytes(indent: 0),
                    expecting: revision)
                return
            } catch {
                guard error.reason == .conflict || error.isWorthAnotherTry, attempt < SharedScriptStore.attemptsMax
                else { throw error }
            }
        }
    }

    package func keys(of script: String) async throws -> [String] {
        try await document(of: script).values.members.map(\.name).ordered()
    }

    private func document(of script: String) async throws -> (values: JSONObject, revision: Revision?) {
        guard let stored = try await store.read(SharedScriptStore.storeKey(of: script)) else {
            return (JSONObject(), nil)
        }
        return (
            try RelaxedJSON.parse(stored.bytes, sizeMax: stored.bytes.count).object ?? JSONObject(), stored.revision
        )
    }

    /// The store's keys have neither `~` nor capital letters. A hash (FNV-1a, 64 bits) keeps names apart that look
    /// alike without them.
    private static func storeKey(of script: String) -> String {
        let hash = script.utf8.reduce(0xCBF2_9CE4_8422_2325 as UInt64) { ($0 ^ UInt64($1)) &* 0x0000_0100_0000_01B3 }
        let name = script.lowercased().utf8.map { byte in
            (0x61...0x7A).contains(byte) || (0x30...0x39).contains(byte) ? Character(UnicodeScalar(byte)) : "-"
        }
        return "app-" + String(name.prefix(40)) + "-" + String(hash, radix: 16)
    }
}
