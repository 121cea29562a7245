// The topology of the simulated fabric, which operators of a real one would define.

internal import Definitions
internal import JSON
internal import Simulator

extension Definition {
    /// The definition contains links only, because the agents themselves report the names of nodes and ports.
    static func topology(of networks: [any SimulatedNetwork]) throws(DefinitionError) -> Definition {
        var links = JSONObject()
        for link in networks.flatMap({ $0.topology().links }) {
            var ends = JSONObject()
            ends.set("node1", .string(link.node1))
            ends.set("port1", .string(link.port1))
            ends.set("node2", .string(link.node2))
            ends.set("port2", .string(link.port2))
            links.set(link.name, .object(ends))
        }
        var document = JSONObject()
        document.set("links", .object(links))
        return try Definition(.topology, json: .object(document))
    }
}
