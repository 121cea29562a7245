// Flow definitions that the server creates for readers: for scrapes, which specify keys, a value and a filter instead of a
// definition, and for the console. Each is removed five minutes after its last use. These are ordinary definitions: they use the
// same service and are visible to everybody. If a user removes one, the next use creates it again.

internal import Bytes
package import Clocks
internal import Definitions
package import FlowLanguage
package import Supervision

package actor TemporaryFlows {
    /// Time for which a definition is kept after the last scrape.
    package static let lifetime = Duration.seconds(300)

    package struct LimitReached: Error {
        package let count: Int
    }

    private struct Entry {
        let name: String
        var lastUse: Duration
    }

    private let namePrefix: String
    private let countMax: Int
    private let service: DefinitionService
    private let now: @Sendable () -> Duration
    private var entries: [FlowDefinition: Entry] = [:]
    /// Names of unused definitions that must still be removed.
    private var unused: Set<String> = []
    private var nextNumber = 0

    package init(_ service: DefinitionService, namePrefix: String, countMax: Int, clock: JobClock) {
        self.service = service
        self.namePrefix = namePrefix
        self.countMax = countMax
        now = clock.elapsed
    }

    package static func expiryJob(of all: [TemporaryFlows]) -> Job {
        Job("temporary-flows", every: .seconds(10)) { _ in for flows in all { await flows.removeUnused() } }
    }

    /// The name of an equal active definition, or of a new one. Throws the errors of `DefinitionService.apply`.
    package func name(of definition: FlowDefinition) async throws -> String {
        if entries[definition] == nil { await removeUnused() }
        let flows = await service.current.flows
        guard entries[definition] != nil || entries.count < countMax else { throw LimitReached(count: countMax) }
        let entry = openEntry(definition, flows)
        guard flows[entry.name] != definition else { return entry.name }
        do {
            try await service.apply(.putTemporary(name: entry.name, definition))
        } catch {
            if entries[definition]?.name == entry.name { entries[definition] = nil }
            throw error
        }
        return entry.name
    }

    /// Removes one of these definitions before it expires.
    package func release(_ name: String) async {
        guard let definition = entries.first(where: { $0.value.name == name })?.key else { return }
        entries[definition] = nil
        unused.insert(name)
        await removeUnused()
    }

    /// Must not suspend: two simultaneous first scrapes then get the same name.
    private func openEntry(_ definition: FlowDefinition, _ flows: PersistentDictionary<String, FlowDefinition>) -> Entry {
        // A user may have defined something else with this name.
        if let name = entries[definition]?.name, flows[name] == nil || flows[name] == definition {
            entries[definition]?.lastUse = now()
            return Entry(name: name, lastUse: now())
        }
        while flows[namePrefix + String(nextNumber)] != nil { nextNumber += 1 }
        let entry = Entry(name: namePrefix + String(nextNumber), lastUse: now())
        nextNumber += 1
        entries[definition] = entry
        return entry
    }

    /// Removes definitions without recent scrapes. Those that cannot be removed now are tried again the next time.
    package func removeUnused() async {
        let oldest = now() - TemporaryFlows.lifetime
        for (definition, entry) in entries where entry.lastUse <= oldest {
            entries[definition] = nil
            unused.insert(entry.name)
        }
        for name in unused where (try? await service.apply(.deleteTemporary(name: name))) != nil { unused.remove(name) }
    }
}
