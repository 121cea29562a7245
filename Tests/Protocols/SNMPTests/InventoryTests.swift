// Walks and inventories of simulated devices, including broken and hostile ones.

import Bytes
import Testing

@testable import SNMP

private let sysName = "1.3.6.1.2.1.1.5"
private let ifDescr = "1.3.6.1.2.1.2.2.1.2"
private let ifName = "1.3.6.1.2.1.31.1.1.1.1"
private let ifAlias = "1.3.6.1.2.1.31.1.1.1.18"
private let localPorts = "1.0.8802.1.1.2.1.3.7.1"
private let remotes = "1.0.8802.1.1.2.1.4.1.1"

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
        var objects = [
            "\(sysName).0": "leaf1", "\(ifAlias).7": "to spine1", "\(ifAlias).8": "", "\(ifDescr).7": "port 7",
        ]
        for index in 1...60 { objects["\(ifName).\(index)"] = "swp\(index)" }
        let inventory = try DeviceInventory(device(objects))
        #expect(
            inventory.names.system == "leaf1" && inventory.names.aliases == [7: "to spine1"]
                && inventory.lldp.neighbors == [])
        #expect(inventory.names.others == [7: ["port 7"]] && inventory.failure == nil)
        #expect(inventory.names.interfaces == Dictionary(uniqueKeysWithValues: (1...60).map { ($0, "swp\($0)") }))
    }

    @Test func descriptionsReplaceMissingNames() throws {
        let inventory = try DeviceInventory(device(["\(ifDescr).1": "FastEthernet0/1", "\(ifName).2": "Fa0/2"]))
        #expect(inventory.names.system == nil && inventory.names.interfaces == [1: "FastEthernet0/1", 2: "Fa0/2"])
    }

    @Test func textsHaveNoControlCharacters() throws {
        let objects = ["\(ifName).1": " a\r\nb\u{7F}\0rest", "\(ifName).2": "\t ", "\(ifName).3.1": "two indexes"]
        let inventory = try DeviceInventory(device(objects))
        #expect(inventory.names.interfaces == [1: "a  b"] && inventory.failure == "ifName: unexpected index")
    }

    @Test func encodings() {
        func row(_ bytes: some Sequence<UInt8>) -> SNMPSession.Row { SNMPSession.Row(index: [], bytes: Array(bytes)) }
        #expect(
            row([0x42, 0xFC, 0x72, 0x6F]).text == "Büro" && row([0x63, 0xE9]).text == "cé"
                && row("Büro".utf8).text == "Büro")
        #expect(row("üü".utf8.dropLast()).text == "ü\u{FFFD}")
        #expect(
            row("02:00:00:00:00:0a".utf8).mac == MACAddress(0x0200_0000_000A) && row([2, 0, 0, 0, 0, 10]).name == nil)
    }

    @Test func unusualNeighborIndexes() throws {
        let objects = [
            "\(ifName).11": "swp1", "\(ifName).12": "swp2", "\(ifName).13": "xe-0/0/3", "\(ifName).14": "xe-0/0/3.0",
            // Port 1 is a bridge port, and 12 has the name of its neighbor's port as its description.
            "1.3.6.1.2.1.17.1.4.1.2.1": "11", "\(localPorts).3.12": "12", "\(localPorts).4.12": "swp1",
            "\(ifAlias).12": "swp1",
            "\(remotes).7.1.5": "a", "\(remotes).7.0.12.1.5": "b", "\(remotes).7.0.14.1": "c",
        ]
        #expect(try DeviceInventory(device(objects)).lldp.neighbors.map(\.ifIndex) == [11, 12, 13])
    }

    private let twoPorts = [
        "\(ifName).11": "swp1", "\(ifName).12": "swp2", "\(localPorts).3.1": "swp1", "\(localPorts).3.2": "swp2",
    ]

    @Test(arguments: ["0.2.7", "81500.2.7", "0.2.1.7", "2.7", "0.2", "81500.2", "300.2", "7", "0.0.7"])
    func indexForms(index: String) throws {
        var objects = twoPorts
        objects["\(remotes).7.\(index)"] = "Ethernet1"
        objects["1.3.6.1.4.1.14988.1.1.11.1.1.8.7"] = "12"
        let inventory = try DeviceInventory(device(objects))
        #expect(inventory.lldp.neighbors.map(\.ifIndex) == [12])
        #expect(inventory.failure == nil)
    }

    @Test(arguments: [true, false])
    func aTableHasTimeMarksInAllRowsOrInNone(listsLocalPorts: Bool) throws {
        var objects = ["\(ifName).1": "swp1", "\(ifName).2": "swp2", "\(ifName).3": "swp3"]
        for port in 1...3 where listsLocalPorts { objects["\(localPorts).3.\(port)"] = "swp\(port)" }
        for index in ["3.1", "81500.2", "90000.3"] { objects["\(remotes).7.\(index)"] = "Ethernet1" }
        #expect(try DeviceInventory(device(objects)).lldp.neighbors.map(\.ifIndex) == [1, 2, 3])
    }

    @Test(arguments: ["7.0.99.1", "7.99.1", "7.1", "7.0.0.1", "9.0.99.1"])
    func rowsWithoutAnInterfaceAreReported(object: String) throws {
        var objects = twoPorts
        objects["\(remotes).\(object)"] = "Ethernet1"
        // A blank row is no neighbor.
        objects["\(remotes).8.0.98.1"] = ""
        let inventory = try DeviceInventory(device(objects))
        #expect(inventory.lldp.neighbors.isEmpty)
        #expect(inventory.failure == "lldpRemTable: no local interface found for 1 of its rows")
    }

    @Test func neighborsAreAtTheInterfacesOfTheirPortNumbers() throws {
        let objects = [
            "\(ifName).3": "swp3", "\(ifName).501": "swp1", "\(ifName).502": "swp2", "\(ifDescr).502": "second port",
            // Port 1 is found by its ID, 2 by its description and 3 by its number; 4 has no interface.
            "\(localPorts).3.1": "swp1", "\(localPorts).4.2": "second port",
            "\(remotes).7.0.1.1": "Ethernet1", "\(remotes).6.0.1.1": "5", "\(remotes).9.0.1.1": "spine1",
            "\(remotes).7.0.2.1": "ABCDEF", "\(remotes).6.0.2.1": "3", "\(remotes).8.0.2.1": "uplink",
            "\(remotes).7.0.3.1": "address", "\(remotes).6.0.3.1": "4", "\(remotes).4.0.3.1": "4",
            "\(remotes).5.0.3.1": "UVWXYZ",
            "\(remotes).7.0.4.1": "Ethernet4",
            // The first neighbor again, with another time mark.
            "\(remotes).7.900.1.1": "Ethernet1",
        ]
        let neighbors = try DeviceInventory(device(objects)).lldp.neighbors
        #expect(neighbors.map(\.ifIndex) == [501, 502, 3])
        #expect(
            neighbors.map(\.systemName) == ["spine1", nil, nil] && neighbors.map(\.portName) == ["Ethernet1", nil, nil])
        #expect(neighbors.map(\.portMAC) == [nil, MACAddress(0x4142_4344_4546), nil])
        #expect(neighbors.map(\.chassisMAC) == [nil, nil, MACAddress(0x5556_5758_595A)])
        #expect(neighbors.map(\.portDescription) == [nil, "uplink", nil])
    }

    @Test func unreadableNeighborsAreUnknownAndLeaveTheNames() throws {
        let inventory = try DeviceInventory(device(["\(ifName).1": "swp1"], failingAt: remotes))
        #expect(inventory.names.interfaces == [1: "swp1"] && !inventory.lldp.hasAllNeighbors)
        #expect(inventory.failure == "lldpRemPortId: no response")
        #expect(throws: SNMPError.self) { try DeviceInventory(device(["\(ifName).1": "swp1"], failingAt: ifName)) }
    }

    @Test func knownNamesStandInForAFailedColumn() throws {
        let objects = [
            "\(ifName).1": "Te1", "\(ifDescr).1": "TenGigE1", "\(ifAlias).1": "uplink", "\(sysName).0": "leaf1",
        ]
        let known = try DeviceInventory(device(objects)).names
        for column in [ifName, ifDescr, ifAlias, sysName] {
            let inventory = try DeviceInventory(
                device(objects, failingAt: column), known: known, probesInterfaces: column == sysName)
            #expect(inventory.names == known && inventory.failure != nil, "\(column)")
        }
        #expect(try DeviceInventory(device(objects, failingAt: ifName)).names.interfaces == [1: "TenGigE1"])
    }
}

