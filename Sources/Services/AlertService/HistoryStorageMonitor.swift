// Polls the health of the history's disks and bucket, so that neither alerts nor scrapes wait for a worker.

package import History
package import Supervision
internal import Synchronization

package final class HistoryStorageMonitor: Sendable {
    private let history: HistoryCoordinator
    private let factCapacity: @Sendable () -> StorageHealth
    private let healths = Mutex<StorageHealths>([.disk: .unknown, .bucket: .unknown])

    /// The storage of the leader's dated facts.
    static let facts: String = "facts"

    package init(_ history: HistoryCoordinator, factCapacity: @escaping @Sendable () -> StorageHealth) {
        self.history = history
        self.factCapacity = factCapacity
    }

    package var job: Job {
        Job("history-storage", every: .seconds(5)) { [self] _ in
            do {
                let current = try await history.storageHealth()
                healths.withLock { $0 = current }
            } catch HistoryError.busy {
                // The previous result applies until the next poll.
            }
        }
    }

    /// Has the nodes store the cluster's ID and its outages with their data.
    package var provenanceJob: Job {
        Job("history-provenance", every: .seconds(5), .leaderOnly) { [history] _ in
            do { try await history.distributeProvenance() } catch HistoryError.busy {
                // The next run sends the same.
            }
        }
    }

    package var dependencies: [Dependency] {
        let healths = healths.withLock { $0 }
        let ofNodes: [Dependency] = StorageKind.allCases.compactMap { kind in
            healths[kind].map { Dependency(.historyStorage, kind.rawValue, outcome: $0.outcome) }
        }
        return ofNodes + [Dependency(.historyStorage, Self.facts, outcome: factCapacity().outcome)]
    }
}

extension StorageHealth {
    fileprivate var outcome: Result<Void, JobError>? {
        switch self {
        case .unknown: nil
        case .working: .success(())
        case .failing(let error): .failure(JobError(error))
        }
    }
}
