// Topologies are imported from the files of other tools, as people save them; errors name the line.

import Definitions
import JSON
import NetworkTopology
import Testing
import TopologyImport

private func imported(_ bytes: some Sequence<UInt8>, node: String? = "leaf1", into base: Topology = .empty) throws
    -> Topology
{
    let document = try TopologyFile(Array(bytes), format: nil, node: node).document(addingTo: base) {
        $0.hasPrefix("server")
    }
    var warnings: [DefinitionWarning] = []
    return try Topology(json: document, &warnings)
}

extension Topology {
    fileprivate var cables: Set<String> {
        Set(links.map { "\($0.end1.node):\($0.end1.port) \($0.end2.node):\($0.end2.port)" })
    }
}

enum Encoding: CaseIterable {
    case utf8, utf8WithMark, carriageReturns

    func bytes(of text: String) -> [UInt8] {
        switch self {
        case .utf8: Array(text.utf8)
        case .utf8WithMark: Array(("\u{FEFF}" + text.replacing("\n", with: "\r\n")).utf8)
        case .carriageReturns: Array(text.replacing("\n", with: "\r").utf8)
        }
    }
}

private let malformed: [(text: String, error: String)] = [
    ("graph {\n a:1 -- b:1\n a -- b\n}", "line 3: an edge needs both ports"),
    ("graph {\n a:1 -- b:1\n", "line 2: the file ends"),
    ("graph {\n a:1 -- \"b:1\n}", "line 2: the quotation mark"),
    ("graph {\n a:1 -- {b c}}", "line 2: expected a device"),
    ("graph {\n “a”:1 -- b:1}", "line 2: found a typographic"),
    ("graph {\n a:1 -- a:1}", "is connected to itself"),
    (Files.csv + "leaf2,swp49,spine1,Ethernet1/1\n", "line 4: port"),
    (Files.csv + "leaf2,swp49,spine1,\n", "line 4: each end"),
    (Files.csv + "leaf2,\"swp49\n", "line 4: a quotation mark"),
    (Files.csv + "a,1,b,2,3\n", "line 4: more cells"),
    ("node1,port1,node2,port2,port2\na,1,b,2,3\n", "line 1: duplicate column 'port2'"),
    ("Cables\nnode1;port1;;;node2;port2;Node 1\na;1;;;b;2;c\n", "line 2: duplicate column 'Node 1'"),
    (Files.csv + "a,1,b,\(String(repeating: "x", count: 256))\n", "is too long"),
    ("a,b,c,d\n", "line 1: expected DOT"),
    ("", "line 1: expected DOT"),
    ("termination_a_type,termination_a_id\n", "has IDs instead of names"),
    ("node1,port1,node2,port2\n", "found no links"),
    (Files.containerlab.replacing("spine1:Eth", with: "spin1:Eth"), "line 7: "),
    (Files.containerlab + " - [", "line 14: "),
    (Files.lldp, "add node=NAME"),
    (String(Files.lldp.prefix(200)), "line "),
    (#"{"links":{}}"#, "found no links"),
    (#"{"links":[]}"#, "links: expected an object"),
    (#"{"cables":{}}"#, "/topology/json"),
    ("PK\u{3}\u{4}\0\0\0", "save it as UTF-8, and a spreadsheet as CSV"),
    (Files.netBoxAPI.replacing(#""next": null"#, with: #""next": "page 2""#), "only one page"),
]

@Suite struct ImportTests {
    @Test(arguments: Files.all.keys.sorted(), Encoding.allCases) func formatIsRecognized(
        name: String, encoding: Encoding
    ) throws {
        #expect(try imported(encoding.bytes(of: try #require(Files.all[name]))).cables == Files.links)
    }

    @Test func skippedRowsAreReportedByCause() throws {
        let warnings = try TopologyFile(
            Array((Files.netBoxView + "6,,swp54,Ethernet1/4,Planned,,leaf1,spine1,R1").utf8), format: nil, node: nil
        ).warnings
        #expect(
            warnings.map { $0.prefix { $0 != "," } } == [
                "line 4 and 1 more: skipped", "line 5: skipped", "line 6: skipped",
            ])
    }

    @Test func theViewFromTheOtherSideAddsNothing() throws {
        let other =
            #"{"lldp": {"interface": {"Ethernet1/1": \#(Files.neighbor("Leaf1.example.com", "ifname", "swp49"))}}}"#
        #expect(try imported(other.utf8, node: "spine1", into: imported(Files.lldp.utf8)).cables == Files.links)
    }

    private func lldpctl(_ neighbors: String...) -> [UInt8] {
        let entries = neighbors.enumerated().map { #"{"swp\#($0 + 1)": \#($1)}"# }
        return Array(#"{"lldp": {"interface": [\#(entries.joined(separator: ","))]}}"#.utf8)
    }

    @Test func aDescriptionIsNotAPortName() throws {
        let file = lldpctl(
            Files.neighbor("spine1", "local", "513", description: "to leaf1"),
            Files.neighbor("spine1", "local", "518", description: "swp2"),
            Files.neighbor("spine2", "mac", "02:00:00:00:00:03", description: "to leaf1"),
            Files.neighbor("spine2", "mac", "02:00:00:00:00:04", description: "leaf1:swp4"),
            Files.neighbor("spine2", "ifalias", "uplink1"),
            Files.neighbor("server", "mac", "02:00:00:00:00:05", description: "enp3s0f1np1")
        )
        let topology = try imported(file)
        let warnings = try TopologyFile(file, format: nil, node: "leaf1").warnings
        #expect(topology.cables == ["leaf1:swp1 spine1:513", "leaf1:swp2 spine1:518"])
        #expect(topology.node(named: "spine1")?.ports.map(\.ifIndex) == [513, 518])
        #expect(warnings.count == 1 && warnings[0].contains("and 2 more: skipped"))
    }

    @Test func aLaterImportReplacesAPortThatWasKnownOnlyByNumber() throws {
        let file = try TopologyFile(lldpctl(Files.neighbor("spine1", "local", "513")), format: nil, node: "leaf1")
        let known = [NamedInterface(ifIndex: 513, name: "et-0/0/0", otherNames: [])]
        var warnings: [DefinitionWarning] = []
        let first = try Topology(json: file.document(addingTo: .empty, excluding: { _ in false }), &warnings)
        let second = try Topology(
            json: file.document(
                addingTo: first, interfaces: { $0 == "spine1" ? known : [] }, excluding: { _ in false }), &warnings)
        #expect(second.cables == ["leaf1:swp1 spine1:et-0/0/0"] && second.node(named: "spine1")?.ports.isEmpty == true)
    }

    @Test func neighborsGetTheNamesThatTheirAgentsReport() throws {
        let file = lldpctl(Files.neighbor("spine1", "local", "513"), Files.neighbor("spine1", "local", "etp1"))
        let known = [
            NamedInterface(ifIndex: 513, name: "et-0/0/0", otherNames: []),
            NamedInterface(ifIndex: 1, name: "Ethernet0", otherNames: ["etp1"]),
        ]
        let document = try TopologyFile(file, format: nil, node: "leaf1")
            .document(addingTo: .empty, interfaces: { $0 == "spine1" ? known : [] }, excluding: { _ in false })
        var warnings: [DefinitionWarning] = []
        #expect(
            try Topology(json: document, &warnings).cables == [
                "leaf1:swp1 spine1:et-0/0/0", "leaf1:swp2 spine1:Ethernet0",
            ])
    }

    @Test func containerlabKindsNumberTheirPorts() throws {
        let file = """
            topology:
              defaults: {kind: sonic-vm}
              nodes: {a: {}, b: {kind: juniper_vjunosswitch}, c: {kind: linux}}
              links: [{endpoints: ["a:eth1", "b:eth1"]}, {endpoints: ["a:eth2", "c:eth2"]}]
            """
        #expect(try imported(file.utf8).cables == ["a:Ethernet0 b:ge-0/0/0", "a:Ethernet4 c:eth2"])
    }

    @Test(arguments: [
        ("e1-2-3", "1/2/3"), ("e1-1-c2-1", "1/1/c2/1"), ("e1-x2-3-4", "1/x2/3/4"), ("e10-x2-3-c4-5", "10/x2/3/c4/5"),
        ("1/1/c2/1", "1/1/c2/1"), ("eth1", "eth1"),
    ])
    func portsOfSRSim(name: String, expected: String) throws {
        let file = """
            topology:
              nodes: {a: {kind: nokia_srsim}, b: {kind: nokia_srlinux}}
              links: [{endpoints: ["a:\(name)", "b:e1-1"]}]
            """
        #expect(try imported(file.utf8).cables == ["a:\(expected) b:e1-1"])
    }

    @Test func avdListsPortsWithoutACable() throws {
        let file = """
            Node Type,Node,Node Interface,Peer Type,Peer Node,Peer Interface,Node Interface Enabled
            l3leaf,a,Ethernet1,spine,s,Ethernet1,True
            l3leaf,a,Ethernet1.10,spine,s,Ethernet1.10,True
            l3leaf,a,Ethernet2,spine,s,Ethernet2,True
            l3leaf,a,Ethernet3,network_port,Office port,,True
            l3leaf,a,Ethernet4,l3_interface,,,True
            spine,s,Ethernet1,l3leaf,a,Ethernet1,True
            spine,s,Ethernet2,l3leaf,a,Ethernet2,False
            """
        #expect(try imported(file.utf8).cables == ["a:Ethernet1 s:Ethernet1"])
        let expected = [
            "line 3: skipped, a subinterface has no cable of its own",
            "line 4 and 1 more: skipped, a port of the cable is shut down",
            "line 5: skipped, the port has no peer interface", "line 6: skipped, an end has no device name",
        ]
        #expect(try TopologyFile(Array(file.utf8), format: nil, node: nil).warnings == expected)
    }

    @Test(arguments: ["Peer Node", "Peer"]) func avdPointToPointLinks(peer: String) throws {
        let file = """
            Type,Node,Node Interface,Leaf IP Address,Peer Type,\(peer),Peer Interface,Peer IP Address
            l3leaf,a,Ethernet1,10.0.0.1/31,spine,s,Ethernet7,10.0.0.0/31
            l3leaf,a,Ethernet3,,mlag_peer,b,Ethernet3,
            """
        #expect(try imported(file.utf8).cables == ["a:Ethernet1 s:Ethernet7", "a:Ethernet3 b:Ethernet3"])
    }

    @Test func mergingMovesACable() throws {
        let moved = try imported(
            "node1,port1,node2,port2\nleaf1,swp50,spine2,swp1".utf8, into: imported(Files.lldp.utf8))
        #expect(moved.cables == ["leaf1:swp49 spine1:Ethernet1/1", "leaf1:swp50 spine2:swp1"])
    }

    @Test(arguments: malformed) func errorNamesTheCause(text: String, expected: String) throws {
        let error = try #require(throws: ImportError.self) { try imported(text.utf8, node: nil) }
        #expect(error.description.contains(expected), "\(error)")
    }

    @Test(arguments: Files.all.keys.sorted()) func truncatedFileIsImportedOrRejected(name: String) throws {
        let bytes = Array(try #require(Files.all[name]).utf8)
        for length in stride(from: 0, to: bytes.count, by: max(1, bytes.count / 40)) {
            do {
                #expect(try !imported(bytes.prefix(length)).links.isEmpty)
            } catch let error as ImportError {
                #expect(!error.description.isEmpty)
            }
        }
    }

    @Test func nestedAliasesAreBounded() throws {
        let levels = (1...9).map {
            "l\($0): &l\($0) [\(Array(repeating: "*l\($0 - 1)", count: 10).joined(separator: ","))]\n"
        }
        let error = try #require(throws: ImportError.self) {
            try imported(("l0: &l0 x\n" + levels.joined() + Files.containerlab).utf8)
        }
        #expect(error.description.contains("too large when its aliases are expanded"))
    }
}
