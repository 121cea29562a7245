// Reads the bursts of output ports from the history.

internal import Bytes
package import FabricHealth
internal import FlowLanguage
package import History
package import NetworkModel
internal import Queries
internal import QueryDistribution
internal import SFlow
internal import ShardEngine

package struct RecordedBursts {
    let history: HistoryCoordinator
    let interval: Range<Int64>

    private static let second: Int64 = 1_000_000_000, stepsMax: Int64 = 300
    package static let portsMax = 1_024
    /// A series is the traffic from one input to one output. The points of all must fit into one query.
    private static let portsPerQuery = 32, seriesMax = 800
    /// An input port with this share of a burst takes part in it.
    private static let senderShareMin = 0.1

    private var step: Int64 { ((Int64(interval.count) - 1) / (Self.stepsMax * Self.second) + 1) * Self.second }

    package init(history: HistoryCoordinator, interval: Range<Int64>) {
        self.history = history
        self.interval = interval
    }

    /// Reads the first ``portsMax``; nil without the history.
    package func read(at ports: [SwitchPort], _ survey: FabricSurvey) async throws -> [SwitchPort: PortBurst]? {
        var remaining = Set(ports.prefix(Self.portsMax)).ordered()[...]
        var batchSize = Self.portsPerQuery
        var found: [SwitchPort: PortBurst] = [:]
        while !remaining.isEmpty {
            let batch = remaining.prefix(batchSize)
            guard let series = try await series(to: batch) else { return nil }
            if series.count == Self.seriesMax, batch.count > 1 {
                batchSize = batch.count / 2
                continue
            }
            for port in batch { found[port] = burst(at: port, in: series, survey) }
            remaining.removeFirst(batch.count)
        }
        return found
    }

    private func series(to outputs: ArraySlice<SwitchPort>) async throws -> [HistoryFlow]? {
        let filter = outputs.map { "(outputifindex=\($0.ifIndex)&agent=\($0.agent))" }.joined(separator: "|")
        var query = HistoryFlowsQuery(
            FlowDefinition(
                keys: ["outputifindex", "null:inputifindex:0"], value: "bytes", filter: filter, dropped: false),
            agents: .listed(addresses: Set(outputs.map(\.agent)), names: []), interval: interval)
        query.usesCurrentPorts = true
        query.mode = .ports
        query.count = Self.seriesMax
        query.step = step
        do { return try await history.flows(query).flows } catch HistoryError.disabled { return nil }
    }

    private func burst(at port: SwitchPort, in series: [HistoryFlow], _ survey: FabricSurvey) -> PortBurst? {
        let own = series.filter { $0.place?.agent == port.agent && $0.key.hasPrefix("\(port.ifIndex),") }
        guard !own.isEmpty, let speed = survey.load(of: port)?.speed else { return nil }
        // A packet may be sampled both on ingress and on egress.
        let source = SourceName.numbered(DataSource(classNumber: 0, index: port.ifIndex))
        let egress = own.filter { $0.place?.source == source }
        return burst(in: egress.isEmpty ? own : egress, speed: speed)
    }

    private func burst(in inputs: [HistoryFlow], speed: Double) -> PortBurst? {
        let loads = inputs.map { $0.points.map { 8 * ($0 ?? 0) / speed } }
        let total = (0..<(loads.map(\.count).min() ?? 0)).map { index in loads.reduce(0) { $0 + $1[index] } }
        let samples = inputs.reduce(0) { $0 + $1.samples }
        guard let burst = Burst(utilizations: total, stepSeconds: Double(step) / 1e9, samples: samples) else {
            return nil
        }
        let sum = total[burst.steps].reduce(0, +)
        let shares = loads.map { $0[burst.steps].reduce(0, +) / sum }
        // In an incast, none of the many senders has a large share.
        let large = shares.count { $0 >= Self.senderShareMin }
        let isIncast = large <= 1 && shares.allSatisfy { $0 < 0.5 }
        let start = interval.lowerBound + Int64(burst.steps.lowerBound) * step
        let period = (start..<start + Int64(burst.steps.count) * step).clamped(to: interval)
        return period.isEmpty ? nil : (burst, period, isIncast ? shares.count { $0 > 0 } : large)
    }
}
