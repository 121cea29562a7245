// The usage of single ports. A history source ranks the ports whose entire history it has, and sends tallies for the
// others.

internal import Bytes
internal import History
internal import QueryScope
internal import Vectors
internal import Wire

struct PortTallies: Sendable {
    fileprivate struct Port: Sendable {
        let id: PortID
        /// The indices of its tallies.
        let steps: Range<Int>
        var details = UsageDetails()
    }

    fileprivate var ports: [Port] = []
    private var tallies: [UsageTally] = []
    /// By the number of their agent.
    private var sequences: [PortSequence] = []
    private var agents: [IPAddress: Int] = [:]
    private var lastAgent: (address: IPAddress, number: Int)?

    /// The memory of a scan, and the size of what a history source may send.
    static let scanBytesMax = 64 << 20, messageBytesMax = 32 << 20

    init() {}

    private static func countMax(_ steps: Steps, bytesMax: Int) -> Int {
        max(1, bytesMax / (steps.count * UsageTally.byteCount(length: Int(steps.length))))
    }

    /// - Parameter partition: if it can be split, the scan ends as soon as it has too many ports.
    fileprivate static func scan(
        _ scan: UsageScan, _ source: UsageSource, in partition: AgentPartition, bytesMax: Int
    ) -> Scanned<PortTallies> {
        let countMax = countMax(scan.steps, bytesMax: bytesMax)
        // Passing on the entire scan would copy it for each piece.
        let (steps, recordedSince, listsPeriods) = (scan.steps, scan.recordedSince, scan.listsPeriods)
        var all = PortTallies()
        if scan.selection.agents == .all, scan.filter.list == nil {
            // Pages that stay unused take no memory, and growing would copy all.
            all.ports.reserveInLargePages(countMax)
            all.tallies.reserveInLargePages(countMax * steps.count)
        }
        let stepCount = steps.count
        var report = ScanReport()
        let unreadable = scan.run(source, in: partition, until: { partition.canSplit && report.isTruncated }) {
            piece, step in
            guard !piece.isRepeated else { return }
            guard let index = all.index(of: piece.port, stepCount: stepCount, countMax: countMax) else {
                report.isTruncated = true
                return
            }
            all.tallies[index * stepCount + step].add(piece, of: steps[step], recordedSince: recordedSince)
            all.ports[index].details.add(piece, listsPeriods: listsPeriods)
        }
        report.unreadable = unreadable
        return Scanned(report: report, result: all)
    }

    static func scan(_ scan: UsageScan, _ merged: MergedHour, in partition: AgentPartition) -> Scanned<PortTallies> {
        Self.scan(scan, .splitHour(merged), in: partition, bytesMax: scanBytesMax)
    }

    /// Adds the port if it is new; nil if there are too many.
    private mutating func index(of id: PortID, stepCount: Int, countMax: Int = .max) -> Int? {
        let next = ports.count < countMax ? ports.count : nil
        guard let agent = number(of: id.agent, inserts: next != nil) else { return nil }
        let index = sequences[agent].number(of: UInt64(id.ifIndex)) { next }
        guard index == ports.count else { return index }
        ports.append(Port(id: id, steps: tallies.count..<tallies.count + stepCount))
        for _ in 0..<stepCount { tallies.append(UsageTally()) }
        return index
    }

    private mutating func number(of agent: IPAddress, inserts: Bool) -> Int? {
        if let lastAgent, lastAgent.address == agent { return lastAgent.number }
        if inserts, agents[agent] == nil {
            agents[agent] = sequences.count
            sequences.append(PortSequence())
        }
        lastAgent = agents[agent].map { (agent, $0) }
        return lastAgent?.number
    }

    func isFull(_ steps: Steps) -> Bool {
        ports.count > PortTallies.countMax(steps, bytesMax: PortTallies.scanBytesMax)
    }

    mutating func merge(_ other: PortTallies, _ steps: Steps) throws {
        for port in other.ports {
            guard port.steps.count == steps.count, let index = index(of: port.id, stepCount: steps.count) else {
                throw HistoryError.invalidResponse
            }
            for (step, tally) in other.tallies[port.steps].enumerated() {
                tallies[index * steps.count + step].merge(tally, of: steps[step])
            }
            ports[index].details.merge(port.details)
        }
    }

    /// The top rows among the ports that have data, with the figures of each step.
    func rows(_ steps: Steps, _ ranking: UsageRanking) -> [UsageRow] {
        var ranked: [(RankedPort, index: Int)] = []
        ranked.reserveCapacity(ports.count)
        for index in ports.indices where ports[index].steps.contains(where: { tallies[$0].hasData }) {
            let figures = tallies[ports[index].steps.lowerBound].figures(of: steps[0])
            ranked.append((ranking.rank(ports[index].id, by: figures), index))
        }
        return ranked.smallest(ranking.count) { $0.0 < $1.0 }.map { _, index in
            let port = ports[index]
            let figures = tallies[port.steps].enumerated().map { $1.figures(of: steps[$0]) }
            return UsageRow(port: port.id, figures: figures, details: port.details.shortened)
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

    func respond(_ context: ScanContext) -> Scanned<[UsageRow]> {
        let agents = scan.filter.agents(among: context.addresses(scan.selection.agents))
        let (rows, report) = context.scanPartitions(of: agents, into: [UsageRow]()) { partition in
            let part = PortTallies.scan(scan, .history(context), in: partition, bytesMax: PortTallies.scanBytesMax)
            let isDiscarded = part.report.isTruncated && partition.canSplit
            return Scanned(report: part.report, result: isDiscarded ? [] : part.result.rows(scan.steps, ranking))
        } merge: {
            $0 = ranking.top($0 + $1)
        }
        return Scanned(report: report, result: rows)
    }
}

struct UsageTalliesRequest: HistoryRequest {
    let scan: UsageScan
    /// The coordinator repeats a truncated scan with its halves.
    let partition: AgentPartition

    static let number: UInt8 = 72

    func respond(_ context: ScanContext) -> Scanned<PortTallies> {
        let all = PortTallies.scan(scan, .history(context), in: partition, bytesMax: PortTallies.messageBytesMax)
        let tallies = all.report.isTruncated && partition.canSplit ? PortTallies() : all.result
        return Scanned(report: all.report, result: tallies)
    }
}

// MARK: Messages

extension PortTallies: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(ports.count))
        for port in ports {
            writer.write(port.id)
            writer.write(Array(tallies[port.steps]))
            writer.write(port.details)
        }
    }

    /// The result can only be merged into another.
    init(from reader: inout WireReader) throws(WireError) {
        for _ in 0..<(try reader.count(minimumBytes: 4)) {
            let (id, start) = (try reader.value(PortID.self), tallies.count)
            tallies += try reader.value([UsageTally].self)
            let details: UsageDetails = try reader.value()
            ports.append(Port(id: id, steps: start..<tallies.count, details: details))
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
