// The usage of single ports. A host ranks the ports whose entire history it has, and sends tallies for the others.

internal import Wire

struct PortTallies: Sendable {
    fileprivate struct Port: Sendable {
        let id: PortID
        var name: String?
        /// By step.
        var tallies: [UsageTally]
        var details = UsageDetails()
    }

    /// They are too large to be rehashed.
    fileprivate var ports: [Port] = []
    private var indexes: [PortID: Int] = [:]

    /// The memory of a scan, and the size of what a host may send.
    static let scanBytesMax = 64 << 20, messageBytesMax = 32 << 20

    init() {}

    private static func countMax(_ steps: Steps, bytesMax: Int) -> Int {
        max(1, bytesMax / (steps.count * UsageTally.byteCount(length: Int(steps.length))))
    }

    /// - Parameter partition: if it can be split, the scan ends as soon as it has too many ports.
    fileprivate static func scan(
        _ scan: UsageScan, _ context: ScanContext, in partition: AgentPartition, bytesMax: Int
    ) -> Scanned<PortTallies> {
        let countMax = countMax(scan.steps, bytesMax: bytesMax)
        // Passing on the entire scan would copy it for each piece.
        let (steps, recordedSince, listsPeriods) = (scan.steps, scan.recordedSince, scan.listsPeriods)
        var all = PortTallies()
        var report = ScanReport()
        let unreadable = scan.run(context, in: partition, until: { partition.canSplit && report.isTruncated }) {
            piece, step in
            guard !piece.isRepeated else { return }
            guard all.ports.count < countMax || all.indexes[piece.port] != nil else {
                report.isTruncated = true
                return
            }
            let index = all.index(of: piece.port, steps)
            all.ports[index].tallies[step].add(piece, of: steps[step], recordedSince: recordedSince)
            all.ports[index].details.add(piece, listsPeriods: listsPeriods)
        }
        report.unreadable = unreadable
        return Scanned(report: report, result: all)
    }

    /// Adds the port if it is new.
    private mutating func index(of id: PortID, _ steps: Steps) -> Int {
        if let known = indexes[id] { return known }
        append(Port(id: id, tallies: Array(repeating: UsageTally(), count: steps.count)))
        return ports.count - 1
    }

    private mutating func append(_ port: Port) {
        indexes[port.id] = ports.count
        ports.append(port)
    }

    func isFull(_ steps: Steps) -> Bool {
        ports.count > PortTallies.countMax(steps, bytesMax: PortTallies.scanBytesMax)
    }

    mutating func merge(_ other: PortTallies, _ steps: Steps) throws {
        for port in other.ports {
            guard port.tallies.count == steps.count else { throw HistoryError.invalidResponse }
            let index = index(of: port.id, steps)
            ports[index].name = [ports[index].name, port.name].compactMap(\.self).min()
            for step in port.tallies.indices { ports[index].tallies[step].merge(port.tallies[step], of: steps[step]) }
            ports[index].details.merge(port.details)
        }
    }

    /// One row for each port that has data, with the figures of each step.
    func rows(_ steps: Steps) -> [UsageRow] {
        ports.compactMap { port in
            let figures = port.tallies.indices.map { port.tallies[$0].figures(of: steps[$0]) }
            guard figures.contains(where: { $0.volumeCoverage > 0 }) else { return nil }
            return UsageRow(port: port.id, interfaceName: port.name, figures: figures, details: port.details.shortened)
        }
    }
}

extension UsageTally {
    fileprivate mutating func add(_ piece: UsagePiece, of interval: Range<Int64>, recordedSince: Int64) {
        piece.forEachSlot { add($0, speed: piece.hour.speed, of: interval, recordedSince: recordedSince) }
    }
}

struct UsageRowsRequest: HistoryRequest {
    let scan: UsageScan
    let ranking: UsageRanking

    static let number: UInt8 = 71
    static let protocolVersion = 6

    func respond(_ context: ScanContext) -> Scanned<[UsageRow]> {
        let agents = scan.filter.agents(among: context.addresses(scan.selection.agents))
        var (rows, report) = context.scanPartitions(of: agents, into: [UsageRow]()) { partition in
            let part = PortTallies.scan(scan, context, in: partition, bytesMax: PortTallies.scanBytesMax)
            let isDiscarded = part.report.isTruncated && partition.canSplit
            return Scanned(report: part.report, result: isDiscarded ? [] : ranking.top(part.result.rows(scan.steps)))
        } merge: {
            $0 = ranking.top($0 + $1)
        }
        let identities = ScannedIdentities(context, scan.selection)
        for index in rows.indices { rows[index].interfaceName = rows[index].port.flatMap(identities.name) }
        return Scanned(report: report, result: rows)
    }
}

struct UsageTalliesRequest: HistoryRequest {
    let scan: UsageScan
    /// The coordinator repeats a truncated scan with its halves.
    let partition: AgentPartition

    static let number: UInt8 = 72
    static let protocolVersion = 6

    func respond(_ context: ScanContext) -> Scanned<PortTallies> {
        let all = PortTallies.scan(scan, context, in: partition, bytesMax: PortTallies.messageBytesMax)
        var tallies = all.report.isTruncated && partition.canSplit ? PortTallies() : all.result
        let identities = ScannedIdentities(context, scan.selection)
        for index in tallies.ports.indices { tallies.ports[index].name = identities.name(of: tallies.ports[index].id) }
        return Scanned(report: all.report, result: tallies)
    }
}

// MARK: Messages

extension PortTallies: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(ports.count))
        for port in ports {
            writer.write(port.id)
            writer.write(port.name)
            writer.write(port.tallies)
            writer.write(port.details, tag: .usageDetails)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        for _ in 0..<(try reader.count(minimumBytes: 4)) {
            let port = Port(
                id: try reader.value(), name: try reader.value(), tallies: try reader.value(),
                details: try reader.value(UsageDetails.self, tag: .usageDetails) ?? UsageDetails())
            append(port)
        }
    }
}

extension UsageRowsRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(scan)
        writer.write(ranking)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(scan: try reader.value(), ranking: try reader.value())
        guard ranking.count * scan.steps.count <= UsageQuery.pointsMax else { throw reader.fault(.badValue) }
    }
}

extension UsageTalliesRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(scan)
        writer.write(partition)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(scan: try reader.value(), partition: try reader.value())
    }
}