@Suite struct WalkTests {
    private let column = identifier(ifName)

    private func endless(after name: [UInt32], count: Int) -> [SNMPSession.Row] {
        let last = name.dropFirst(column.count).first ?? 0
        return (1...UInt32(count)).map { SNMPSession.Row(index: column + [last + $0]) }
    }

    @Test func anEndlessTableIsCutOff() {
        let walk = SNMPSession(now: { 0 }) { endless(after: $0, count: $1) }.walk(column)
        #expect(walk.rows.count == 20_000 && walk.error?.description == "more than 20000 rows")
    }

    @Test func aLoopEndsTheWalk() {
        let walk = SNMPSession(now: { 0 }) { _, _ in [SNMPSession.Row(index: column + [1])] }.walk(column)
        #expect(walk.rows.count == 1 && walk.error?.description == "object identifiers repeat")
    }

    @Test func rowsMayComeInAnyOrder() {
        let order = [column] + [7, 2, 9, 1].map { column + [$0] }
        let walk = SNMPSession(now: { 0 }) { name, _ in
            order.drop { $0 != name }.dropFirst().prefix(2).map { SNMPSession.Row(index: $0) }
        }
        .walk(column)
        #expect(walk.rows.map(\.index) == [[7], [2], [9], [1]] && walk.error == nil)
    }

    @Test func aSlowColumnGetsOneMinuteAndADeviceFive() {
        var seconds: Int64 = 0
        let session = SNMPSession(now: { seconds * 1_000_000_000 }) { name, _ in
            seconds += 1
            return endless(after: name, count: 1)
        }
        let walks = (1...6).map { _ in session.walk(column) }
        #expect(walks.map(\.rows.count) == [60, 60, 60, 60, 60, 0] && walks.allSatisfy { $0.error != nil })
    }

    @Test(arguments: [(4, [25, 4, 4, 4]), (1, [25, 4] + Array(repeating: 1, count: 11))])
    func requestsStaySmallAfterALargeOneHasFailed(limit: Int, expected: [Int]) {
        var counts: [Int] = []
        let session = SNMPSession(now: { 0 }) { name, count throws(SNMPError) in
            counts.append(count)
            guard count <= limit else { throw SNMPError(description: "tooBig") }
            return endless(after: name, count: count)
        }
        #expect(session.walk(column, rowsMax: 10).rows.map(\.index) == (1...10).map { [$0] })
        #expect(counts == expected)
    }
}
