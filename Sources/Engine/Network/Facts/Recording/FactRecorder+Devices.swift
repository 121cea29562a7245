// Records the facts of devices and their ports.

package import Bytes
internal import Definitions
package import Labels

extension FactRecorder {
    /// The facts of one instant get consecutive times, which stay within this.
    private static let instantMax: Int64 = 100 * millisecond

    /// - Parameter namesSince: the time at which the agent's names changed, if that is recent. The history divides its
    ///   counters there.
    package mutating func record(_ observed: ObservedDevice, namesSince: Int64? = nil, at now: Int64) {
        let device = observed.device
        guard !isFull || log[device.agent].isDevice else { return }
        let restart = recordPolling(of: observed, at: now)
        recordNames(of: observed, since: namesSince, restart: restart, at: now)
        let ages = PortAges(log[device.agent], unobserved: unobservedTimes[device.agent], restart: restart, now: now)
        recordKinds(of: observed, restart: restart, at: now)

        /// - Parameter isComplete: whether an empty value means that there is none.
        func record(_ attribute: Attribute, _ values: [UInt32: String?], hasSource: Bool, isComplete: Bool) {
            guard isNewInput(values, hasSource, isComplete, for: attribute, of: device.agent) else { return }
            update(attribute, of: device.agent, at: now) { update in
                for (ifIndex, value) in values where isComplete || value?.nonEmpty != nil {
                    // An empty value is recorded only where it replaces another.
                    if value == nil, update.known.items.isEmpty { continue }
                    let item = String(ifIndex)
                    update.set(
                        item, to: value ?? "", since: ages.renaming(of: item), appeared: ages.appearance(of: item))
                }
                if hasSource, isComplete { update.noteSource() }
            }
        }

        let descriptions = device.ports.mapValues(\.description)
        record(.description, descriptions, hasSource: observed.hasSNMP, isComplete: device.hasDescriptions)
        record(
            .lag, observed.lags.mapValues { $0.map { String($0) } }, hasSource: true, isComplete: observed.isComplete)
        if observed.hasCurrentPorts, !observed.isComplete { endFormerLAGs(of: observed, ages, at: now) }
        record(.placement, [0: String(labels: device.labels)], hasSource: false, isComplete: false)

        // Links and imported labels are matched by name.
        let named = [0] + device.ports.filter { device.hasDescriptions || !$0.value.names.isEmpty }.keys
        let isNamed = observed.isComplete && (device.hasDescriptions || !device.names.isEmpty)
        let linked = named.filter { $0 == 0 || observed.lags[$0] != nil }.map { ($0, observed.links[$0]) }
        record(.link, Dictionary(linked) { first, _ in first }, hasSource: !observed.links.isEmpty, isComplete: isNamed)
        if let imported = observed.imported {
            let labels = named.map {
                ($0, ($0 == 0 ? imported.labels : imported.ports[$0]?.labels).map(String.init(labels:)))
            }
            record(
                .importedLabels, Dictionary(labels) { first, _ in first }, hasSource: observed.hasImport,
                isComplete: isNamed)
        }
        recordFormerLinks(of: observed)
        guard let identity = observed.identity, identity.nonEmpty != identities[device.agent] else { return }
        identities[device.agent] = identity.nonEmpty
        update(.identity, of: device.agent, at: now) { $0.set(Item.device, to: identity) }
    }

    /// - Parameter restart: see `recordPolling`.
    private mutating func recordNames(of observed: ObservedDevice, since: Int64?, restart: Int64?, at now: Int64) {
        let device = observed.device
        let hasAllNames = observed.isComplete && device.hasDescriptions
        var names = device.ports.mapValues(\.names)
        names[0] = device.names
        // The line break records that an item without names exists.
        let texts = names.mapValues { String(lines: $0).nonEmpty ?? "\n" }
        guard isNewInput(texts, hasAllNames, for: .names, of: device.agent) else { return }
        let changed = Series.ports(in: log[device.agent].bytes(of: .names), differingFrom: texts, at: now)
        update(.names, of: device.agent, ports: changed, at: now) { update in
            for ifIndex in changed {
                guard let current = names[ifIndex] else { continue }
                let item = String(ifIndex)
                let known = update.value(of: item)?.lines
                let hasNoNewName = known.map { current.allSatisfy($0.contains) } ?? false
                if hasNoNewName, current.isEmpty || !hasAllNames { continue }
                // A worker may have reported a renaming that is newer than this observation.
                let isOutdated: Bool = known != current && update.known[item].last?.since ?? 0 > now + Self.instantMax
                if isOutdated, update.known[item].timeline[now].lines == current { continue }
                // The names from sFlow may have changed at the same restart.
                let afterPrevious = (update.known[item].last?.since ?? 0) + millisecond
                update.set(item, to: texts[ifIndex], since: restart.map { max($0, since ?? 0, afterPrevious) } ?? since)
            }
        }
    }

