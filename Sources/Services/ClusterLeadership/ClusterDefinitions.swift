// The cluster's definitions in its store: one document, which the leading coordinator writes and the others follow.

package import ActiveDefinitions
package import ClusterStore
package import DataFiles
package import Definitions
package import Logging

package actor ClusterDefinitions: DefinitionKeeper {
    /// What exists only while this coordinator leads.
    private struct Term {
        let writer: DocumentWriter
        let maintenance: StoreMaintenance
        /// The last definitions that were loaded or stored.
        var stored: DefinitionSections
        /// Whether the stored format is the best that a coordinator of a 0.1 release can get.
        var isFormatForOldRelease: Bool
        /// False during the takeover, whose writes may use the reserve: rejecting them would leave the cluster without a leader.
        var enforcesReserve = false
    }

    private static let key = "definitions"
    /// Time that a follower may need to connect to a new leader, or to reconnect.
    private static let reconnectTime = Duration.seconds(5)
    private static let retryPause = Duration.seconds(1)

    private let store: any ClusterStore
    private let reader: DocumentReader
    private let logger: Logger
    private var term: Term?
    /// The last write that was started.
    private var writing: Task<Result<Void, StoreFault>, Never>?
    /// Followers of a 0.1 release can read only a single value. That format is used while there are any, and until this time.
    private var oldFollowerCount = 0
    private var singleValueUntil = ContinuousClock.now

    package init(store: any ClusterStore, logger: Logger) {
        self.store = store
        self.logger = logger
        reader = DocumentReader(ClusterDefinitions.key, in: store)
    }

    /// The stored definitions in the format of `--define`; nil when there are none.
    package func read() async throws(StoreFault) -> [UInt8]? { try await reader.read()?.text }

    // MARK: Following

    /// Passes the current document and each later one to `adopt`, until the task is cancelled; nil while the store has none.
    nonisolated func follow(_ adopt: ([UInt8]?) async throws -> Void) async {
        var adopted: StoredValue?, reported: String?
        func report(_ error: any Error) {
            guard reported != "\(error)", !Task.isCancelled else { return }
            reported = "\(error)"
            logger.error("Failed to synchronize definitions from the cluster store", metadata: ["error": "\(error)"])
        }
        for await case .value(let value) in store.watch(ClusterDefinitions.key) where value == nil || value != adopted {
            // The watch does not repeat a value whose chunks could not be read.
            while !Task.isCancelled {
                let document: StoredDocument?
                do throws(StoreFault) {
                    document = try await reader.read()
                } catch {
                    report(error)
                    try? await Task.sleep(for: ClusterDefinitions.retryPause)
                    continue
                }
                adopted = document?.value
                reported = nil
                do { try await adopt(document?.text) } catch { report(error) }
                break
            }
        }
    }

    // MARK: Leading

    package func loadKept(reservedMetricNames: Set<String>) async throws(StoreError) -> DefinitionStore.Loaded? {
        let stored: StoredDocument?
        do throws(StoreFault) {
            stored = try await reader.read()
        } catch {
            throw StoreError(
                error.reason == .damaged ? .damaged : .system, "cannot read the definitions from the cluster store: \(error.message)")
        }
        var loaded: DefinitionStore.Loaded?
        if let stored { loaded = try ClusterDefinitions.restore(stored.text, reservedMetricNames: reservedMetricNames) }
        let writer = DocumentWriter(ClusterDefinitions.key, in: store, replacing: stored)
        term = Term(
            writer: writer, maintenance: StoreMaintenance(store: store, writer: writer, logger: logger),
            stored: DefinitionSections(loaded?.set ?? .empty), isFormatForOldRelease: stored?.isSingleValue ?? true)
        if stored?.isSingleValue == true { singleValueUntil = .now + ClusterDefinitions.reconnectTime }
        return loaded
    }

    package func keep(_ set: DefinitionSet, kinds: [DefinitionKind]) async throws(StoreError) {
        guard let term else { throw StoreError(.system, "this coordinator is not the leader") }
        let sections = DefinitionSections(set.kept, changed: kinds, previous: term.stored)
        try sections.checkLimits()
        do throws(StoreFault) {
            try await writeInTurn(sections)
        } catch {
            // A temporary flow changes only the version. DDoS detection needs such flows, but scrapes must not use up the reserve.
            if error.reason == .tooLarge, sections.hasSameDefinitions(as: term.stored) { return }
            let reason: StoreError.Reason =
                switch error.reason {
                case .tooLarge: .tooLarge
                case .full: .diskFull
                default: error.isWorthAnotherTry ? .unanswered : .system
                }
            throw StoreError(reason, "cannot write to the cluster store: \(error.message)")
        }
    }

    /// What workers and ingest nodes need of a set, including its temporary flows. Reuses the text that was just stored.
    func memberDocuments(of set: DefinitionSet) -> (workers: [UInt8], ingestNodes: [UInt8]) {
        let sections = DefinitionSections(set, previous: term?.stored)
        return (sections.workerDocument, sections.forwardingDocument)
    }

    /// Maintains the store and publishes its status, until the task is cancelled.
    func maintain(publish: @Sendable (StoreStatus) -> Void) async {
        term?.enforcesReserve = true
        while let maintenance = term?.maintenance {
            await convertForOldFollowers()
            await maintenance.run()
            var status = await maintenance.status
            status.definitionBytes = term?.stored.byteCount(of: .analytics) ?? 0
            publish(status)
            guard (try? await Task.sleep(for: StoreMaintenance.interval)) != nil else { return }
        }
    }

    /// Stores the definitions as a single value while `serve` serves a follower of a 0.1 release.
    func withOldFollower(_ serve: @Sendable () async -> Void) async {
        oldFollowerCount += 1
        async let converting: Void = convertForOldFollowers()
        await serve()
        await converting
        oldFollowerCount -= 1
        singleValueUntil = .now + ClusterDefinitions.reconnectTime
    }

    /// Returns when another process has written the document while this coordinator leads.
    func waitForConflict() async { await term?.writer.waitForConflict() }

    /// Called when this coordinator no longer leads: it writes nothing any more.
    func rest() {
        term = nil
        writing?.cancel()
    }

    /// A failure is retried by the next maintenance pass.
    private func convertForOldFollowers() async {
        guard oldFollowerCount > 0, term?.isFormatForOldRelease == false else { return }
        try? await writeInTurn(nil)
    }

    /// - Parameter sections: nil rewrites those that are stored when its turn comes.
    private func writeInTurn(_ sections: DefinitionSections?) async throws(StoreFault) {
        let before = writing, writer = term?.writer
        let writing = Task { () async -> Result<Void, StoreFault> in
            await withTaskCancellationHandler {
                _ = await before?.value
            } onCancel: {
                before?.cancel()
            }
            do throws(StoreFault) {
                guard let term, term.writer === writer else { throw StoreFault(.rejected, "this coordinator is no longer the leader") }
                return .success(try await write(sections ?? term.stored, in: term))
            } catch {
                return .failure(error)
            }
        }
        self.writing = writing
        try await writing.value.get()
    }

    private func write(_ sections: DefinitionSections, in term: Term) async throws(StoreFault) {
        let share = term.enforcesReserve ? sections.reserveShare(after: term.stored) : 0
        let prefersSingleValue = oldFollowerCount > 0 || .now < singleValueUntil
        let isSingleValue = try await term.writer.write(sections.parts, prefersSingleValue: prefersSingleValue) {
            byteCount async throws(StoreFault) in try await term.maintenance.admit(byteCount, reserveShare: share)
        }
        await term.maintenance.noteWrite()
        guard self.term?.writer === term.writer else { return }
        self.term?.stored = sections
        self.term?.isFormatForOldRelease = isSingleValue || oldFollowerCount > 0 && prefersSingleValue
        if !isSingleValue, prefersSingleValue, oldFollowerCount > 0 {
            logger.warning("The definitions are too large for a coordinator of release 0.1, which can neither follow nor lead; upgrade it")
        }
    }

    private static func restore(_ text: [UInt8], reservedMetricNames: Set<String>) throws(StoreError) -> DefinitionStore.Loaded {
        let document: DefinitionDocument
        do throws(DefinitionError) {
            document = try DefinitionDocument(text: text, sizeMax: text.count)
        } catch {
            throw StoreError(.damaged, "the definitions in the cluster store are invalid: \(error)")
        }
        var set = DefinitionSet.empty
        var suspect: [String] = []
        let refused = set.restore(document, reservedMetricNames: reservedMetricNames) { suspect.append("\($0)") }
        let messages = DefinitionStore.messages(suspect: suspect, in: "cluster store")
        return DefinitionStore.Loaded(set: set, messages: messages + refused.map { "Skipped a definition that is no longer valid: \($0)" })
    }
}
