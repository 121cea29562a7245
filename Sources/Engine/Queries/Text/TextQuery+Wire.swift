// Text queries and their answers in messages between nodes.

internal import QueryScope
package import Wire

extension MetricFamily: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(text: name)
        writer.write(metrics)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(name: try reader.text(), metrics: try reader.metrics())
    }
}

extension TextQuery: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(agents)
        writer.write(part)
        writer.write(filter)
        switch form {
        case .lines(let families):
            writer.write(byte: 0)
            writer.write(families)
        case .objects(let metrics, let indent):
            writer.write(byte: 1)
            writer.write(metrics)
            writer.write(unsigned: UInt64(indent))
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let agents = try reader.value(AgentSelector.self)
        let part = try reader.value(AgentPart?.self)
        let filter = try reader.filter()
        switch try reader.byte() {
        case 0:
            let families = try reader.value([MetricFamily].self)
            guard families.count <= QueryLimits.familiesMax else { throw reader.fault(.badValue) }
            self.init(agents: agents, part: part, filter: filter, form: .lines(families))
        case 1:
            let metrics: [MetricReference]? = try reader.value(Bool.self) ? try reader.metrics() : nil
            let indent = try reader.quantity()
            guard indent <= QueryLimits.indentMax else { throw reader.fault(.badValue) }
            self.init(agents: agents, part: part, filter: filter, form: .objects(of: metrics, indent: indent))
        default: throw reader.fault(.badValue)
        }
    }
}

extension TextPage: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(blocks)
        writer.write(bytes: bytes)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let blocks = try reader.value([Block].self)
        let bytes = try reader.byteArray()
        guard zip(blocks, blocks.dropFirst()).allSatisfy({ $0 < $1 }),
            blocks.reduce(0, { $0 + $1.byteCount }) == bytes.count
        else { throw reader.fault(.badValue) }
        self.init(blocks: blocks, bytes: bytes)
    }
}

extension TextPage.Block: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(section))
        writer.write(agent)
        writer.write(unsigned: UInt64(byteCount))
    }

    package init(from reader: inout WireReader) throws(WireError) {
        self.init(section: try reader.quantity(), agent: try reader.value(), byteCount: try reader.quantity())
    }
}
