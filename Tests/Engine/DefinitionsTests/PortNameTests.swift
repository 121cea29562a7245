// The ports of a topology are matched with interfaces by any of their names, and never by a guess.

import Bytes
import Definitions
import JSON
import NetworkTopology
import Testing

/// - Parameter interfaces: the names of ifIndex 1, 2 and so on, the reported one first.
/// - Returns: the port of each interface, and the ports without one.
private func match(_ ports: [String], _ interfaces: [[String]]) throws -> (ports: [String?], unmatched: [String]) {
    let links = ports.enumerated().map { "l\($0):{node1:'a',port1:'\($1)',node2:'b',port2:'p\($0)'}" }
    let topology = try Topology(json: json("{links:{\(links.joined(separator: ","))}}"))
    var table = try #require(topology.ports(of: IPAddress(v4: 1), hostName: "a"))
    let named = interfaces.enumerated().map {
        NamedInterface(ifIndex: UInt32($0 + 1), name: $1[0], otherNames: Array($1.dropFirst()))
    }
    let unmatched = table.match(named).map(\.port)
    return (named.map { table.place(ifIndex: $0.ifIndex, ifName: $0.name)?.port }, unmatched)
}

@Suite struct PortNameTests {
    @Test(arguments: [
        ("eth1", "Ethernet1"), ("eth1_2", "Ethernet1/2"), ("e1-1", "ethernet-1/1"),
        ("TenGigabitEthernet1/0/1", "Te1/0/1"),
        ("TenGigE0/0/0/1", "TenGigabitEthernet0/0/0/1"), ("GE1/0/1", "GigabitEthernet1/0/1"), ("Po5", "Port-Channel5"),
        ("SWP1", "swp1"), ("Ethernet 1/1", "Eth1/1"), ("et-0/0/1.0", "et-0/0/1"),
    ]) func spellingsOfOnePort(a: String, b: String) throws {
        #expect(try match([a], [["lo"], [b]]).ports == [nil, a])
        #expect(try match([b], [["lo"], [a]]).ports == [nil, b])
    }

    @Test(arguments: [
        ("eth0", "Ethernet0"), ("Port1", "Port-Channel1"), ("eth1", "Ethernet11"), ("eth1", "Ethernet1/1"),
        ("1", "swp1"),
        ("eth1", "etp1"), ("Gi1/0/1", "Te1/0/1"), ("swp1", "swp1s0"), ("et-0/0/1.5", "et-0/0/1"),
    ]) func differentPorts(a: String, b: String) throws {
        #expect(try match([a], [[b]]).unmatched == [a] && match([b], [[a]]).unmatched == [b])
    }

    @Test func aContainersInterfaceIsNotALaneOfSONiC() throws {
        #expect(try match(["eth4"], [["Ethernet0"], ["Ethernet4"]]).unmatched == ["eth4"])
    }

    @Test func theMostReliableNameWins() throws {
        #expect(try match(["eth4"], [["Ethernet4"], ["eth4"]]).ports == [nil, "eth4"])
        #expect(try match(["Eth4"], [["Ethernet4"], ["Ethernet12", "Eth4"]]).ports == [nil, "Eth4"])
        let taken = try match(["eth4", "Ethernet4"], [["Ethernet4"]])
        #expect(taken.ports == ["Ethernet4"] && taken.unmatched == ["eth4"])
    }

    @Test func anAmbiguousNameMatchesNothing() throws {
        #expect(try match(["Tw1"], [["TwoGigabitEthernet1"], ["TwentyFiveGigE1"]]).ports == [nil, nil])
        #expect(try match(["Intel X710"], [["eth1", "Intel X710"], ["eth2", "Intel X710"]]).ports == [nil, nil])
        // One port whose ifIndex has changed.
        #expect(try match(["eth1"], [["Ethernet1"], ["Ethernet1"]]).ports == ["eth1", "eth1"])
    }
}
