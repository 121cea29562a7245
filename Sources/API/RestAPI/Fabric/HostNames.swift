// Names for addresses, and addresses for names. One scan of the recent history serves all requests for a while.

package import ActiveDefinitions
internal import Bytes
internal import FabricHealth
internal import FlowLanguage
internal import History
package import Monitors
internal import NetworkTopology
internal import Queries
package import QueryDistribution
internal import ShardEngine

package actor HostNames {
    private struct Snapshot {
        let hosts: KnownHosts
        let isComplete: Bool
        /// Until when it is used as it is, and until when it is used while the next one is made.
        let fresh: ContinuousClock.Instant, usable: ContinuousClock.Instant
    }

    private let queries: QueryCoordinator
    private let monitor: FabricMonitor
    private let dns: ReverseNameDirectory?
    private var snapshot: Snapshot?
    private var scanning: Task<Snapshot, Never>?
    /// The sources of earlier scans too, because a host that has gone quiet is the one that users look for.
    private var retained: [(mac: MACAddress, address: IPAddress, seen: Int64)] = []
    /// The results of reverse DNS, so that a name that the console has shown can be searched.
    private var resolved: [IPAddress: String] = [:]

    private static let addressesMax = 50_000, resolvedMax = 10_000
    /// Unit: nanoseconds.
    private static let window: Int64 = 900_000_000_000, retention: Int64 = 86_400_000_000_000

    /// - Parameter dns: nil unless reverse DNS is enabled.
    package init(queries: QueryCoordinator, monitor: FabricMonitor, dns: ReverseNameDirectory?) {
        self.queries = queries
        self.monitor = monitor
        self.dns = dns
    }

    nonisolated var usesDNS: Bool { dns != nil }
    var isComplete: Bool { snapshot?.isComplete ?? false }

    /// nil for an address of which nothing is known.
    func hosts(with addresses: [HostAddress]) async -> [KnownHosts.Host?] {
        let known = await current()
        let hosts = addresses.map { address -> KnownHosts.Host? in
            switch address {
            case .ip(let ip): known[ip] ?? KnownHosts.Host(ip)
            case .mac(let mac): known[mac]
            }
        }
        await resolve(hosts.flatMap { $0?.name == nil ? $0?.addresses ?? [] : [] })
        return hosts.map { $0.map(named).flatMap { $0.name != nil || known[$0.addresses[0]] != nil ? $0 : nil } }
    }

    /// Those whose names contain a text, the shortest names first.
    func search(_ text: String) async -> [KnownHosts.Host] {
        let wanted = text.lowercased()
        return await allNamed().filter { $0.name.lowercased().contains(wanted) }
            .map {
                (
                    rank: (
                        HostName($0.name).label == wanted ? 0 : $0.name.utf8.count, $0.name, $0.element.addresses[0]
                    ), host: $0.element
                )
            }
            .ordered { $0.rank < $1.rank }.map(\.host)
    }

    /// Case and domain are ignored if that is unambiguous.
    func hosts(named name: String) async -> [KnownHosts.Host] {
        let all = await allNamed()
        // The owner of any address can choose its DNS name.
        let own = HostNameIndex(all.filter { $0.element.name?.source != .dns }).closest(to: HostName(name))
        return own.isEmpty ? HostNameIndex(all).closest(to: HostName(name)) : own
    }

    private func allNamed() async -> [(name: String, element: KnownHosts.Host)] {
        let known = await current()
        return (known.all + resolved.keys.filter { known[$0] == nil }.ordered().map { KnownHosts.Host($0) }).map(named)
            .compactMap { host in host.name.map { ($0.text, host) } }
    }

    private func named(_ host: KnownHosts.Host) -> KnownHosts.Host {
        var host = host
        if host.name == nil { host.name = host.addresses.compactMap { resolved[$0] }.first.map { ($0, .dns) } }
        return host
    }

    /// Waits for up to 200 ms. Slower responses are cached for the next request.
    private func resolve(_ addresses: [IPAddress]) async {
        guard let dns else { return }
        if addresses.count(where: { dns.name(of: $0) == nil }) > 0 {
            for _ in 0..<10 where !dns.isIdle { try? await Task.sleep(for: .milliseconds(20)) }
        }
        if resolved.count > HostNames.resolvedMax { resolved = [:] }
        for address in addresses { resolved[address] = dns.name(of: address).map { HostName($0).text } }
    }

    private func current() async -> KnownHosts {
        if let snapshot, .now < snapshot.fresh { return snapshot.hosts }
        // Detached, so that the scan's gaps are not reported as those of the request that happened to start it.
        let task = scanning ?? Task.detached { await self.scan() }
        scanning = task
        if let snapshot, .now < snapshot.usable { return snapshot.hosts }
        return await task.value.hosts
    }

    private func scan() async -> Snapshot {
        defer { scanning = nil }
        let report = await monitor.current()
        let begin = ContinuousClock.now
        let end = min(max(0, queries.now.nanoseconds), historyTimeMax - 1) + 1
        let definition = FlowDefinition(
            keys: ["macsource", "or:ipsource:ip6source"], value: "frames", filter: "or:ipttl:ip6ttl=64,128,255",
            dropped: false)
        var query = HistoryFlowsQuery(definition, agents: .all, interval: max(0, end - HostNames.window)..<end)
        query.mode = .sum
        query.countMax = HostNames.addressesMax
        query.count = HostNames.addressesMax
        // Without a result, the agents' names and the sources of earlier scans remain.
        let result = try? await queries.history.flows(query)
        let sources = (result?.flows ?? []).compactMap { flow -> (mac: MACAddress, address: IPAddress, seen: Int64)? in
            let fields = flow.key.split(separator: ",")
            guard fields.count == 2, let mac = UInt64(fields[0], radix: 16), let address = IPAddress(String(fields[1]))
            else { return nil }
            return (MACAddress(mac), address, flow.lastArrival)
        }
        let present = Set(sources.map(\.mac))
        let quiet = retained.filter { !present.contains($0.mac) && end - $0.seen < HostNames.retention }
        retained = Array((sources + quiet).prefix(HostNames.addressesMax))
        let hosts = KnownHosts(report.survey, sources: retained)
        // Scans take about 2 % of the time while names are requested.
        let lifetime = min(begin.duration(to: .now) * 50, .seconds(60))
        let new = Snapshot(
            hosts: hosts,
            isComplete: report.survey.isComplete && result?.isTruncated == false && sources.count < query.count,
            fresh: .now + lifetime, usable: .now + lifetime * 15)
        snapshot = new
        return new
    }
}
