// The history requests the profiles of all agents periodically, and for each query that uses names. They rarely change,
// so one is built only when a digest of its inputs has changed.

package import AgentRecords
internal import Bytes
internal import MetricCatalogue

struct CachedProfile {
    let digest: UInt64?
    let polledNames: DeviceNames?
    let profile: AgentProfile
}

extension AgentView {
    /// All metrics that `AgentProfile.init` reads.
    private static let profileMetrics: [MetricName] =
        [.interfaceName, .interfaceType, .aggregate, .datapath] + SampleNames.hostAttributes.values
    private static let profileColumns = profileMetrics.flatMap(\.columns)

    package var profile: AgentProfile {
        let digest = profileDigest
        let cached = agent.cachedProfile
        if let cached, digest != nil, cached.digest == digest, cached.polledNames === polledNames {
            return cached.profile
        }
        var profile = AgentProfile(self)
        if let cached, cached.profile == profile {
            // The history has this one, and shares its memory.
            profile = cached.profile
        } else {
            profile.sharePorts(with: &shard.memory.recentPortLists)
        }
        agent.cachedProfile = CachedProfile(digest: digest, polledNames: polledNames, profile: profile)
        return profile
    }

    /// nil if the agent has custom metrics, which may have any name.
    private var profileDigest: UInt64? {
        guard agent.custom.isEmpty else { return nil }
        var digest = Digest()
        digest.add(UInt64(agent.sources.count))
        for (index, column) in AgentView.profileColumns.enumerated() {
            guard let table = agent.table(column.table) else { continue }
            digest.add(UInt64(index))
            add(shard.catalogue.storage(of: column), of: agent.tables[table], to: &digest)
        }
        // A restart ends the LAG records of the ports that have been polled since.
        forEachReading(of: .aggregate) { source, _ in digest.add(flag: aggregate(ofSource: source) != nil) }
        // A sum, because the adapters have no order.
        var owners: UInt64 = 0
        agent.adapters.owners.forEach(at: agent.lastArrival, lifetime: expiry.maximum) { mac, _ in
            let source = agent.adapters.owners.value(of: mac, at: agent.lastArrival, lifetime: expiry.maximum)
            var hasher = Hasher()
            hasher.combine(mac.bits)
            hasher.combine(source)
            owners &+= UInt64(truncatingIfNeeded: hasher.finalize())
        }
        digest.add(owners)
        return digest.value
    }

    private func add(_ storage: CompiledStructure.Column.Storage, of table: StructureTable, to digest: inout Digest) {
        let namesSince = agent.namesSince
        for row in table.rows.indices where table.isVisible(row, asOf: instant.nanoseconds, expiry: expiry) {
            digest.add(UInt64(table.rows[row].source))
            digest.add(flag: table.rows[row].arrival < namesSince)
            switch storage {
            case .number(let column), .code(let column, _), .mac(let column):
                digest.add(table.numbers[row, column].bitPattern)
            case .text(let column):
                let text = table.texts[row * table.textCount + column]
                digest.add(UInt64(text.utf8.count))
                digest.add(text: text)
            }
        }
    }

    fileprivate var interfacesByType: [String: [UInt32]] {
        var found: [String: [UInt32]] = [:]
        // Most ports have the type of the previous one, which saves hashing it.
        var run: (type: String, ifIndexes: [UInt32]) = ("", [])
        func endRun() {
            if !run.ifIndexes.isEmpty { found[run.type, default: []] += run.ifIndexes }
        }
        forEachReading(of: .interfaceType) { source, reading in
            guard case .text(let type) = reading.value, let ifIndex = ifIndex(ofSource: source) else { return }
            if type != run.type {
                endRun()
                run = (type, [])
            }
            run.ifIndexes.append(ifIndex)
        }
        endRun()
        return found.mapValues { $0.ordered() }
    }

    /// A name that has moved to another ifIndex also remains at the former one, until that expires.
    fileprivate func removeSuperseded(from names: inout [String?]) {
        var older: [Int] = []
        var newer: [Int] = []
        forEachOwnName { source, reading in
            if reading.arrival < agent.namesSince { older.append(source) } else { newer.append(source) }
        }
        guard !older.isEmpty, !names.isEmpty else { return }
        let current = Set(newer.map { names[$0] })
        for source in older where current.contains(names[source]) { names[source] = nil }
    }
}

extension AgentProfile {
    /// `AgentView.profileDigest` must cover all that this reads.
    init(_ view: AgentView) {
        self.init()
        hostName = view.hostName
        var names: [String?] = []
        var entries: [(key: UInt32, value: String)] = []
        view.readInterfaceNames(into: &names)
        view.removeSuperseded(from: &names)
        for source in names.isEmpty ? [] : view.agent.sortedSources {
            if let name = names[source], let ifIndex = view.ifIndex(ofSource: source) {
                entries.append((ifIndex, name))
            }
        }
        interfaceNames = InterfaceNames(ordered: entries)
        interfacesByType = view.interfacesByType
        lags = view.lags.ordered { $0.lexicographicallyPrecedes($1) }
        var attributes: [Int: [String: String]] = [:]
        for (name, metric) in SampleNames.hostAttributes {
            view.forEachReading(of: metric) { source, reading in
                if case .text(let text) = reading.value { attributes[source, default: [:]][name] = text }
            }
        }
        machine = view.agent.source(named: .machine).flatMap { attributes[$0] } ?? [:]
        let owners = view.agent.adapters.owners
        let now = view.agent.lastArrival
        owners.forEach(at: now, lifetime: view.expiry.maximum) { mac, _ in
            hosts[mac.bits] = owners.value(of: mac, at: now, lifetime: view.expiry.maximum).flatMap { attributes[$0] }
        }
    }
}
