// One complete read of NetBox: its devices and prefixes as labels, and the cables between devices.

internal import Bytes
internal import JSON
internal import Labels
internal import Supervision

struct NetBoxInventory: Equatable, Sendable {
    struct Interface: Equatable, Sendable {
        let device: Int
        let name: String
    }

    /// A complete path between two interfaces, which may pass patch panels and circuits.
    struct Cable: Equatable, Sendable {
        let first: Interface
        let second: Interface
    }

    /// By ID.
    private(set) var devices: [Int: ImportedLabels.Device] = [:]
    private(set) var prefixes: [AddressPrefix: LabelSet] = [:]
    private(set) var cables: [Cable] = []

    init(reading client: NetBoxClient, withCables: Bool) async throws {
        try await readDevices(client)
        try await readPrefixes(client)
        if withCables { try await readCables(client) }
    }

    /// An empty list is what a new database returns, or a token whose permission has the wrong constraints.
    func checkIsPlausible(after former: NetBoxInventory?) throws {
        guard !devices.isEmpty || !prefixes.isEmpty else { throw JobError("it lists no devices and no prefixes") }
        guard let list = former?.lists.first(where: { !lists.contains($0) }) else { return }
        throw JobError("it no longer lists any \(list); restart Weir if that is intended")
    }

    /// The names of those that are not empty.
    private var lists: [String] {
        let counts = [("devices", devices.count), ("prefixes", prefixes.count), ("cables", cables.count)]
        return counts.filter { $0.1 > 0 }.map(\.0)
    }

    var labels: ImportedLabels {
        ImportedLabels(devices: devices.ordered { $0.key < $1.key }.map(\.value), prefixes: prefixes)
    }

    private mutating func readDevices(_ client: NetBoxClient) async throws {
        let addressFields = ["primary_ip4", "primary_ip6", "oob_ip"]
        let fields = (["id", "name", "site", "rack", "role", "tenant"] + addressFields).joined(separator: ",")
        try await client.read("dcim/devices", query: "fields=\(fields)&exclude=config_context") { id, device in
            guard device["site"] != nil else { throw JobError("device \(id) has no site") }
            var labels = LabelSet()
            for name in ["site", "role", "tenant"] { labels[name] = device[name]?["slug"]?.label }
            labels["rack"] = device["rack"]?["name"]?.label
            let addresses = addressFields.compactMap { device[$0]?["address"]?.label }
            devices[id] = ImportedLabels.Device(
                name: device["name"]?.label ?? "",
                addresses: addresses.compactMap { IPAddress(String($0.prefix { $0 != "/" })) }, labels: labels)
        }
    }

    /// Samples have no VRF, so a prefix that exists several times has only the labels on which all agree.
    private mutating func readPrefixes(_ client: NetBoxClient) async throws {
        let query = "fields=id,prefix,description,vlan,tenant,scope_type,scope"
        try await client.read("ipam/prefixes", query: query) { id, object in
            guard let prefix = object["prefix"]?.label.flatMap({ AddressPrefix($0) }) else {
                throw JobError("prefix \(id) has no valid address")
            }
            var labels = LabelSet()
            labels["network"] = object["description"]?.label ?? object["vlan"]?["name"]?.label
            labels["tenant"] = object["tenant"]?["slug"]?.label
            if object["scope_type"] == .string("dcim.site") { labels["site"] = object["scope"]?["slug"]?.label }
            prefixes[prefix] = prefixes[prefix]?.filter { labels[$0.key] == $0.value } ?? labels
        }
        prefixes = prefixes.filter { !$0.value.isEmpty }
    }

    /// Only interfaces that name each other are connected. That leaves out management ports and breakout cables.
    private mutating func readCables(_ client: NetBoxClient) async throws {
        let query = "fields=id,name,device,connected_endpoints,connected_endpoints_type&connected=true&mgmt_only=false"
        var unpaired: [Int: (interface: Interface, peer: Int)] = [:]
        try await client.read("dcim/interfaces", query: query) { id, object in
            guard let name = object["name"]?.label, let device = object["device"]?["id"]?.integer else {
                throw JobError("interface \(id) has no name or no device")
            }
            let peers = object["connected_endpoints"]?.elements ?? []
            guard object["connected_endpoints_type"] == .string("dcim.interface") else { return }
            guard peers.count == 1, let peer = peers[0]["id"]?.integer else { return }
            let interface = Interface(device: device, name: name)
            if peer > id {
                unpaired[id] = (interface, peer)
            } else if let other = unpaired.removeValue(forKey: peer), other.peer == id {
                cables.append(Cable(first: other.interface, second: interface))
            }
        }
    }
}

extension JSONValue {
    /// A text that is not empty, shortened to the length of a label's value.
    fileprivate var label: String? {
        guard case .string(let text) = self, !text.isEmpty else { return nil }
        var scalars = String.UnicodeScalarView(text.unicodeScalars.prefix(LabelSyntax.valueBytesMax))
        while String(scalars).utf8.count > LabelSyntax.valueBytesMax { scalars.removeLast() }
        return String(scalars)
    }
}
