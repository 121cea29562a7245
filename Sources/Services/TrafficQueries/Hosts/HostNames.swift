// Looks up hosts in the directory by address or name, and adds reverse DNS.

package import ActiveDefinitions
internal import Bytes
internal import FabricHealth
package import HostLocation
package import JSON
package import Monitors
internal import NetworkModel
internal import NetworkTopology
package import ShardEngine

package actor HostNames {
    package let directory: HostMonitor
    private let dns: ReverseNameDirectory?
    /// The results of reverse DNS, so that a name that the console has shown can be searched.
    private var resolved: [IPAddress: String] = [:]

    private static let resolvedMax = 10_000

    /// - Parameter dns: nil unless reverse DNS is enabled.
    package init(directory: HostMonitor, dns: ReverseNameDirectory?) {
        self.directory = directory
        self.dns = dns
    }

    package nonisolated var usesDNS: Bool { dns != nil }

    /// nil for an address of which nothing is known.
    package func hosts(with addresses: [HostAddress]) async -> [KnownHost?] {
        let known = await directory.read { table in addresses.map { table.host(with: $0) } }
        let hosts = zip(addresses, known).map { address, host -> KnownHost? in
            if host == nil, case .ip(let ip) = address { KnownHost(ip) } else { host }
        }
        await resolve(hosts.flatMap { $0?.name == nil ? $0?.addresses ?? [] : [] })
        return zip(hosts.map { $0.map(named) }, known).map { host, known in host?.name == nil ? known : host }
    }

    /// Those whose names contain a text, the shortest names first.
    package func search(_ text: String) async -> [KnownHost] {
        let wanted = text.lowercased()
        let found = await hosts { $0.lowercased().contains(wanted) }.map { name, host in
            (rank: (HostName(name).label == wanted ? 0 : name.utf8.count, name, host.addresses[0]), host: host)
        }
        return distinct(found.ordered { $0.rank < $1.rank }.map(\.host))
    }

    /// Case and domain are ignored if that is unambiguous.
    package func hosts(named text: String) async -> [KnownHost] {
        let name = HostName(text)
        let all = await hosts { HostName($0).label == name.label }.map { (name: $0.name, element: $0.host) }
        // The owner of any address can choose its DNS name.
        let own = HostNameIndex(all.filter { $0.element.nameSource != .dns }).closest(to: name)
        let found = own.isEmpty ? HostNameIndex(all).closest(to: name) : own
        return distinct(found).ordered { $0.addresses[0] < $1.addresses[0] }
    }

    private func hosts(where matches: @escaping @Sendable (String) -> Bool) async -> [(name: String, host: KnownHost)] {
        let fromDNS = resolved.filter { matches($0.value) }
        let found = await directory.read { table in
            let others = fromDNS.map { (name: $0.value, host: table[$0.key] ?? KnownHost($0.key)) }
            return table.hosts(named: matches) + others.filter { $0.host.name == nil }
        }
        return found.map { ($0.name, named($0.host)) }
    }

    private func distinct(_ hosts: [KnownHost]) -> [KnownHost] {
        var listed: Set<IPAddress> = []
        return hosts.filter { listed.insert($0.addresses[0]).inserted }
    }

    private func named(_ host: KnownHost) -> KnownHost {
        guard host.name == nil, let name = host.addresses.compactMap({ resolved[$0] }).first else { return host }
        var host = host
        host.name = name
        host.nameSource = .dns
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
}

extension HostTable {
    func host(with address: HostAddress) -> KnownHost? {
        switch address {
        case .ip(let ip): self[ip]
        case .mac(let mac): self[mac]
        }
    }
}

extension KnownHost {
    package var json: JSONValue {
        .members([
            "id": .string(addresses[0].description), "name": name.map(JSONValue.string),
            "source": nameSource.map { .string($0.rawValue) },
            "addresses": .array(addresses.map { .string($0.description) }),
            "groupedAddresses": groupedAddresses == sampledAddresses
                ? nil : .array(groupedAddresses.map { .string($0.description) }),
            "sampledAddresses": .array(sampledAddresses.map { .string($0.description) }),
            "agent": agent.map { .string($0.description) },
        ])
    }
}
