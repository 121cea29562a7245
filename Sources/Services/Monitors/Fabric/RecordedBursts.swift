// Reads the bursts of output ports from the history.

package import AgentRecords
internal import Bytes
package import FabricHealth
internal import FlowLanguage
package import History
internal import QueryDistribution
internal import QueryScope
internal import SFlow

package struct RecordedBursts {
    let history: HistoryCoordinator
    /// The times that are read, which may begin a little before those that were requested.
    let interval: Range<Int64>
    private let requested: Range<Int64>
    package let step: Int64

    private static let second: Int64 = 1_000_000_000, stepsMax: Int64 = 300
    /// An hour in steps of a second, and less for many ports.
    private static let partsMax = 12, queriesMax = 36
    package static let portsMax = 1_024
    /// A series is the traffic from one input to one output. The points of all must fit into one query.
    private static let portsPerQuery = 32, seriesMax = 800
    /// An input port with this share of a burst takes part in it.
    private static let senderShareMin = 0.1

    package init(history: HistoryCoordinator, interval: Range<Int64>) {
        self.history = history
        self.interval = interval
        requested = interval
        step = Self.step(of: interval, partCount: 1)
    }

    /// Its steps are the seconds of the clock as far as that is affordable, so that intervals agree where they overlap.
    package init(history: HistoryCoordinator, covering interval: Range<Int64>, portCount: Int) {
        let partCount: Int = max(1, min(Self.partsMax, Self.queriesMax * Self.portsPerQuery / max(1, portCount)))
        self.history = history
        requested = interval
        step = Self.step(of: interval, partCount: partCount)
        self.interval = interval.lowerBound / step * step..<interval.upperBound
    }

    /// The interval is read in so many parts of `stepsMax` steps.
    private static func step(of interval: Range<Int64>, partCount: Int) -> Int64 {
        ((Int64(interval.count) - 1) / (Int64(partCount) * stepsMax * second) + 1) * second
    }

    /// The busiest period of each port; nil without the history.
    package func read(at ports: [SwitchPort], _ survey: FabricSurvey) async throws -> [SwitchPort: PortBurst]? {
        try await read(at: ports, survey) { load in
            let samples = Int(load.samples.reduce(0, +).rounded())
            return Burst(utilizations: load.total, stepSeconds: Double(step) / 1e9, samples: samples)
                .flatMap { describe($0, of: load) }
        }
    }

    /// All periods in which several inputs filled a port at once.
    package func contention(at ports: [SwitchPort], _ survey: FabricSurvey) async throws -> [SwitchPort: [PortBurst]] {
        try await read(at: ports, survey) { load in
            let contended = load.total.indices.map { Self.hasOneSender(load, in: $0) ? 0 : load.total[$0] }
            return Burst.allFull(utilizations: contended, stepSeconds: Double(step) / 1e9, samples: load.samples)
                .compactMap { describe($0, of: load) }
        } ?? [:]
    }

    /// Whether the other inputs have too few samples to take part, by two standard deviations.
    private static func hasOneSender(_ load: OutputLoad, in step: Int) -> Bool {
        guard load.total[step] > 0, let largest = load.inputs.values.lazy.map({ $0[step] }).max() else { return false }
        let needed = senderShareMin * load.samples[step]
        return (1 - largest / load.total[step]) * load.samples[step] < needed - 2 * needed.squareRoot()
    }

    /// Reads the first ``portsMax``.
    private func read<Result>(at ports: [SwitchPort], _ survey: FabricSurvey, _ analyze: (OutputLoad) -> Result?)
        async throws -> [SwitchPort: Result]?
    {
        var remaining = Set(ports.prefix(Self.portsMax)).ordered()[...]
        var batchSize = Self.portsPerQuery
        var found: [SwitchPort: Result] = [:]
        while !remaining.isEmpty {
            let batch = remaining.prefix(batchSize)
            var parts: [[FlowRow<PortPair>]] = []
            for start in stride(from: interval.lowerBound, to: interval.upperBound, by: Int(Self.stepsMax * step)) {
                let part = interval.clamped(to: start..<start + Self.stepsMax * step)
                guard let series = try await series(to: batch, during: part) else { return nil }
                parts.append(series)
            }
            if parts.contains(where: { $0.count == Self.seriesMax }), batch.count > 1 {
                batchSize = batch.count / 2
                continue
            }
            for port in batch { found[port] = load(of: port, in: parts, survey).flatMap(analyze) }
            remaining.removeFirst(batch.count)
        }
        return found
    }

    private func series(to outputs: ArraySlice<SwitchPort>, during interval: Range<Int64>) async throws
        -> [FlowRow<PortPair>]?
    {
        let isToOutput: [SampleFilter] = outputs.map {
            SampleKey.outputPort.equals(.port($0.ifIndex)).and(SampleKey.agent.equals($0.agent))
        }
        var query = GroupedQuery(
            by: PortPair.grouping, counting: .bytes, where: .any(isToOutput),
            at: .listed(addresses: Set(outputs.map(\.agent)), names: []), in: interval)
        query.usesCurrentPorts = true
        query.mode = .ports
        query.count = Self.seriesMax
        query.step = step
        do { return try await history.rows(of: query) } catch HistoryError.disabled { return nil }
    }

    private func load(of port: SwitchPort, in parts: [[FlowRow<PortPair>]], _ survey: FabricSurvey) -> OutputLoad? {
        guard let speed = survey.load(of: port)?.speed else { return nil }
        var load = OutputLoad(stepCount: (interval.count - 1) / Int(step) + 1)
        let source = SourceName.numbered(DataSource(classNumber: 0, index: port.ifIndex))
        for (index, series) in parts.enumerated() {
            let own = series.filter { $0.flow.place?.agent == port.agent && $0.key.output == .port(port.ifIndex) }
            // A packet may be sampled both on ingress and on egress.
            let egress = own.filter { $0.flow.place?.source == source }
            for (ports, flow) in egress.isEmpty ? own : egress {
                load.add(flow, at: ports.input, from: index * Int(Self.stepsMax), speed: speed)
            }
        }
        return load
    }

    private func describe(_ burst: Burst, of load: OutputLoad) -> PortBurst? {
        let sum = load.total[burst.steps].reduce(0, +)
        let shares = load.inputs.values.map { $0[burst.steps].reduce(0, +) / sum }
        // In an incast, none of the many senders has a large share.
        let large = shares.count { $0 >= Self.senderShareMin }
        let isIncast = large <= 1 && shares.allSatisfy { $0 < 0.5 }
        let start = interval.lowerBound + Int64(burst.steps.lowerBound) * step
        let length: Int64 = Int64(burst.steps.count) * step
        let period = (start..<start + length).clamped(to: requested)
        let isMostlyEarlier: Bool = start + length / 2 < requested.lowerBound
        guard !period.isEmpty, !isMostlyEarlier else { return nil }
        return (burst, period, isIncast ? shares.count { $0 > 0 } : large)
    }
}

