// The same two links in every format, with what people and tools add to such files.

enum Files {
    static let links: Set = ["leaf1:swp49 spine1:Ethernet1/1", "leaf1:swp50 spine1:Ethernet1/2"]

    static let dot = """
        /* PTM */ strict graph "dc 1" {
          hostidtype="hostname"; BFD="upMinTx=150"
          "leaf1" [function="leaf" mgmt_ip="10.0.0.1", label=<<b>a -- b</b>>]
          # "leaf1":"swp1" -- "old":"swp1"
          subgraph cluster_a { "leaf1":"swp49" -- "spine1":"Ethernet" + "1/1" [left_mac="44:38:39:00:00:01"]; }
          leaf1:swp50:n--spine1:Ethernet1/2 // uplink
          "spine1:Ethernet1/1" -- "leaf1:swp49"
          leaf1 -- server1 [tailport=swp1, headport=eth1]
        }

        """
    static let containerlab = """
        name: lab
        topology:
          nodes:
            leaf1: {kind: linux}
            spine1:
          links:
            - endpoints: ["leaf1:swp49", "spine1:Ethernet1/1"]
            - type: veth
              endpoints:
                - {node: leaf1, interface: swp50}
                - {node: spine1, interface: Ethernet1/2}
            - endpoints: ["leaf1:swp1", "host:leaf1-swp1"]
            - {type: dummy, endpoint: {node: leaf1, interface: swp2}}

        """
    static let csv = "node1,port1,node2,port2\nleaf1,swp49,spine1,Ethernet1/1\nleaf1,swp50,spine1,Ethernet1/2\n"
    static let spreadsheet = """
        sep=;
        Verkabelung Köln;;;;

        Remote Port;Note;Local Device;Local Port;Remote Device
        Ethernet1/1;"two
        lines; 3"" tray";leaf1 ; swp49;spine1
        ;;;;
        Ethernet1/2;;leaf1;swp50;spine1
        ;spare;leaf1;swp51;

        """
    static let netBoxView = """
        ID,Label,Termination A,Termination B,Status,Type,Device A,Device B,Rack A
        1,#1,swp49 (uplink),Ethernet1/1,Connected,DAC,leaf1,spine1,R1
        2,,swp50,Ethernet1/2,Connected,DAC,leaf1,spine1,R1
        3,,swp51,Ethernet1/3,Planned,DAC,leaf1,spine1,R1
        4,,swp52,CID-7: Termination A,Connected,,leaf1,,R1
        5,,swp53,"Ethernet2/1,Ethernet2/2",Connected,,leaf1,spine1,R1

        """
    static let netBoxImport = """
        side_a_device,side_a_type,side_a_name,side_b_device,side_b_type,side_b_name,type
        leaf1,dcim.interface,swp49,spine1,dcim.interface,Ethernet1/1,cat6
        leaf1,dcim.interface,swp50,spine1,dcim.interface,Ethernet1/2,cat6
        leaf1,dcim.powerport,PSU1,pdu1,dcim.poweroutlet,1,power

        """
    static let netBoxAPI = """
        {"count": 3, "next": null, "results": [
         {"id": 1, "a_terminations": \(termination("leaf1", "swp49")), "b_terminations": \
        \(termination("spine1", "Ethernet1/1")),
          "status": {"value": "connected"}},
         {"id": 2, "a_terminations": \(termination("leaf1", "swp50")), "b_terminations": \
        \(termination("spine1", "Ethernet1/2"))},
         {"id": 3, "a_terminations": \(termination("leaf1", "swp1")), "b_terminations": \
        \(termination("panel", "1", "dcim.frontport"))}]}
        """
    static let lldp = """
        {"lldp": {"interface": [
         {"eth0": \(neighbor("oob", "ifname", "swp1"))},
         {"eth0": \(neighbor("leaf2", "ifname", "eth0"))},
         {"swp1": \(neighbor(nil, "mac", "02:00:00:00:00:02"))},
         {"swp49": \(neighbor("spine1", "ifname", "Ethernet1/1", description: "to leaf1"))},
         {"swp49": \(neighbor("spine1", "ifname", "Et1/1", via: "CDPv2"))},
         {"swp50": \(neighbor("spine1", "mac", "02:00:00:00:00:03", description: "Ethernet1/2"))}]}}
        """
    static let lldpJSON0 = """
        {"lldp": [{"interface": [\(json0Interface("swp49", "Ethernet1/1")), \
        \(json0Interface("swp50", "Ethernet1/2"))]}]}
        """

    static let all = [
        "DOT": dot, "containerlab": containerlab, "CSV": csv, "spreadsheet": spreadsheet, "NetBox view": netBoxView,
        "NetBox import": netBoxImport, "NetBox API": netBoxAPI, "lldpctl": lldp, "lldpctl json0": lldpJSON0,
        "lldpctl by device": #"{"leaf1":\#(lldp)}"#, "tabs": csv.replacing(",", with: "\t"),
        "pasted table": netBoxView.replacing(" ", with: "\u{A0}"),
        "pasted YAML": containerlab.replacing(" ", with: "\u{A0}"),
    ]

    static func neighbor(
        _ system: String?, _ type: String, _ id: String, description: String? = nil, via: String = "LLDP"
    ) -> String {
        let chassis = #"{"id": {"type": "mac", "value": "02:00:00:00:00:01"}}"#
        let named = system.map { #"{"\#($0)": \#(chassis)}"# } ?? chassis
        let text = description.map { "\"\($0)\"" } ?? "null"
        return
            #"{"via": "\#(via)", "chassis": \#(named), "port": {"id": {"type": "\#(type)", "value": "\#(id)"}, "descr": \#(text)}}"#
    }

    private static func termination(_ device: String, _ name: String, _ type: String = "dcim.interface") -> String {
        #"[{"object_type": "\#(type)", "object": {"name": "\#(name)", "device": {"name": "\#(device)"}}}]"#
    }

    private static func json0Interface(_ port: String, _ remote: String) -> String {
        """
        {"name": "\(port)", "via": "LLDP", "chassis": [{"id": [{"type": "mac", "value": "x"}], "name": [{"value": \
        "spine1"}]}],
         "port": [{"id": [{"type": "mac", "value": "02:00:00:00:00:04"}], "descr": [{"value": "\(remote)"}]}]}
        """
    }
}
