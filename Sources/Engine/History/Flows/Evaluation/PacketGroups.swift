// What counting rules need to know about the packets of some hits.

internal import Bytes
internal import FlowLanguage
internal import PacketCounting
internal import Packets
internal import Vectors

struct PacketGroups {
    /// Hits of one group have the same `PacketClass`.
    let groupOfHit: Vector
    let count: Int
    /// Has at least what counting rules read. It takes much longer than anything else about a hit.
    let identity: (_ hit: Int) -> PacketIdentity

    /// Each is a group of its own.
    init(_ packets: [PacketIdentity]) {
        groupOfHit = Vector(indicesBelow: packets.count)
        count = packets.count
        identity = { packets[$0] }
    }

    init(_ samples: PartRows) throws {
        let headers = samples.fewerHeaders
        let rowOfHit = headers == nil ? nil : try samples.headers()
        let packets = try PacketColumns(headers ?? samples)
        var groups = TupleNumbering(width: 2)
        groupOfHit = groups.numbers(packets.classInputs, count: packets.count).selected(rowOfHit)
        count = groups.count
        identity = { packets.identity(of: Int(rowOfHit?[$0] ?? UInt32($0))) }
    }
}

/// The columns of one IP header.
private final class IPColumns {
    let sources: AddressPrefixes, destinations: AddressPrefixes
    let sourcePrefix: Vector, sourceSuffix: Vector, destinationPrefix: Vector, ttl: Vector

    init(_ rows: PartRows, depth: Int) throws {
        let source = FieldColumn(attribute: .source, depth: depth)
        let destination = FieldColumn(attribute: .destination, depth: depth)
        sources = try rows.part.stored.prefixes(of: source)
        destinations = try rows.part.stored.prefixes(of: destination)
        sourcePrefix = try rows.headerColumn(.prefix(source))
        sourceSuffix = try rows.headerColumn(.field(source))
        destinationPrefix = try rows.headerColumn(.prefix(destination))
        ttl = try rows.headerColumn(.field(FieldColumn(attribute: .ttl, depth: depth))).checked(below: 256)
    }

    /// With the source's prefix, this has all that a class depends on: its subnet, the TTL and a bit for multicast.
    var classBits: Vector {
        let (suffixes, ttl, prefixes) = (sourceSuffix, ttl, destinationPrefix)
        let multicast = Vector(count: destinations.count) {
            PacketIdentity.isMulticast(destinations.ipAddress(UInt32($0), suffix: 0)) ? 1 << 16 : 0
        }
        return Vector(count: ttl.count) { suffixes[$0] & 0xFF00 | ttl[$0] | multicast[code: prefixes[$0]] }
    }
}

private final class PacketColumns {
    let count: Int
    /// Two columns that are equal for packets of one class.
    private(set) var classInputs: [Vector]
    private let depthOfRow: Vector
    private let outer: IPColumns
    private var inner: IPColumns?
    /// The packets of the rows that need their entire header, by their first class input.
    private var restored: [PacketIdentity] = []

    /// Replaces the depth of those rows.
    private static let needsHeader = UInt32.max
    private static let tunnelBit: UInt32 = 1 << 17

    init(_ rows: PartRows) throws {
        let depthOfShape = rows.part.stored.shapes.map { $0.innermostIPDepth.map { UInt32($0) } ?? Self.needsHeader }
        count = rows.count
        depthOfRow = depthOfShape.gathered(try rows.headerColumn(.shape))
        outer = try IPColumns(rows, depth: 0)
        classInputs = [outer.sourcePrefix, outer.classBits]
        if depthOfShape.contains(1) { try readTunnels(rows) }
        if depthOfShape.contains(Self.needsHeader) { try restoreHeaders(rows) }
    }

    func identity(of row: Int) -> PacketIdentity {
        guard depthOfRow[row] != Self.needsHeader else { return restored[code: classInputs[0][row]] }
        let tunneled = depthOfRow[row] == 1 ? inner : nil
        let ip = tunneled ?? outer
        return PacketIdentity(
            from: ip.sources.ipAddress(ip.sourcePrefix[row], suffix: ip.sourceSuffix[row]),
            to: ip.destinations.ipAddress(ip.destinationPrefix[row], suffix: 0), ttl: UInt8(ip.ttl[row]),
            tunnelTTL: tunneled == nil ? nil : UInt8(outer.ttl[row]))
    }

    private func readTunnels(_ rows: PartRows) throws {
        let ip = try IPColumns(rows, depth: 1)
        let positions = depthOfRow.indices(equalTo: 1)
        let (bits, tunnelTTL) = (ip.classBits.gathered(positions), outer.ttl.gathered(positions))
        let combined = Vector(count: positions.count) { bits[$0] | Self.tunnelBit | tunnelTTL[$0] << 24 }
        classInputs[0].scatter(ip.sourcePrefix.gathered(positions), to: positions)
        classInputs[1].scatter(combined, to: positions)
        inner = ip
    }

    private func restoreHeaders(_ rows: PartRows) throws {
        let positions = depthOfRow.indices(equalTo: Self.needsHeader)
        guard !positions.isEmpty else { return }
        let (table, stack) = (SampleTable(), LayerStack())
        var record = Buffer()
        try rows.part.stored.load(rows.samples(at: positions), into: table, withHeaders: true, withRecords: false)
        restored = positions.indices.map { table.withHeaderRecord($0, in: &record, stack.identify) }
        classInputs[0].scatter(Vector(indicesBelow: positions.count), to: positions)
        classInputs[1].scatter(Vector(repeating: .max, count: positions.count), to: positions)
    }
}
