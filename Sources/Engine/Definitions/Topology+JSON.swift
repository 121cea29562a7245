// The JSON form of a topology. It is refused if a link lacks one of its four members, an agent is not an address, or an ifindex
// is not a number. Everything else is stored and shown again.

import Bytes
package import JSON
package import NetworkTopology

extension Topology: DefinitionValue {
    /// Parses a request body; its `version` is ignored. An empty object is the empty topology.
    package init(json: JSONValue, _ warnings: inout [DefinitionWarning]) throws(DefinitionError) {
        let top = try MemberReader(json, at: "", what: "an object with \"links\" and optionally \"nodes\"")
        warnAboutMisspelt(top, ["links", "nodes", "version"], &warnings)
        if json.object?["links"] == .null {
            let advice = "must not be null: omit links, or send {} to delete the topology"
            warnings.append(DefinitionWarning(DefinitionError(.wrongType, at: "links", advice), isRefusal: true))
        }
        var portCount = 0
        var nodes: [Node] = []
        for (name, value) in try Topology.members(top, "nodes") {
            nodes.append(try Topology.readNode(name, value, at: memberPlace("nodes", name), portCount: &portCount, &warnings))
        }
        var links: [Link] = []
        for (name, value) in try Topology.members(top, "links") {
            links.append(try Topology.readLink(name, value, at: memberPlace("links", name), &warnings))
        }
        self.init(document: json.object?.without("version") ?? JSONObject(), nodes: nodes, links: links)
    }

    package var itemCount: Int { links.count + nodes.count }

    /// The form of `GET /topology/json`: the document as given, and `version`. Before the first change: an empty object.
    package var json: JSONValue {
        guard version > 0 else { return .object(document) }
        var object = JSONObject()
        object.set("version", .number(Double(version)))
        for member in document.members { object.set(member.name, member.value) }
        return .object(object)
    }

    private static func members(
        _ outer: MemberReader, _ name: String
    ) throws(DefinitionError) -> [(name: String, value: JSONValue)] {
        guard let value = outer.value(name) else { return [] }
        guard let object = value.object else {
            throw .wrongType(at: outer.place(of: name), expected: "an object keyed by name", found: value)
        }
        guard object.count <= DefinitionLimits.topologyItems else {
            throw DefinitionError(
                .limitExceeded, at: outer.place(of: name), "at most \(DefinitionLimits.topologyItems) are allowed")
        }
        return object.members.map { ($0.name, $0.value) }
    }

    private static func readNode(
        _ name: String, _ value: JSONValue, at place: String, portCount: inout Int, _ warnings: inout [DefinitionWarning]
    ) throws(DefinitionError) -> Node {
        let members = try MemberReader(value, at: place, what: "an object, which may be empty")
        warnAboutMisspelt(members, ["agent", "ports", "tags", "tag", "dpid"], &warnings)
        var agent: IPAddress?
        if let text = try members.text("agent")?.trimmed, !text.isEmpty {
            guard let address = IPAddress(text) else {
                throw DefinitionError(
                    .badValue, at: members.place(of: "agent"),
                    "expected the IP address of the sFlow agent, found \(shown(text)); omit it to match the agent by host name")
            }
            agent = address.unmapped
        }
        var ports: [Port] = []
        for (name, value) in try Topology.members(members, "ports") {
            ports.append(try readPort(name, value, at: memberPlace(members.place(of: "ports"), name), &warnings))
        }
        portCount += ports.count
        guard portCount <= DefinitionLimits.topologyPorts else {
            throw DefinitionError(
                .limitExceeded, at: "nodes", "at most \(DefinitionLimits.topologyPorts) ports are allowed")
        }
        return Node(name: name, agent: agent, ports: ports, tags: members.value("tags")?.object ?? JSONObject())
    }

    private static func readPort(
        _ name: String, _ value: JSONValue, at place: String, _ warnings: inout [DefinitionWarning]
    ) throws(DefinitionError) -> Port {
        let members = try MemberReader(value, at: place, what: "an object, which may be empty")
        warnAboutMisspelt(members, ["ifindex", "ofport", "dpid", "tags", "tag"], &warnings)
        var ifIndex: UInt32?
        if let text = try members.text("ifindex")?.trimmed, !text.isEmpty {
            guard let number = UInt32(text), text.utf8.first != UInt8(ascii: "+") else {
                throw DefinitionError(
                    .badValue, at: members.place(of: "ifindex"),
                    "expected an integer from 0 to \(UInt32.max), found \(shown(text)); omit it to match the port by name")
            }
            ifIndex = number
        }
        let kind = try? members.text("kind")
        // Only a warning, because the topologies of other tools may use the member for their own purposes.
        if members.value("kind") != nil, !Port.kinds.contains(kind ?? ""), warnings.count < DefinitionWarning.countMax {
            let error = DefinitionError(
                .badValue, at: members.place(of: "kind"), "ignored; expected one of \(Port.kinds.joined(separator: ", "))")
            warnings.append(DefinitionWarning(error, isRefusal: false))
        }
        return Port(
            name: name, ifIndex: ifIndex, tags: members.value("tags")?.object ?? JSONObject(), kind: kind,
            followsName: members.value("followsName") == .bool(true))
    }

    private static func readLink(
        _ name: String, _ value: JSONValue, at place: String, _ warnings: inout [DefinitionWarning]
    ) throws(DefinitionError) -> Link {
        let members = try MemberReader(value, at: place, what: "an object with node1, port1, node2 and port2")
        warnAboutMisspelt(members, ["node1", "port1", "node2", "port2", "tags", "tag"], &warnings)
        return Link(
            name: name,
            end1: LinkEnd(
                node: try members.requiredText("node1", meaning: "the name of the first node"),
                port: try members.requiredText("port1", meaning: "the name of the port on the first node")),
            end2: LinkEnd(
                node: try members.requiredText("node2", meaning: "the name of the second node"),
                port: try members.requiredText("port2", meaning: "the name of the port on the second node")),
            tags: members.value("tags")?.object ?? JSONObject())
    }
}

/// Reports misspelt members. Other unknown members are accepted, stored and shown again, since tools add their own to a
/// topology.
private func warnAboutMisspelt(_ members: MemberReader, _ known: [String], _ warnings: inout [DefinitionWarning]) {
    var found: [DefinitionWarning] = []
    members.warnAboutOthers(than: known, &found)
    warnings += found.filter(\.isRefusal).prefix(DefinitionWarning.countMax - min(DefinitionWarning.countMax, warnings.count))
}
