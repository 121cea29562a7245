// Weir's own JSON, as `/topology/json` and `/topology/discovered/json` return it. Unlike the cables of other formats,
// its links and nodes have names and further members, all of which are retained.

internal import JSON
internal import NetworkTopology

extension TopologyFile {
    func document(
        of own: JSONObject, addingTo base: Topology, excluding isExcluded: (String) -> Bool
    ) throws -> JSONValue {
        let added = try members("links", of: own).filter { !$0.value.linkEnds.map(\.node).contains(where: isExcluded) }
        let addedNodes = try members("nodes", of: own).filter { !isExcluded($0.name) }
        guard !added.isEmpty || !addedNodes.isEmpty else { throw ImportError(nil, "found no links") }

        let connected = Set(added.flatMap(\.value.linkEnds))
        var links = JSONObject()
        for link in try members("links", of: base.document) where connected.isDisjoint(with: link.value.linkEnds) {
            links.set(link.name, link.value)
        }
        for link in added {
            guard links[link.name] == nil else {
                throw ImportError(nil, "the topology has another link named \(JSONValue.quotedPrefix(of: link.name))")
            }
            links.set(link.name, link.value)
        }
        var nodes = base.document["nodes"]?.object ?? JSONObject()
        for node in addedNodes { nodes.set(node.name, node.value.merged(into: nodes[node.name])) }

        var document = base.document
        // `coverage` describes a discovery, not the network.
        for member in own.without("coverage").members { document.set(member.name, member.value) }
        if document["nodes"] != nil { document.set("nodes", .object(nodes)) }
        document.set("links", .object(links))
        return .object(document)
    }

    private func members(_ name: String, of document: JSONObject) throws -> [JSONObject.Member] {
        guard let value = document[name], value != .null else { return [] }
        guard let object = value.object else { throw ImportError(name, "expected an object keyed by name") }
        return object.members
    }
}

extension JSONValue {
    fileprivate var linkEnds: [Topology.LinkEnd] {
        [1, 2].map { .init(node: self["node\($0)"]?.scalar ?? "", port: self["port\($0)"]?.scalar ?? "") }
    }

    fileprivate func merged(into base: JSONValue?) -> JSONValue {
        guard let object, var result = base?.object else { return self }
        for member in object.members { result.set(member.name, member.value.merged(into: result[member.name])) }
        return .object(result)
    }
}
