// The flows `protection_hosts` and `protection_prefixes`: traffic to protected addresses by target and kind. Version
// 0.1 used them for detection, and clients may query them. They cost more than detection itself, so they are defined
// only while somebody does.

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
        let variants = [
            (byVersion("ipdestination", "ip6destination"), all),
            (
                byVersion("[mask:ipdestination:24]", "[mask:ip6destination:48]"),
                all.filter { $0.length <= ($0.address.isIPv6 ? 48 : 24) }
            ),
        ]
        return zip(names, variants).compactMap { name, variant in
            let (key, prefixes) = variant
            let isOwn = set.temporaryFlows.contains(name)
            guard !prefixes.isEmpty else { return isOwn ? .deleteTemporary(name: name) : nil }
            let definition = FlowDefinition(
                keys: [key, "floodkind"], value: "frames",
                values: ["bytes", "avg:samplingrate", "count:[\(byVersion("ipsource", "ip6source"))]"],
                filter: filter(prefixes), n: 200,
                t: 0.5, fs: "|")
            return set.flows[name] == nil || isOwn && set.flows[name] != definition
                ? .putTemporary(name: name, definition) : nil
        }
    }

    private static func byVersion(_ ipv4: String, _ ipv6: String) -> String {
        "if:[first:stack:.:ip:ip6]:ip:\(ipv4):\(ipv6)"
    }

    private static func filter(_ prefixes: [AddressPrefix]) -> String {
        [("ipdestination", false), ("ip6destination", true)].compactMap { key, isIPv6 in
            let texts = Set(prefixes.filter { $0.address.isIPv6 == isIPv6 }.map(\.description)).ordered()
            return texts.isEmpty ? nil : "\(key)=\(texts.joined(separator: ","))"
        }.joined(separator: "|")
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
