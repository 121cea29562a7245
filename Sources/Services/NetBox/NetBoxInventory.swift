// The contents of NetBox: its devices and prefixes as labels, and the cables between devices.

internal import Bytes
internal import JSON
internal import Labels
internal import NetworkTopology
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
    /// The virtual chassis that are one switch, by ID.
    private(set) var chassis: [Int: VirtualChassis] = [:]
    /// The names of the connected interfaces of chassis members, by device ID.
    private var memberPorts: [Int: [String]] = [:]

    /// Reads the devices and prefixes. The interfaces remain those of `former` until `readInterfaces` is called.
    init(reading client: NetBoxClient, _ backoff: NetBoxClient.Backoff, after former: NetBoxInventory?) async throws {
        cables = former?.cables ?? []
        memberPorts = former?.memberPorts ?? [:]
        try await readDevices(client, backoff)
        try await readPrefixes(client, backoff)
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

    /// The names of virtual chassis that no device has, each with the ID of the device that it stands for.
    var chassisNames: [(name: String, element: Int)] {
        guard !chassis.isEmpty else { return [] }
        let deviceNames = HostNameIndex(devices.map { (name: $0.value.name, element: $0.key) })
        return chassis.ordered { $0.key < $1.key }.compactMap { entry -> (name: String, element: Int)? in
            guard let name = entry.value.name, let device = entry.value.representative else { return nil }
            return deviceNames.closest(to: HostName(name)).isEmpty ? (name, device) : nil
        }
    }

    var labels: ImportedLabels {
        var labeled = devices
        for stack in chassis.values {
            // Any member may be the one that identifies the agent.
            let ports = portLabels(of: stack)
            for member in stack.members { labeled[member]?.ports = ports }
        }
        let aliases = chassisNames.compactMap { name, id in
            labeled[id].map { ImportedLabels.Device(name: name, labels: $0.labels, ports: $0.ports) }
        }
        return ImportedLabels(devices: labeled.ordered { $0.key < $1.key }.map(\.value) + aliases, prefixes: prefixes)
    }

    /// The labels in which the members of a chassis differ, such as `rack`, by the names of their ports.
    private func portLabels(of stack: VirtualChassis) -> [String: LabelSet] {
        let sets = stack.members.map { devices[$0]?.labels ?? [:] }
        let common = (sets.first ?? [:]).filter { label in sets.allSatisfy { $0[label.key] == label.value } }
        var ports: [String: LabelSet] = [:]
        for (member, labels) in zip(stack.members, sets) {
            let own = labels.filter { common[$0.key] == nil }
            for name in memberPorts[member] ?? [] {
                // A name that several members have identifies none of them.
                ports[name] = ports[name] == nil ? own : LabelSet()
            }
        }
        return ports.filter { !$0.value.isEmpty }
    }

    private mutating func readDevices(_ client: NetBoxClient, _ backoff: NetBoxClient.Backoff) async throws {
        let addressFields = ["primary_ip4", "primary_ip6", "oob_ip"]
        let fields = "id,name,site,rack,role,tenant,\(addressFields.joined(separator: ",")),virtual_chassis"
        try await client.read("dcim/devices", query: "fields=\(fields)&exclude=config_context", backoff) { id, device in
            guard device["site"] != nil else { throw JobError("device \(id) has no site") }
            var labels = LabelSet()
            for name in ["site", "role", "tenant"] { labels[name] = device[name]?["slug"]?.label }
            labels["rack"] = device["rack"]?["name"]?.label
            let addresses = addressFields.compactMap { device[$0]?["address"]?.label }
            devices[id] = ImportedLabels.Device(
                name: device["name"]?.label ?? "",
                addresses: addresses.compactMap { IPAddress(String($0.prefix { $0 != "/" })) }, labels: labels)
            addToChassis(id, device)
        }
        chassis = chassis.filter { $0.value.isOneSwitch }
    }

    private mutating func addToChassis(_ member: Int, _ device: JSONValue) {
        guard let object = device["virtual_chassis"], let id = object["id"]?.integer else { return }
        let empty = VirtualChassis(name: object["name"]?.label, master: object["master"]?["id"]?.integer)
        chassis[id, default: empty].members.append(member)
        if device["primary_ip4"] != nil || device["primary_ip6"] != nil { chassis[id]?.managedMemberCount += 1 }
    }

    private mutating func readPrefixes(_ client: NetBoxClient, _ backoff: NetBoxClient.Backoff) async throws {
        // NetBox 4.2 replaced `site` with `scope`. Each version ignores the fields that it does not have.
        let query = "fields=id,prefix,description,vlan,tenant,scope_type,scope,site"
        var all = PrefixImport()
        try await client.read("ipam/prefixes", query: query, backoff) { id, object in
            guard let prefix = object["prefix"]?.label.flatMap({ AddressPrefix($0) }) else {
                throw JobError("prefix \(id) has no valid address")
            }
            var labels = LabelSet()
            labels["network"] = object["description"]?.label ?? object["vlan"]?["name"]?.label
            labels["tenant"] = object["tenant"]?["slug"]?.label
            let site = object["scope_type"] == .string("dcim.site") ? object["scope"] : object["site"]
            labels["site"] = site?["slug"]?.label
            all.add(prefix, labels)
        }
        prefixes = all.labels
    }

    /// Only interfaces that name each other are connected. That leaves out management ports and breakout cables.
    mutating func readInterfaces(_ client: NetBoxClient, _ backoff: NetBoxClient.Backoff) async throws {
        cables = []
        memberPorts = [:]
        let members = Set(chassis.values.flatMap(\.members))
        let query = "fields=id,name,device,connected_endpoints,connected_endpoints_type&connected=true&mgmt_only=false"
        var unpaired: [Int: (interface: Interface, peer: Int)] = [:]
        try await client.read("dcim/interfaces", query: query, backoff) { id, object in
            guard let name = object["name"]?.label, let device = object["device"]?["id"]?.integer else {
                throw JobError("interface \(id) has no name or no device")
            }
            if members.contains(device) { memberPorts[device, default: []].append(name) }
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
