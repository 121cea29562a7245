// The data that keys can use beside the sample: groups, maps, names, databases. All of it is immutable or cached; after any
// change a new environment is created, and programs are bound to that.

package import Bytes

/// Names from the topology and from interface records.
package protocol TopologyNames: Sendable {
    func interfaceName(agent: IPAddress, ifIndex: UInt32) -> String?
    /// The name that an operator has given to the port whose `interfaceName` is `ownName`.
    func assignedName(agent: IPAddress, ifIndex: UInt32, ownName: String?) -> String?
    /// The link at a port.
    func linkName(agent: IPAddress, ifIndex: UInt32) -> String?
    func nodeName(agent: IPAddress) -> String?
    /// The ifIndex that the port of a recorded sample has now.
    func currentIfIndex(agent: IPAddress, ifIndex: UInt32) -> UInt32
    /// The same for the address of its agent.
    func currentAddress(of agent: IPAddress) -> IPAddress
    /// The address and the ifIndex that the agent has sent, if a scan presents the current ones.
    func recordedPort(agent: IPAddress, ifIndex: UInt32) -> (agent: IPAddress, ifIndex: UInt32)
}

extension TopologyNames {
    package func assignedName(agent: IPAddress, ifIndex: UInt32, ownName: String?) -> String? { nil }
    package func recordedPort(agent: IPAddress, ifIndex: UInt32) -> (agent: IPAddress, ifIndex: UInt32) { (agent, ifIndex) }
    package func currentIfIndex(agent: IPAddress, ifIndex: UInt32) -> UInt32 { ifIndex }
    package func currentAddress(of agent: IPAddress) -> IPAddress { agent }
}

/// Attributes of hosts as the sample's own agent reports them: `host_name`, `machine_type`, `os_name`, `os_release`, `uuid`;
/// for guests with the prefix `vir_`.
package protocol HostDirectory: Sendable {
    func attribute(_ name: String, ofHostWith mac: MACAddress) -> String?
    func attribute(_ name: String, ofHostWith address: IPAddress) -> String?
}

/// Countries and autonomous systems of addresses. Used for every sample, so an implementation that reads a file should cache
/// its results.
package protocol AddressDatabase: Sendable {
    /// Some of `DefinitionInputs.databases`.
    var loaded: DefinitionInputs { get }

    /// ISO 3166-1 alpha-2 code and English name.
    func country(of address: IPAddress) -> (code: String, name: String)?
    func autonomousSystem(of address: IPAddress) -> (number: UInt32, description: String)?
}

/// Vendors of MAC addresses.
package protocol VendorNames: Sendable {
    /// - Parameter oui: the first 24 bits of a MAC address.
    func name(ofVendor oui: UInt32) -> String?
}

/// Host names of addresses. Never waits: returns nil until the name is known, and the first request starts the search.
package protocol ReverseNames: Sendable {
    /// The name with its trailing dot.
    func name(of address: IPAddress) -> String?
}

/// Knows no names: for services that are not configured, and for tests.
package struct NothingKnown: TopologyNames, HostDirectory, AddressDatabase, VendorNames, ReverseNames {
    package init() {}
    package var loaded: DefinitionInputs { [] }
    package func interfaceName(agent: IPAddress, ifIndex: UInt32) -> String? { nil }
    package func linkName(agent: IPAddress, ifIndex: UInt32) -> String? { nil }
    package func nodeName(agent: IPAddress) -> String? { nil }
    package func attribute(_ name: String, ofHostWith mac: MACAddress) -> String? { nil }
    package func attribute(_ name: String, ofHostWith address: IPAddress) -> String? { nil }
    package func country(of address: IPAddress) -> (code: String, name: String)? { nil }
    package func autonomousSystem(of address: IPAddress) -> (number: UInt32, description: String)? { nil }
    package func name(ofVendor oui: UInt32) -> String? { nil }
    package func name(of address: IPAddress) -> String? { nil }
}

package struct FlowEnvironment: Sendable {
    /// Groups by name. A definition may use groups and maps that do not exist; they count as empty.
    package var groups: [String: AddressGroups] = [:]
    package var maps: [String: ValueMap] = [:]
    package var topology: any TopologyNames = NothingKnown()
    package var hosts: any HostDirectory = NothingKnown()
    package var addresses: any AddressDatabase = NothingKnown()
    package var vendors: any VendorNames = NothingKnown()
    package var reverseNames: any ReverseNames = NothingKnown()
    /// Shared by all copies of the environment.
    package let primaryAddresses = PrimaryAddresses()
    /// Seed for the hashes of keys: random for each process, the same for all definitions.
    package let seed: UInt64

    package init(seed: UInt64) { self.seed = seed }

    /// Without other groups and maps, which a program would otherwise retain after they have been replaced.
    func limited(toGroups groupNames: [String], maps mapNames: [String]) -> FlowEnvironment {
        var limited = self
        limited.groups = groupNames.reduce(into: [:]) { $0[$1] = groups[$1] }
        limited.maps = mapNames.reduce(into: [:]) { $0[$1] = maps[$1] }
        return limited
    }
}
