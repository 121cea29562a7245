// Downloaded objects, in the history directory. The least recently used make room. If the disk fails, hangs or is
// short of space, objects are downloaded again.

internal import DataFiles
internal import Synchronization

final class ObjectCache: Sendable {
    private struct Entry {
        let name: String
        let byteCount: Int
        var lastUse: Int
    }

    private struct State {
        var entries: [String: Entry] = [:]
        var bytes = 0, uses = 0
    }

    private let directory: DataDirectory
    private let activity: DiskActivity
    private let bytesMax: Int
    private let state = Mutex(State())

    private static let suffix = ".cached"
    /// Each file counts at least as this much, which limits their number.
    private static let entryBytesMin = 16 << 10

    init(_ directory: DataDirectory, activity: DiskActivity, bytesMax: Int) {
        self.directory = directory
        self.activity = activity
        self.bytesMax = bytesMax
        removeAll()
    }

    subscript(key: String) -> [UInt8]? { activity.isSlow ? nil : read(key) }

    func insert(_ bytes: [UInt8], for key: String) {
        if !activity.isSlow { write(bytes, for: key) }
    }

    private func read(_ key: String) -> [UInt8]? {
        let entry = state.withLock { state in
            state.uses += 1
            let use = state.uses
            state.entries[key]?.lastUse = use
            return state.entries[key]
        }
        return entry.flatMap { entry in
            try? activity.read { try directory.open(entry.name).read(entry.byteCount, at: 0) }
        }
    }

    private func write(_ bytes: [UInt8], for key: String) {
        let size = max(bytes.count, ObjectCache.entryBytesMin)
        guard size <= bytesMax else { return }
        state.withLock { state in
            remove(key, from: &state)
            while state.bytes + size > bytesMax || !hasRoom(for: size) {
                guard let oldest = state.entries.min(by: { $0.value.lastUse < $1.value.lastUse }) else { return }
                remove(oldest.key, from: &state)
            }
            state.uses += 1
            let name = "\(state.uses)\(ObjectCache.suffix)"
            state.entries[key] = Entry(name: name, byteCount: bytes.count, lastUse: state.uses)
            state.bytes += size
            do { try activity.write { try directory.create(name).writeAll(bytes) } } catch { remove(key, from: &state) }
        }
    }

    func removeAll(withPrefix prefix: String) {
        state.withLock { state in
            for key in state.entries.keys.filter({ $0.hasPrefix(prefix) }) { remove(key, from: &state) }
        }
    }

    func removeAll() {
        state.withLock { state in
            state = State(uses: state.uses)
            for name in fileNames(in: directory.path) where name.hasSuffix(ObjectCache.suffix) {
                try? directory.remove(name)
            }
        }
    }

    /// Twice the reserve of the history stays free, so that the cache displaces no segments.
    func hasRoom(for bytes: Int) -> Bool {
        activity.write { directory.space }.map { $0.free - bytes >= 2 * DiskBudget.reserve(of: $0.total) } ?? true
    }

    private func remove(_ key: String, from state: inout State) {
        guard let entry = state.entries.removeValue(forKey: key) else { return }
        state.bytes -= max(entry.byteCount, ObjectCache.entryBytesMin)
        try? activity.write { try directory.remove(entry.name) }
    }
}
