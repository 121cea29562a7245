// The cluster's definitions in its store: one document, which the leading coordinator writes and the others follow.

package import ActiveDefinitions
package import ClusterStore
package import DataFiles
package import Definitions
package import Logging
internal import Synchronization

package actor ClusterDefinitions: DefinitionKeeper {
    /// What exists only while this coordinator leads.
    private struct Term {
        let writer: DocumentWriter
        /// The last definitions that were loaded or stored.
        var stored: DefinitionSections
        /// The encrypted form of `stored.secretParts`, so that other changes do not encrypt them again. Empty if nothing is encrypted.
        var encryptedParts: [DocumentPart]?
        /// False during the takeover, whose writes may use the reserve: rejecting them would leave the cluster without a leader.
        var enforcesReserve = false
    }

    static let key = "definitions"
    private static let retryPause = Duration.seconds(1)

    private let store: ReservingStore
    private let reader: DocumentReader
    private let mandate: Mandate
    private let logger: Logger
    private var term: Term?
    /// The last write that was started.
    private var writing: Task<Result<Void, StoreFault>, Never>?
    /// Of the last document that was read or written.
    private var secrets = StoredSecrets()
    /// The keys that were last tried on its unreadable secrets.
    private var triedKeys: [EncryptionKey] = []
    /// Number of stored definitions that were invalid when this leader loaded them.
    private let skippedCount = Atomic(0)

    /// - Parameter mandate: nil outside a coordinator.
    package init(store: ReservingStore, mandate: Mandate? = nil, logger: Logger) {
        self.store = store
        self.mandate = mandate ?? Mandate()
        self.logger = logger
        reader = DocumentReader(ClusterDefinitions.key, in: store)
    }

    /// The stored definitions in the format of `--define`; nil when there are none.
    package func read() async throws(StoreFault) -> [UInt8]? {
        let text = try await readDecrypted()?.text
        if let warning = unreadableWarning { throw StoreFault(.damaged, warning) }
        return text
    }

    /// Writes the definitions of a backup to a store that has none.
    func create(_ text: [UInt8]) async throws {
        let loaded: DefinitionStore.Loaded = try restore(text, reservedMetricNames: [])
        for message in loaded.messages { logger.warning("\(message)") }
        _ = try await store.keyring?.refresh()
        let writer = DocumentWriter(ClusterDefinitions.key, in: store.usingReserve, replacing: nil)
        let sections = DefinitionSections(loaded.set)
        try await write(sections, in: Term(writer: writer, stored: sections))
    }

    // MARK: Secrets

    /// Follows the encryption key and publishes warnings, until the task is cancelled.
    /// - Returns: true if secrets that were unreadable can be decrypted now. The definitions must then be loaded again.
    func monitorSecrets(publish: @Sendable ([String]) -> Void) async -> Bool {
        guard let keyring = store.keyring else { return false }
        while true {
            var warnings: [String] = []
            if case .unavailable(let reason)? = try? await keyring.current() {
                warnings.append(
                    "Notification URLs and keys, and BGP passwords, are stored unencrypted in ConfigMaps. Apply the current "
                        + "manifests, which create the Secret \(keyring.secretName) and grant access to it: \(reason)")
            }
            let keys = await keyring.knownKeys, hasChanged = keys != triedKeys
            triedKeys = keys
            if hasChanged, secrets.canRecover(with: keys) { return !Task.isCancelled }
            // After a rotation, the former key exists only in memory.
            if hasChanged, term?.enforcesReserve == true { await updateEncryption() }
            publish(warnings + [unreadableWarning].compactMap(\.self))
            guard (try? await Task.sleep(for: .seconds(1))) != nil else { return false }
        }
    }

    private var unreadableWarning: String? {
        secrets.unreadableSummary.map {
            "Cannot decrypt the secrets of \($0), so these definitions do not work. Restore the Secret "
                + "\(store.keyring?.secretName ?? "with the encryption key") and the access to it, or define them again."
        }
    }

    /// The key for the next write, which never waits for the Secret.
    private var encryptionKey: EncryptionKey? {
        get async { await store.keyring?.state?.key }
    }

    private func decrypt(_ stored: StoredDocument) async throws(StoreFault) -> [UInt8] {
        triedKeys = await store.keyring?.knownKeys ?? []
        var result = try secrets.decrypting(stored.text, with: triedKeys)
        // The other definitions must work without the Secret; `monitorSecrets` tries it again.
        if !result.secrets.unreadable.isEmpty, let keyring = store.keyring, (try? await keyring.load()) != nil {
            triedKeys = await keyring.knownKeys
            result = try secrets.decrypting(stored.text, with: triedKeys)
        }
        secrets = result.secrets
        return result.document
    }

    private func readDecrypted() async throws(StoreFault) -> (stored: StoredDocument, text: [UInt8])? {
        let stored = try await reader.read()
        // In this order, because a newer leader raises the version before it writes the document.
        try await store.usingReserve.checkFormat()
        guard let stored else { return nil }
        return (stored, try await decrypt(stored))
    }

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
                let document: (stored: StoredDocument, text: [UInt8])?
                do throws(StoreFault) {
                    document = try await readDecrypted()
                } catch {
                    report(error)
                    try? await Task.sleep(for: ClusterDefinitions.retryPause)
                    continue
                }
                adopted = document?.stored.value
                reported = nil
                do { try await adopt(document?.text) } catch { report(error) }
                break
            }
        }
    }

    // MARK: Leading

    package func loadKept(reservedMetricNames: Set<String>) async throws(StoreError) -> DefinitionStore.Loaded? {
        _ = try? await store.keyring?.refresh()
        let document: (stored: StoredDocument, text: [UInt8])?
        do throws(StoreFault) {
            document = try await readDecrypted()
        } catch {
            throw StoreError(
                error.reason == .damaged ? .damaged : .system, "cannot read the definitions from the cluster store: \(error.message)")
        }
        var loaded: DefinitionStore.Loaded?
        if let document { loaded = try restore(document.text, reservedMetricNames: reservedMetricNames) }
        let stored = document?.stored
        // `write` admits all chunks of a change together, with the share of the reserve that its kind may use.
        let writer = DocumentWriter(ClusterDefinitions.key, in: store.usingReserve, replacing: stored)
        await store.maintenance.beginTerm(writer: writer)
        term = Term(writer: writer, stored: DefinitionSections(loaded?.set ?? .empty))
        if let stored, let loaded, !StoredSecrets.isEncrypted(stored.text) {
            // Notes the secrets that are in clear text, so that `updateEncryption` encrypts them.
            secrets = secrets.encrypting(loaded.set, with: nil).secrets
        }
        return loaded
    }

    package nonisolated func damage() async -> [String: Int] { ["cluster store": skippedCount.load(ordering: .relaxed)] }

    package var acceptsChanges: Bool { get async { term != nil } }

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
    func memberDocuments(of set: DefinitionSet) -> (workers: WorkerDefinitions, ingestNodes: [UInt8]) {
        let sections = DefinitionSections(set, previous: term?.stored)
        return (WorkerDefinitions(sections), sections.forwardingDocument)
    }

    /// Maintains the store and publishes its status, until the task is cancelled.
    func maintain(publish: @Sendable (StoreStatus) -> Void) async {
        term?.enforcesReserve = true
        while term != nil {
            await mandate.waitForLease()
            guard !Task.isCancelled else { return }
            await updateEncryption()
            await store.maintenance.run()
            var status = await store.maintenance.status
            status.definitionBytes = term?.stored.byteCount(of: .analytics) ?? 0
            publish(status)
            guard (try? await Task.sleep(for: StoreMaintenance.interval)) != nil else { return }
        }
    }

    /// Whether the store has the document that this leader has last read or written.
    func isCurrent() async throws(StoreFault) -> Bool { try await term?.writer.isCurrent() ?? false }

    /// Returns when another process has written the document while this coordinator leads.
    func waitForConflict() async { await term?.writer.waitForConflict() }

    /// Called when this coordinator no longer leads: it writes nothing any more.
    func rest() async {
        term = nil
        skippedCount.store(0, ordering: .relaxed)
        writing?.cancel()
        await store.maintenance.endTerm()
    }

    /// Rewrites the document unless its secrets use the current key. A failure is retried by the next maintenance pass.
    func updateEncryption() async {
        let key = await encryptionKey
        guard !secrets.use(key) else { return }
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
                guard let term, term.writer === writer, !mandate.isActing else {
                    throw StoreFault(.rejected, "this coordinator is no longer the leader")
                }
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
        let key = await encryptionKey
        let encrypted = encrypt(sections, with: key, in: term)
        let parts = encrypted.parts.isEmpty ? sections.parts : sections.parts(after: encrypted.parts)
        try await term.writer.write(parts) { byteCount async throws(StoreFault) in
            try await store.maintenance.admit(byteCount, reserveShare: share)
        }
        await store.maintenance.noteWrite()
        guard self.term?.writer === term.writer else { return }
        self.term?.stored = sections
        self.term?.encryptedParts = encrypted.parts
        if !secrets.use(key), key != nil { logger.notice("Encrypted the secrets of definitions with the current key") }
        if !secrets.use(key), key == nil {
            logger.warning("Stored the secrets of definitions unencrypted", metadata: ["reason": "the key is unavailable"])
        }
        secrets = encrypted.secrets
    }

    private func encrypt(
        _ sections: DefinitionSections, with key: EncryptionKey?, in term: Term
    ) -> (secrets: StoredSecrets, parts: [DocumentPart]) {
        if let parts = term.encryptedParts, secrets.use(key), sections.secretParts == term.stored.secretParts { return (secrets, parts) }
        let next = secrets.encrypting(sections.set, with: key)
        return (next.secrets, contentDefinedChunks(of: next.firstLine ?? []).map(DocumentPart.init))
    }

    private func restore(_ text: [UInt8], reservedMetricNames: Set<String>) throws(StoreError) -> DefinitionStore.Loaded {
        let document: DefinitionDocument
        do throws(DefinitionError) {
            document = try DefinitionDocument(text: text, sizeMax: text.count)
        } catch {
            throw StoreError(.damaged, "the definitions in the cluster store are invalid: \(error)")
        }
        var set = DefinitionSet.empty
        var suspect: [String] = []
        let refused = set.restore(document, reservedMetricNames: reservedMetricNames) { suspect.append("\($0)") }
        skippedCount.store(refused.count, ordering: .relaxed)
        let messages = DefinitionStore.messages(suspect: suspect, in: "cluster store")
        return DefinitionStore.Loaded(set: set, messages: messages + refused.map { "Skipped a definition that is no longer valid: \($0)" })
    }
}
