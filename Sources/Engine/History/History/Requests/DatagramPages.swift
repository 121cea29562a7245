// The recorded datagrams in order of arrival, page by page: for captures, and for trying mitigation settings. Each page
// is a short scan of its own, so a slow reader retains no blocks.

package import Bytes
package import QueryScope
internal import SFlow
internal import Wire

package struct PastDatagram: Sendable {
    package let arrival: Int64
    package let agent: IPAddress, udpSource: IPAddress
    /// Number of datagrams that this one represents.
    package let weight: Int
    /// Sub-agent and sequence number, which order an agent's datagrams with the same arrival.
    fileprivate let number: UInt64
    package let bytes: [UInt8]
}

package actor DatagramPages {
    /// The gaps that are known so far: damage is found only by reading.
    package var gaps: [HistoryGap] { plan.coverage(steps, unreadable: unreadable).gaps }
    /// The times in the pages so far that could not be read completely.
    package private(set) var unreadable = Intervals()
    /// The coarsest downsampling so far.
    package private(set) var oneIn = 1
    private var plan: ScanPlan
    private let steps: Steps
    private let baseline: DownsamplingBaseline
    private let admission: HistoryCoordinator.Admission
    private let needsPayload: Bool
    private var left: Intervals
    /// The length of the next page; it adapts to the rate of datagrams.
    private var window = second

    fileprivate init(_ plan: ScanPlan, _ steps: Steps, _ admission: HistoryCoordinator.Admission, needsPayload: Bool)
        async throws
    {
        baseline = try await DownsamplingBaseline(of: plan, needsPayload: needsPayload)
        self.needsPayload = needsPayload
        self.plan = plan
        self.steps = steps
        self.admission = admission
        left = plan.held
    }

    /// The next datagrams; nil at the end.
    package func next() async throws -> [PastDatagram]? {
        while let range = left.ranges.first {
            try Task.checkCancellation()
            let interval = range.lowerBound..<range.lowerBound + min(window, Int64(range.count))
            let (page, report) = try await read(interval)
            left = left.clamped(to: page.until..<historyTimeMax)
            oneIn = max(oneIn, report.coarsest)
            unreadable.formUnion(report.unreadable.clamped(to: interval.lowerBound..<page.until))
            if report.coarsest > Layer.oneIn(level: plan.level, exemptLevels: 0) {
                unreadable.formUnion(try await lostTimes(in: interval.lowerBound..<page.until))
            }
            if page.until < interval.upperBound {
                window = page.until - interval.lowerBound
            } else if page.byteCount < DatagramPage.bytesMax / 4, window < historyTimeMax / 4 {
                window *= 2
            }
            if !page.datagrams.isEmpty {
                return page.datagrams.ordered { ($0.arrival, $0.agent, $0.number) < ($1.arrival, $1.agent, $1.number) }
            }
        }
        return nil
    }

    /// The times that have expired or were downsampled since the first page.
    private func lostTimes(in interval: Range<Int64>) async throws -> Intervals {
        var lost = Intervals()
        for (source, selection) in plan.restricted(to: Intervals(interval)).parts {
            lost.formUnion(try await baseline.timesDownsampledSince(on: source, in: selection))
        }
        return lost
    }

    /// Reads damaged times from replicas. Where there is none, what is intact of them is better than nothing.
    private func read(_ interval: Range<Int64>) async throws -> (DatagramPage, ScanReport) {
        var (page, report) = try await read(interval, by: plan)
        while let other = plan.preferringReplicas(at: report.unreadable) {
            plan = other
            (page, report) = try await read(interval, by: plan)
        }
        return (page, report)
    }

    private func read(_ interval: Range<Int64>, by plan: ScanPlan) async throws -> (DatagramPage, ScanReport) {
        var page = DatagramPage(until: interval.upperBound)
        let report = try await plan.scan { [needsPayload] in
            DatagramsRequest(selection: $0.clamped(to: interval), needsPayload: needsPayload)
        } merge: { part in
            guard part.until > interval.lowerBound else { throw HistoryError.invalidResponse }
            page.cut(at: part.until)
            for datagram in part.datagrams { page.add(datagram, from: interval.lowerBound) }
        }
        return (page, report)
    }
}