    private mutating func recordKinds(of observed: ObservedDevice, restart: Int64?, at now: Int64) {
        let ports = observed.device.ports
        lazy var currentNames = Set(ports.values.flatMap(\.names))
        let agent = observed.device.agent
        let kinds = ports.compactMapValues { $0.labels[ModelLabel.kind.rawValue] }
        let changed = Series.ports(in: log[agent].bytes(of: .kind), differingFrom: kinds, at: now)
        let ages = PortAges(log[agent], ports: changed, unobserved: unobservedTimes[agent], restart: restart, now: now)
        update(.kind, of: agent, ports: changed, at: now) { update in
            // The samples of a removed interface outlast its counters, and would give it another kind.
            let removed = changed.filter { ifIndex in
                let recorded = update.known[String(ifIndex)].last { $0.value != nil }?.value
                return observed.lags[ifIndex] == nil && Kind.isLogical(recorded) && !Kind.isLogical(kinds[ifIndex])
            }
            for ifIndex in changed.subtracting(removed) {
                guard let kind = kinds[ifIndex] else { continue }
                let item = String(ifIndex)
                // The samples that show a kind take a while after each restart.
                if kind == Kind.unknown, update.value(of: item) ?? Kind.unused != Kind.unused { continue }
                update.set(item, to: kind, since: ages.renaming(of: item))
            }
            // A physical port that is not reported may still carry traffic, as when a line card is silent.
            for ifIndex in update.known.ports.keys where observed.isComplete && observed.lags[ifIndex] == nil {
                let item = String(ifIndex)
                if removed.contains(ifIndex) {
                    let afterPrevious = (update.known[item].last?.since ?? 0) + millisecond
                    update.set(item, to: nil, since: max(now - observed.removalDelay, afterPrevious))
                    continue
                }
                let hasMoved =
                    ports[ifIndex] == nil && ages.names[item].timeline.last.lines.contains { currentNames.contains($0) }
                if hasMoved { update.set(item, to: nil) }
            }
        }
    }

    /// A port with a new name has been polled, so it need not wait for the others to leave the LAG of its predecessor.
    private mutating func endFormerLAGs(of observed: ObservedDevice, _ ages: PortAges, at now: Int64) {
        update(.lag, of: observed.device.agent, at: now) { update in
            for ifIndex in update.known.ports.keys where observed.lags[ifIndex] == .some(nil) {
                let item: String = String(ifIndex)
                guard let since = ages.renaming(of: item), update.known[item].last?.since ?? 0 < since else { continue }
                update.set(item, to: "", since: since)
            }
        }
    }

    private mutating func recordFormerLinks(of observed: ObservedDevice) {
        let known = log[observed.device.agent][.formerLink]
        let new = observed.formerLinks.filter { known[$0.key].isEmpty }
        append(
            Series(items: new.mapValues { [Fact(since: $0, value: nil)] }), to: .formerLink, of: observed.device.agent)
    }

    /// - Parameter isRetired: whether it is known to carry no more traffic.
    package mutating func recordDeparture(
        of agent: IPAddress, labeled last: DeviceLabels? = nil, isRetired: Bool, at now: Int64
    ) {
        guard log[agent].isDevice || last != nil && !isFull, log[agent][.names][Item.device].end == nil else { return }
        if let last, log[agent][.lag][Item.source].isEmpty {
            update(.retainedLabels, of: agent, at: now) { update in
                for (ifIndex, labels) in last.ports + [(ifIndex: 0, labels: last.labels)] {
                    update.set(String(ifIndex), to: String(labels: labels))
                }
            }
        }
        digests[agent] = nil
        unobservedTimes[agent] = nil
        let time = log[agent][.names][Item.device].time(following: now)
        append(Series(items: [Item.device: [Fact(since: time, value: nil)]]), to: .names, of: agent)
        for attribute in isRetired ? [Attribute.link, .kind] : [.link] {
            update(attribute, of: agent, at: now) { update in
                for item in update.known.items.keys where item != Item.source { update.set(item, to: nil) }
            }
        }
    }
}

/// The values of the label `kind` that facts treat specially.
enum Kind {
    static let unknown = "unknown", unused = "unused", virtual = "virtual", lag = "lag"

    /// Whether ports of this kind are created and removed by configuration.
    static func isLogical(_ kind: String?) -> Bool { kind == virtual || kind == lag }
}

/// The other attributes of a new or renumbered port are found some time after its name.
final class PortAges {
    private let encodedNames: [UInt8]
    /// The only ports that are looked up; nil for all.
    private let ports: Set<UInt32>?
    private let unobserved: ClosedRange<Int64>?
    /// See `FactRecorder.recordPolling`.
    private let restart: Int64?
    private let now: Int64
    private(set) lazy var names = ports.map { Series(encodedNames, ports: $0) } ?? Series(encodedNames)

    static let delayMax = 10 * minute

    init(_ subject: Subject, ports: Set<UInt32>? = nil, unobserved: ClosedRange<Int64>?, restart: Int64?, now: Int64) {
        self.unobserved = unobserved.flatMap { now - $0.upperBound < Self.delayMax ? $0 : nil }
        encodedNames = subject.bytes(of: .names)
        self.ports = ports
        self.restart = restart
        self.now = now
    }

    func appearance(of item: String) -> Int64? { recent(names[item].first) }

    func renaming(of item: String) -> Int64? {
        guard names[item].count > 1 else { return nil }
        if let since = names[item].last?.since, followsRestart(since) { return since }
        let named = names[item].filter { $0.value?.lines.isEmpty == false }
        // A renaming whose time was corrected has two equal facts.
        guard let former = named.lastIndex(where: { $0.value != named.last?.value }) else { return nil }
        return named[former].value?.lines.first == named.last?.value?.lines.first ? nil : recent(named[former + 1])
    }

    private func recent(_ fact: Fact?) -> Int64? {
        guard let since = fact?.since, since <= now else { return nil }
        let wasUnobserved = unobserved?.contains(since) == true || followsRestart(since)
        return now - since < Self.delayMax || wasUnobserved ? since : nil
    }

    private func followsRestart(_ time: Int64) -> Bool {
        restart.map { $0 - millisecond < time && time <= now } ?? false
    }
}
