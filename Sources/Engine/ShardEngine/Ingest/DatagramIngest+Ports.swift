// Finds the port and the direction of flow samples whose data source is neither their input nor their output interface.

internal import AgentRecords
internal import Bytes
internal import MetricCatalogue
internal import SFlow

extension DatagramIngest {
    /// Whether the agent's other samples show that a sample which omits its data source was taken on egress.
    @inline(never)
    func showsEgress(_ sample: FlowSample) -> Bool {
        let agent = agent
        if agent.reports(.aggregate) || agent.reports(.interfaceName) {
            let view = AgentView(agent, at: Instant(nanoseconds: arrival), of: shard)
            let port = sample.dataSource.index
            if let input = sample.input.ifIndex, view.sharesTraffic(input, withPort: port) { return false }
            if let output = sample.output.ifIndex, view.sharesTraffic(output, withPort: port) { return true }
        }
        // An input that has flow samples of its own is another port, not a logical interface of this one.
        guard let input = sample.input.ifIndex else { return false }
        let key = SampleInstance.Key(
            subAgent: subAgent, kind: .flow, dataSource: DataSource(classNumber: 0, index: input))
        return agent.instanceTable.place(of: key) != nil
    }
}

extension Agent {
    /// The index of an interface in `sources`, added if necessary; nil for ifIndex 0 and beyond the limit.
    func openPort(_ ifIndex: UInt32) -> Int? {
        guard ifIndex != 0 else { return nil }
        return source(ofInterface: ifIndex) ?? openSource(.numbered(DataSource(classNumber: 0, index: ifIndex)))
    }

    /// `source(named:)` for an interface; without hashing if it has counter samples.
    func source(ofInterface ifIndex: UInt32) -> Int? {
        let dataSource = DataSource(classNumber: 0, index: ifIndex)
        let hint = instanceTable.hint(.counter, dataSource)
        if let series = instanceTable.series[ifThere: hint.place], series.key.dataSource == dataSource {
            return hint.source
        }
        return source(named: .numbered(dataSource))
    }

    func reports(_ metric: MetricName) -> Bool { metric.columns.contains { table($0.table) != nil } }
}

extension AgentView {
    /// Whether an interface is the port's LAG, one of its members, or a subinterface such as `swp1.100` of the port or
    /// its LAG.
    fileprivate func sharesTraffic(_ ifIndex: UInt32, withPort port: UInt32) -> Bool {
        let own = agent.source(ofInterface: port)
        let lag = own.flatMap(aggregate(ofSource:))
        if lag == ifIndex { return true }
        guard let other = agent.source(ofInterface: ifIndex) else { return false }
        if aggregate(ofSource: other) == port { return true }
        guard let name = interfaceName(ofSource: other), let dot = name.lastIndex(of: ".") else { return false }
        return [own, lag.flatMap(agent.source(ofInterface:))].contains {
            $0.flatMap(interfaceName(ofSource:))?[...] == name[..<dot]
        }
    }
}