extension HistoryCoordinator {
    /// - Parameters:
    ///   - needsPayload: false if datagrams may be restored from their compact form.
    ///   - bytesMax: a coarser tier is read if there are more; nil for all retained datagrams.
    package func datagrams(
        of agents: AgentSelector, in interval: Range<Int64>, needsPayload: Bool = true, bytesMax: Int? = nil
    )
        async throws -> DatagramPages
    {
        let steps = try Steps(interval, step: nil)
        let admission = try admit(as: .download)
        let survey = SurveyRequest(agents: agents, interval: interval, reading: .datagrams, needsPayload: needsPayload)
        let plan = try await plan(survey, isExact: bytesMax == nil, costMax: bytesMax ?? 0)
        return try await DatagramPages(plan, steps, admission, needsPayload: needsPayload)
    }
}

/// All datagrams up to a time.
struct DatagramPage: Sendable {
    fileprivate private(set) var until: Int64
    fileprivate private(set) var datagrams: [PastDatagram] = []
    fileprivate private(set) var byteCount = 0

    fileprivate static let bytesMax = 4 << 20

    /// Halves the page's interval while it has too many bytes.
    fileprivate mutating func add(_ datagram: PastDatagram, from: Int64) {
        guard datagram.arrival < until else { return }
        datagrams.append(datagram)
        byteCount += datagram.bytes.count
        while byteCount > DatagramPage.bytesMax, until - from > 1 { cut(at: from + (until - from) / 2) }
    }

    fileprivate mutating func cut(at time: Int64) {
        guard time < until else { return }
        until = time
        datagrams.removeAll { $0.arrival >= time }
        byteCount = datagrams.reduce(0) { $0 + $1.bytes.count }
    }
}

struct DatagramsRequest: HistoryRequest {
    let selection: Selection
    /// False if datagrams may be restored from their compact form.
    let needsPayload: Bool

    static let number: UInt8 = 4

    func respond(_ context: ScanContext) -> Scanned<DatagramPage> {
        let use: DatagramUse = needsPayload ? .payload : .datagrams
        var page = DatagramPage(until: historyTimeMax)
        let bounds = selection.bounds ?? 0..<0
        let report = DatagramScan(selection, context, for: use).run { scanned, payload in
            let entry = scanned.entry
            let bytes = payload.extracting(RecordedDatagram.datagram(in: payload))
            guard entry.arrival < page.until, let header = try? DatagramHeader(bytes, udpSource: entry.agent) else {
                return
            }
            // The buffer is only read during the call.
            let datagram = PastDatagram(
                arrival: entry.arrival, agent: entry.agent,
                udpSource: RecordedDatagram.udpSource(in: payload) ?? entry.agent,
                weight: scanned.weight, number: UInt64(header.subAgent) << 32 | UInt64(header.sequenceNumber),
                bytes: unsafe bytes.withUnsafeBytes { unsafe Array($0) })
            page.add(datagram, from: bounds.lowerBound)
        }
        return Scanned(report: report, result: page)
    }
}

extension DatagramsRequest {
    func encode(into writer: inout WireWriter) {
        writer.write(selection)
        writer.write(needsPayload)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(selection: try reader.value(), needsPayload: try reader.value())
    }
}

extension DatagramPage: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(until)
        writer.write(unsigned: UInt64(datagrams.count))
        for datagram in datagrams {
            writer.write(datagram.arrival)
            writer.write(datagram.agent)
            writer.write(datagram.udpSource)
            writer.write(datagram.weight)
            writer.write(datagram.number)
            writer.write(bytes: datagram.bytes)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        until = try reader.value()
        for _ in 0..<(try reader.count(minimumBytes: 8)) {
            datagrams.append(
                PastDatagram(
                    arrival: Int64(try reader.integer(in: 0...Int(historyTimeMax))), agent: try reader.value(),
                    udpSource: try reader.value(), weight: try reader.integer(in: 1...1 << 40),
                    number: try reader.value(),
                    bytes: try reader.byteArray()))
        }
    }
}
