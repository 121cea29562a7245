// Walks and inventories of simulated devices, including broken and hostile ones.

import Bytes
import Testing

@testable import SNMP

private let sysName = "1.3.6.1.2.1.1.5", ifDescr = "1.3.6.1.2.1.2.2.1.2"
private let ifName = "1.3.6.1.2.1.31.1.1.1.1", ifAlias = "1.3.6.1.2.1.31.1.1.1.18"
private let localPorts = "1.0.8802.1.1.2.1.3.7.1", remotes = "1.0.8802.1.1.2.1.4.1.1"

private func identifier(_ text: String) -> [UInt32] { text.split(separator: ".").compactMap { UInt32($0) } }

/// Responds to GETBULK from a list of objects. A value that is a number is also an integer.
private func device(_ objects: [String: String], failingAt broken: String? = nil) -> SNMPSession {
    let rows = objects.map { SNMPSession.Row(index: identifier($0), bytes: Array($1.utf8), integer: Int($1) ?? 0) }
        .sorted { $0.index.lexicographicallyPrecedes($1.index) }
    return SNMPSession(now: { 0 }) { name, count throws(SNMPError) in
        if let broken, name.starts(with: identifier(broken)) { throw SNMPError(description: "no response") }
        return Array(rows.drop { !name.lexicographicallyPrecedes($0.index) }.prefix(count))
    }
}

@Suite struct InventoryTests {
    @Test func namesAndAliases() throws {
        var objects = ["\(sysName).0": "leaf1", "\(ifAlias).7": "to spine1", "\(ifAlias).8": "", "\(ifDescr).7": "ignored"]
        for index in 1...60 { objects["\(ifName).\(index)"] = "swp\(index)" }
        let inventory = try DeviceInventory(device(objects))
        #expect(inventory.systemName == "leaf1" && inventory.aliases == [7: "to spine1"] && inventory.neighbors == [])
        #expect(inventory.names == Dictionary(uniqueKeysWithValues: (1...60).map { ($0, "swp\($0)") }))
    }

    @Test func descriptionsReplaceMissingNames() throws {
        let inventory = try DeviceInventory(device(["\(ifDescr).1": "FastEthernet0/1"]))
        #expect(inventory.systemName == nil && inventory.names == [1: "FastEthernet0/1"])
    }

    @Test func textsHaveNoControlCharacters() throws {
        let objects = ["\(ifName).1": " a\r\nb\u{7F}\0rest", "\(ifName).2": "\t ", "\(ifName).3.1": "two indexes"]
        #expect(try DeviceInventory(device(objects)).names == [1: "a  b"])
    }

    @Test func neighborsAreAtTheInterfacesOfTheirPortNumbers() throws {
        let objects = [
            "\(ifName).3": "swp3", "\(ifName).501": "swp1", "\(ifName).502": "swp2", "\(ifDescr).502": "second port",
            // Port 1 is found by its ID, 2 by its description and 3 by its number; 4 has no interface.
            "\(localPorts).3.1": "swp1", "\(localPorts).4.2": "second port",
            "\(remotes).7.0.1.1": "Ethernet1", "\(remotes).6.0.1.1": "5", "\(remotes).9.0.1.1": "spine1",
            "\(remotes).7.0.2.1": "ABCDEF", "\(remotes).6.0.2.1": "3", "\(remotes).8.0.2.1": "uplink",
            "\(remotes).7.0.3.1": "address", "\(remotes).6.0.3.1": "4", "\(remotes).4.0.3.1": "4", "\(remotes).5.0.3.1": "UVWXYZ",
            "\(remotes).7.0.4.1": "Ethernet4",
            // The first neighbor again, with another time mark.
            "\(remotes).7.900.1.1": "Ethernet1",
        ]
        let neighbors = try #require(try DeviceInventory(device(objects)).neighbors)
        #expect(neighbors.map(\.ifIndex) == [501, 502, 3])
        #expect(neighbors.map(\.systemName) == ["spine1", nil, nil] && neighbors.map(\.portName) == ["Ethernet1", nil, nil])
        #expect(neighbors.map(\.portMAC) == [nil, MACAddress(0x4142_4344_4546), nil])
        #expect(neighbors.map(\.chassisMAC) == [nil, nil, MACAddress(0x5556_5758_595A)])
        #expect(neighbors.map(\.portDescription) == [nil, "uplink", nil])
    }

    @Test func unreadableNeighborsAreUnknownAndLeaveTheNames() throws {
        let inventory = try DeviceInventory(device(["\(ifName).1": "swp1"], failingAt: remotes))
        #expect(inventory.names == [1: "swp1"] && inventory.neighbors == nil)
        #expect(throws: SNMPError.self) { try DeviceInventory(device(["\(ifName).1": "swp1"], failingAt: ifName)) }
    }
}

@Suite struct WalkTests {
    private let column = identifier(ifName)

    private func endless(after name: [UInt32], count: Int) -> [SNMPSession.Row] {
        let last = name.dropFirst(column.count).first ?? 0
        return (1...UInt32(count)).map { SNMPSession.Row(index: column + [last + $0]) }
    }

    @Test func anEndlessTableIsCutOff() throws {
        #expect(try SNMPSession(now: { 0 }) { endless(after: $0, count: $1) }.walk(column).count == 20_000)
    }

    @Test func identifiersMustIncrease() {
        let session = SNMPSession(now: { 0 }) { _, _ in [SNMPSession.Row(index: column + [1])] }
        #expect(#expect(throws: SNMPError.self) { try session.walk(column) }?.description == "object identifiers do not increase")
    }

    @Test func aSlowDeviceIsAbandonedAfterTwoMinutes() {
        var seconds: Int64 = 0
        let session = SNMPSession(now: { seconds * 1_000_000_000 }) { name, _ in
            seconds += 1
            return endless(after: name, count: 1)
        }
        #expect(throws: SNMPError.self) { try session.walk(column) }
        #expect(seconds == 120)
    }

    @Test func requestsStaySmallAfterALargeOneHasFailed() throws {
        var counts: [Int] = []
        let session = SNMPSession(now: { 0 }) { name, count throws(SNMPError) in
            counts.append(count)
            guard count <= 4 else { throw SNMPError(description: "tooBig") }
            return endless(after: name, count: count)
        }
        #expect(try session.walk(column, rowsMax: 10).map(\.index) == (1...10).map { [$0] })
        #expect(counts == [10, 4, 4, 2])
    }
}
