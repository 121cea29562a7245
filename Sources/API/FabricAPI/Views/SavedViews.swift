// The console's named views. They are records, not definitions: only the leader needs them.

internal import Clocks
internal import HTTPRouter
internal import JSON
package import Logging
internal import Migrations
package import RecordStorage
internal import ResponseCodes
package import Supervision

package actor SavedViews: PersistentService {
    package var persistence: Persistence
    nonisolated let isDurable: Bool
    private let store: RecordStore
    /// What the store has confirmed. Clients see only these.
    private var stored: [String: JSONValue] = [:]
    /// With the changes that wait for the store.
    private var wanted: [String: JSONValue] = [:]
    private var waitingCount = 0

    static let countMax = 200
    private static let waitingMax = 256

    package init(in backend: RecordBackend, leader: LeaderStatus, logger: Logger) {
        persistence = Persistence(of: "the views", leader: leader)
        isDurable = backend.isDurable
        store = RecordStore("views", in: backend, logger: logger)
    }

    /// By name.
    func all() async throws -> [String: JSONValue] {
        try await access { _ in }
        return stored
    }

    /// - Parameter view: nil deletes it.
    func set(_ name: String, to view: JSONValue?) async throws { try await access { try await $0.write(name, view) } }

    private func write(_ name: String, _ view: JSONValue?) async throws {
        if wanted[name] == nil {
            guard view != nil else { throw HTTPProblem.notFound("view not found; see /views/json") }
            guard wanted.count < SavedViews.countMax else {
                throw HTTPProblem(
                    409, "the limit of \(SavedViews.countMax) views is reached; delete one", code: .limitReached,
                    parameters: ["limit": SavedViews.countMax])
            }
        }
        // It may come from a backup.
        wanted[name] = view.map(ViewMigration.view)
        try await flush()
    }

    package func readStored() async throws -> () -> Void {
        let records = try await store.load()
        return { [self] in
            stored = Dictionary(records.map { ($0.id, ViewMigration.view($0.value)) }) { $1 }
            wanted = stored
        }
    }

    package func writeChanges() async throws {
        let views = wanted
        let changed = Set(views.keys).union(stored.keys).filter { views[$0] != stored[$0] }
        await store.apply(changed.map { ($0, views[$0]) })
        do {
            try await store.flush()
            stored = views
        } catch {
            // The request fails, so its change is not retried. Only another load shows whether it has taken effect.
            await store.apply(changed.map { ($0, stored[$0]) })
            endTerm()
            throw error
        }
    }

    package func unloadStorage() async { await store.unload() }

    private func access(_ body: @escaping @Sendable (isolated SavedViews) async throws -> Void) async throws {
        guard waitingCount < SavedViews.waitingMax else {
            throw HTTPProblem(503, "too many requests wait for the store; try again")
        }
        waitingCount += 1
        let task = Task {
            defer { waitingCount -= 1 }
            try await load()
            try await body(self)
        }
        do {
            try await JobClock.machine.withStoreLimit { try await task.value }
        } catch {
            throw error as? HTTPProblem ?? HTTPProblem(503, "failed to access the stored views: \(error)")
        }
    }
}
