// The query for the locations of hosts: the ports behind which they are (`/hosts`).

package import Bytes
internal import MetricCatalogue
internal import NetworkTopology
package import QueryScope
package import ShardEngine

/// Selects the hosts to find.
package struct HostQuery: Hashable, Sendable {
    package let agents: AgentSelector
    /// nil for all addresses.
    package let address: HostAddress?
    /// nil for all ports.
    package let ifIndex: UInt32?
    package let hostsMax: Int
    /// Where the list starts.
    package var lowestMAC: MACAddress?

    /// Largest number of hosts in an answer.
    package static let hostsMaxMax = 100_000

    package init(agents: AgentSelector, address: HostAddress? = nil, ifIndex: UInt32? = nil, hostsMax: Int) {
        self.agents = agents
        self.address = address
        self.ifIndex = ifIndex
        self.hostsMax = max(0, min(hostsMax, HostQuery.hostsMaxMax))
    }
}

extension HostAddress {
    /// Parses an IPv4 or IPv6 address, or a MAC address: twelve hexadecimal digits, optionally in groups separated by
    /// `:`, `-` or `.`.
    package init(_ text: String) throws(QueryError) {
        if let address = IPAddress(text) {
            self = .ip(address.unmapped)
            return
        }
        let digits = text.utf8.filter { ![UInt8(ascii: ":"), UInt8(ascii: "-"), UInt8(ascii: ".")].contains($0) }
        guard text.utf8.count <= 17, digits.count == 12, digits.first != UInt8(ascii: "+"),
            let bits = UInt64(String(decoding: digits, as: UTF8.self), radix: 16)
        else { throw QueryError("expected an IP address or a MAC address such as 0001E8D95A67") }
        self = .mac(MACAddress(bits))
    }
}

/// The location of a host.
package struct HostLocation: Hashable, Sendable {
    package let agent: IPAddress
    package let host: HostReading
    package let node: String?
    /// The port's name; see `PortSummary`.
    package let port: String?
    /// The ifIndex of the aggregate with the port, and the identifier of the system at its other side; nil when the
    /// port belongs to none.
    package let aggregate: UInt32?
    package let partner: String?

    /// The order of answers; it includes all properties that distinguish two locations.
    fileprivate static func isBefore(_ a: HostLocation, _ b: HostLocation) -> Bool {
        (a.host.mac.bits, a.agent, a.host.ifIndex, a.host.vlan ?? 0)
            < (b.host.mac.bits, b.agent, b.host.ifIndex, b.host.vlan ?? 0)
    }
}

extension HostQuery: GatheredQuery {
    package static let number: UInt8 = 10

    package func answer(of shards: [Shard], at instant: Instant) -> [HostLocation] {
        merge([locations(in: shards, at: instant)])
    }

    func locations(in shards: [Shard], at instant: Instant) -> [HostLocation] {
        shards.views(of: agents, at: instant).flatMap { view in
            view.hosts(with: address).filter { ifIndex == nil || ifIndex == $0.ifIndex }.filter {
                $0.mac >= lowestMAC ?? $0.mac
            }
            .filter { agents.restriction.selects(view, source: $0.source) }.map { view.location(of: $0) }
        }
    }

    /// The first `hostsMax` of all locations, in the order of answers.
    package func merge(_ answers: [[HostLocation]]) -> [HostLocation] {
        Array(answers.joined().ordered(by: HostLocation.isBefore).prefix(hostsMax))
    }
}

private struct NamedLocation: Hashable {
    let mac: MACAddress, vlan: UInt16?, node: String?, port: String?
}

extension [HostLocation] {
    /// Leaves out locations that the same named port has reported again since, under another agent address or ifIndex.
    package var latestPerPort: [HostLocation] {
        let keys = map { NamedLocation(mac: $0.host.mac, vlan: $0.host.vlan, node: $0.node, port: $0.port) }
        let latest = Dictionary(zip(keys, map(\.host.arrival)), uniquingKeysWith: Swift.max)
        return zip(self, keys).filter { $0.port == nil || $0.host.arrival == latest[$1] }.map(\.0)
    }
}

extension AgentView {
    fileprivate func location(of host: HostReading) -> HostLocation {
        let port = port(host.source)
        let aggregate = aggregate(ofSource: host.source)
        var partner: String?
        if aggregate != nil, case .text(let text)? = reading(of: .partner, source: host.source)?.value {
            partner = text
        }
        return HostLocation(
            agent: agent.address, host: host, node: port.node, port: port.name, aggregate: aggregate, partner: partner)
    }
}

extension MetricName {
    fileprivate static let partner = MetricName("agg_partneropersystemid")
}
