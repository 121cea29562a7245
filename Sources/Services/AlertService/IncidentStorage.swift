// Where incidents outlive a process. They are not definitions: they change by themselves, and a backup of them would
// resolve or repeat alerts of the past.

internal import Alerts
internal import Bytes
internal import JSON
internal import Logging
internal import RecordStorage

actor IncidentStorage {
    private let backend: RecordBackend
    private let records: RecordStore
    private let logger: Logger
    /// Whether the alert document of release 0.2 has alerts. It is deleted once they are stored as incidents.
    private var isMigrating = false
    private var storedOutages: [Range<Int64>]?
    private var storedSilences: [IPAddress: [Range<Int64>]] = [:]

    private static let alertsKey = "alerts"
    /// Copies for the other coordinators, which also serve the history.
    private static let outagesKey = "outages", silencesKey = "silences"

    init(in backend: RecordBackend, logger: Logger) {
        self.backend = backend
        self.logger = logger
        records = RecordStore("incidents", in: backend, logger: logger)
    }

    func load() async throws -> (stored: [Incident], migrated: [Incident], isDamaged: Bool) {
        let document = try await backend.read(IncidentStorage.alertsKey)
        let migrated = document.flatMap(Incident.migrate)
        if document != nil, migrated == nil {
            logger.warning("The stored alerts are damaged; alerts that fire will be sent again")
        }
        isMigrating = migrated?.isEmpty == false
        let loaded = try await records.load()
        let stored = loaded.compactMap { id, value -> Incident? in
            if let incident = Incident(record: value), incident.id == id { return incident }
            logger.error("Skipped a damaged incident; it remains in the store", metadata: ["id": "\(id)"])
            return nil
        }
        return (stored, migrated ?? [], await records.isDamaged || stored.count < loaded.count)
    }

    func write(_ changes: [(id: String, value: JSONValue?)], outages: [Range<Int64>]) async throws {
        await records.apply(changes)
        try await records.flush()
        if isMigrating {
            try await backend.delete(IncidentStorage.alertsKey)
            isMigrating = false
        }
        guard outages != storedOutages ?? [] else { return }
        try await backend.write(IncidentStorage.outagesKey, JSONValue(periods: outages).bytes(indent: 0))
        storedOutages = outages
    }

    func write(silences: [IPAddress: [Range<Int64>]]) async throws {
        guard silences != storedSilences else { return }
        let object = silences.reduce(into: JSONObject()) { $0.set($1.key.description, JSONValue(periods: $1.value)) }
        try await backend.write(IncidentStorage.silencesKey, JSONValue.object(object).bytes(indent: 0))
        storedSilences = silences
    }

    /// What the leader has written.
    func readOutages() async throws -> [Range<Int64>] { try await read(IncidentStorage.outagesKey)?.periods ?? [] }

    func readSilences() async throws -> [IPAddress: [Range<Int64>]] {
        (try await read(IncidentStorage.silencesKey)?.object?.members ?? []).reduce(into: [:]) {
            if let agent = IPAddress($1.name) { $0[agent] = $1.value.periods }
        }
    }

    private func read(_ key: String) async throws -> JSONValue? {
        try await backend.read(key).map { try RelaxedJSON.parse($0, sizeMax: 1 << 20) }
    }

    func unload() async {
        isMigrating = false
        storedOutages = nil
        storedSilences = [:]
        await records.unload()
    }
}

extension JSONValue {
    fileprivate init(periods: [Range<Int64>]) {
        self = .array(periods.flatMap { [$0.lowerBound, $0.upperBound] }.map { .string(String($0)) })
    }

    fileprivate var periods: [Range<Int64>] {
        guard case .array(let elements) = self else { return [] }
        let bounds = elements.map { if case .string(let text) = $0 { Int64(text) ?? 0 } else { Int64(0) } }
        return stride(from: 1, to: bounds.count, by: 2).map { bounds[$0 - 1]..<max(bounds[$0 - 1], bounds[$0]) }
    }
}
