// Agent selectors in messages between nodes.

internal import Bytes
package import Wire

extension AgentSelector: WireCodable {
    private enum Kind: UInt8, WireCodable {
        case all, listed, topology, edge, core, restricted
    }

    package func encode(into writer: inout WireWriter) {
        switch self {
        case .all: writer.write(Kind.all)
        case .listed(let addresses, let names):
            writer.write(Kind.listed)
            writer.write(addresses.sorted())
            writer.write(names.ordered())
        case .topology: writer.write(Kind.topology)
        case .edge: writer.write(Kind.edge)
        case .core: writer.write(Kind.core)
        case .restricted(let base, let restriction):
            writer.write(Kind.restricted)
            writer.write(base)
            writer.write(restriction)
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let kind = try reader.value(Kind.self)
        if kind == .restricted {
            self = .restricted(try AgentSelector(reader.value(), from: &reader), try reader.value())
        } else {
            self = try AgentSelector(kind, from: &reader)
        }
    }

    private init(_ kind: Kind, from reader: inout WireReader) throws(WireError) {
        switch kind {
        case .restricted: throw reader.fault(.badValue)
        case .all: self = .all
        case .listed:
            let addresses = try reader.value([IPAddress].self)
            let names = try reader.value([String].self)
            guard addresses.count <= QueryLimits.agentsMax, names.count <= QueryLimits.agentsMax else {
                throw reader.fault(.badValue)
            }
            self = .listed(addresses: Set(addresses), names: Set(names))
        case .topology: self = .topology
        case .edge: self = .edge
        case .core: self = .core
        }
    }
}