private struct PortPair {
    let output: SampledPort, input: SampledPort

    static var grouping: Grouping<PortPair> {
        Grouping(.outputPort, .inputPort.orUnnamed) { PortPair(output: $0, input: $1) }
    }
}

/// The utilization of an output port in each step, and the estimated number of samples behind it.
private struct OutputLoad {
    struct Input: Hashable {
        let port: SampledPort
        let dataSource: SourceName?
    }

    private(set) var total: [Double], samples: [Double]
    private(set) var inputs: [Input: [Double]] = [:]

    init(stepCount: Int) {
        total = Array(repeating: 0, count: stepCount)
        samples = total
    }

    mutating func add(_ input: HistoryFlow, at port: SampledPort, from start: Int, speed: Double) {
        let utilizations = input.points.map { 8 * ($0 ?? 0) / speed }
        let sum = utilizations.reduce(0, +)
        guard sum > 0, sum.isFinite else { return }
        let id = Input(port: port, dataSource: input.place?.source)
        var own = inputs[id] ?? total.map { _ in 0 }
        for (step, utilization) in zip(total.indices.dropFirst(start), utilizations) {
            own[step] = utilization
            total[step] += utilization
            samples[step] += Double(input.samples) * utilization / sum
        }
        inputs[id] = own
    }
}
