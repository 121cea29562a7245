// Which addresses belong to one host, and its name. Packets that no router has forwarded pair an IP address with a MAC
// address, and agents and LLDP name the owners of MAC addresses.

package import Bytes
package import JSON
internal import ShardEngine

package struct KnownHosts: Sendable {
    package struct Host: Sendable {
        package enum Source: String, Sendable { case agent, lldp, dns }

        /// Never empty; IPv4 first.
        package fileprivate(set) var addresses: [IPAddress]
        package var name: (text: String, source: Source)?
        fileprivate var agent: IPAddress?

        package init(_ address: IPAddress) { addresses = [address] }

        package var json: JSONValue {
            .members([
                "id": .string(addresses[0].description), "name": name.map { .string($0.text) },
                "source": name.map { .string($0.source.rawValue) },
                "addresses": .array(addresses.map { .string($0.description) }),
                "agent": agent.map { .string($0.description) },
            ])
        }
    }

    package private(set) var all: [Host] = []
    private var byAddress: [IPAddress: Int] = [:], byMAC: [MACAddress: Int] = [:]

    /// Of one interface. IPv6 hosts have several temporary addresses.
    private static let addressesMax = 8

    /// - Parameter sources: the source addresses of packets with an initial TTL, and when they were last seen.
    package init(_ survey: FabricSurvey, sources: [(mac: MACAddress, address: IPAddress, seen: Int64)]) {
        var owners: [MACAddress: Set<Int>] = [:]
        var lldpNames: [MACAddress: String] = [:]
        for (index, device) in survey.inventory.devices.enumerated() {
            var host = Host(device.agent)
            host.agent = device.agent
            host.name = (device.hostName ?? device.node).map { ($0, .agent) }
            all.append(host)
            byAddress[device.agent] = index
            for adapter in device.adapters where adapter.mac.bits != 0 {
                owners[adapter.mac, default: []].insert(index)
            }
            for neighbor in device.ports.lazy.compactMap(\.lldp) {
                for case let mac? in [neighbor.portMAC, neighbor.chassisMAC] { lldpNames[mac] = neighbor.systemName }
            }
        }
        // Virtual interfaces may have the same MAC address on many machines.
        byMAC = owners.compactMapValues { $0.count == 1 ? $0.first : nil }
        let usable = sources.filter {
            $0.address != IPAddress(v4: 0) && $0.address != IPAddress(v6High: 0, low: 0) && $0.mac.bits != 0
        }
        let latest = Dictionary(usable.map { ($0.address, $0) }) { ($0.seen, $0.mac) > ($1.seen, $1.mac) ? $0 : $1 }
        for (mac, pairs) in Dictionary(grouping: latest.values, by: \.mac).ordered(by: { $0.key < $1.key }) {
            let addresses = pairs.map(\.address).ordered()
            let owner = byMAC[mac]
            // Several IPv4 addresses may be those of hosts behind a tunnel endpoint or a firewall that preserves the
            // TTL.
            let isServer = owner.map { survey.inventory.devices[$0].isHost }
            guard addresses.count <= KnownHosts.addressesMax, isServer ?? (addresses.count { !$0.isIPv6 } <= 1) else {
                continue
            }
            let index = owner ?? addresses.compactMap { byAddress[$0] }.first ?? all.count
            if index == all.count { all.append(Host(addresses[0])) }
            let own = addresses.filter { byAddress[$0] == nil }
            for address in own { byAddress[address] = index }
            all[index].addresses = Set(all[index].addresses + own).ordered {
                ($0.isIPv6 ? 1 : 0, $0) < ($1.isIPv6 ? 1 : 0, $1)
            }
            if all[index].name == nil { all[index].name = lldpNames[mac].map { ($0, .lldp) } }
            byMAC[mac] = index
        }
    }

    package subscript(address: IPAddress) -> Host? { byAddress[address].map { all[$0] } }
    package subscript(mac: MACAddress) -> Host? { byMAC[mac].map { all[$0] } }
}
