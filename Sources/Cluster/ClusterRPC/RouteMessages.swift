// How workers get the routes that coordinators have from BGP neighbours: they ask for news, and say what they know
// already.

package import BGP
package import Bytes
package import Wire

extension ClusterPath {
    /// From workers to any coordinator: a `RouteRequestMessage` up, then `RouteResponse`s down until `end`.
    package static let routes = "/weir/routes"
}

package struct RouteRequestMessage: WireCodable, Sendable {
    /// The neighbours whose routes the worker's agents need, with what it knows of them.
    package var neighbors: [String: Known]

    package struct Known: WireCodable, Sendable {
        package var position: RoutePosition?

        package init(_ position: RoutePosition?) { self.position = position }
        package func encode(into writer: inout WireWriter) { writer.write(position) }
        package init(from reader: inout WireReader) throws(WireError) { position = try reader.value() }
    }

    package init(_ neighbors: [String: Known]) { self.neighbors = neighbors }
    package func encode(into writer: inout WireWriter) { writer.write(neighbors) }
    package init(from reader: inout WireReader) throws(WireError) { neighbors = try reader.value() }
}

package enum RouteResponse: WireCodable, Sendable {
    /// Which agents need which neighbours' routes; nil from a coordinator that speaks with none. Always the first.
    case outline(AgentRoutes.Outline?)
    /// All that was known of a neighbour is old: everything follows.
    case begin(String)
    case changes(String, [RouteChange])
    /// That was all of a neighbour so far.
    case known(String, RoutePosition)
    case end

    package func encode(into writer: inout WireWriter) {
        switch self {
        case .outline(let outline):
            writer.write(byte: 0)
            writer.write(outline)
        case .begin(let neighbor):
            writer.write(byte: 1)
            writer.write(neighbor)
        case .changes(let neighbor, let changes):
            writer.write(byte: 2)
            writer.write(neighbor)
            writer.write(changes)
        case .known(let neighbor, let position):
            writer.write(byte: 3)
            writer.write(neighbor)
            writer.write(position)
        case .end: writer.write(byte: 4)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        switch try reader.byte() {
        case 0: self = .outline(try reader.value())
        case 1: self = .begin(try reader.value())
        case 2: self = .changes(try reader.value(), try reader.value())
        case 3: self = .known(try reader.value(), try reader.value())
        case 4: self = .end
        default: throw reader.fault(.badValue)
        }
    }
}

extension RoutePosition: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(table)
        writer.write(count)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(table: try reader.value(), count: try reader.value())
    }
}

extension AgentRoutes.Outline: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(sources)
        writer.write(systems)
        writer.write(nextHops)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init()
        sources = try reader.value()
        systems = try reader.value()
        nextHops = try reader.value()
    }
}

extension MACAddress: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(bits) }
    package init(from reader: inout WireReader) throws(WireError) { self.init(try reader.value()) }
}

extension RoutingPlan.Source: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agents.ordered())
        writer.write(neighbor)
        writer.write(neighbor6)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let agents: [IPAddress] = try reader.value()
        self.init(agents: Set(agents), neighbor: try reader.value(), neighbor6: try reader.value())
    }
}

extension RoutedPrefix: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(prefix.address)
        writer.write(byte: UInt8(prefix.length))
        writer.write(path)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        guard let prefix = AddressPrefix(try reader.value(), length: Int(try reader.byte())) else {
            throw reader.fault(.badValue)
        }
        self.init(prefix, path: try reader.value())
    }
}

extension RouteChange: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(withdrawn)
        writer.write(announced)
        writer.write(route.path)
        writer.write(route.communities)
        writer.write(route.localPreference)
        writer.write(route.nextHop)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init()
        withdrawn = try reader.value()
        announced = try reader.value()
        route.path = try reader.value()
        route.communities = try reader.value()
        route.localPreference = try reader.value()
        route.nextHop = try reader.value()
    }
}
