// The flows `protection_hosts` and `protection_prefixes`: traffic to protected addresses by target and kind. Clients
// may query them. Detection does not need them, and they cost more than it does, so they are defined only on demand.

internal import ActiveDefinitions
internal import Bytes
internal import Definitions
internal import FlowLanguage
internal import Protection

package enum TrafficFlows {
    package static let names = ["protection_hosts", "protection_prefixes"]
    /// Time for which they remain after the last request. Unit: seconds.
    static let lifetime = 300.0

    /// The changes after which they are defined for the protected prefixes, or not at all. A user's flow of the same
    /// name stays.
    static func changes(isWanted: Bool, in set: DefinitionSet) -> [DefinitionChange] {
        let all = isWanted ? set.protectionPolicy.groups.flatMap(\.prefixes) : []
        let host: SampleKey<IPAddress> = .byOutermostVersion { .address(of: .destination, $0) }
        let network: SampleKey<AddressPrefix> = .byOutermostVersion {
            SampleKey.address(of: .destination, $0).prefix(length: networkLength($0))
        }
        let variants: [(target: SampleKey<String>, prefixes: [AddressPrefix])] = [
            (host.reading(as: String.self), all),
            (network.reading(as: String.self), all.filter { $0.length <= networkLength(IPVersion(of: $0.address)) }),
        ]
        return zip(names, variants).compactMap { name, variant in
            let (target, prefixes) = variant
            let isOwn = set.temporaryFlows.contains(name)
            guard !prefixes.isEmpty else { return isOwn ? .deleteTemporary(name: name) : nil }
            let definition = definition(by: target, within: prefixes)
            return set.flows[name] == nil || isOwn && set.flows[name] != definition
                ? .putTemporary(name: name, definition) : nil
        }
    }

    private static func networkLength(_ version: IPVersion) -> Int { version == .v6 ? 48 : 24 }

    private static func definition(by target: SampleKey<String>, within prefixes: [AddressPrefix]) -> FlowDefinition {
        let source: SampleKey<IPAddress> = .byOutermostVersion { .address(of: .source, $0) }
        var definition = FlowDefinition(
            by: Grouping(list: [target, .floodKind]), counting: .frames,
            also: [.bytes, .mean(of: .samplingRate), .distinct(source)],
            where: .has(Set(prefixes.map(\.description)).ordered(), at: .destination, in: [.first]), n: 200, t: 0.5)
        definition.fs = "|"
        return definition
    }
}

extension Protector {
    /// Returns when the ``TrafficFlows`` are defined, or cannot be: only the leader of a cluster changes definitions.
    package func provideTrafficFlows() async {
        trafficFlowsUntil = machineTime + TrafficFlows.lifetime
        for change in TrafficFlows.changes(isWanted: true, in: dependencies.definitions.active) {
            try? await dependencies.definitions.apply(change)
        }
    }
}
