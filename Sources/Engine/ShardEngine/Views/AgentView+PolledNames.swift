// Views fall back to the names that were polled by SNMP where an agent sends none.

package import AgentRecords
internal import MetricCatalogue

extension AgentView {
    package var polledNames: DeviceNames? {
        shard.memory.deviceNames.isEmpty ? nil : shard.memory.deviceNames[agent.address]
    }

    package func interfaceAlias(ofSource source: Int) -> String? {
        polledNames.flatMap { device in ifIndex(ofSource: source).flatMap { device.aliases[$0] } }
    }

    /// The metrics `ifname` and `ifalias`; the caller has found no other value.
    func polledReading(of metric: String, source: Int) -> Reading? {
        guard let values = polledValues(of: metric), let text = ifIndex(ofSource: source).flatMap({ values[$0] }) else {
            return nil
        }
        return Reading(value: .text(text), arrival: agent.lastArrival)
    }

    func forEachPolledReading(of metric: MetricName, _ body: (_ source: Int, Reading) -> Void) {
        guard polledValues(of: metric.name) != nil else { return }
        for source in agent.sources.indices { if let reading = fallback(metric, source) { body(source, reading) } }
    }

    func forEachPolledMetric(source: Int, _ body: (_ name: String, Reading) -> Void) {
        guard polledNames != nil else { return }
        for metric in [MetricName.interfaceName, .interfaceAlias] {
            if let reading = fallback(metric, source) { body(metric.name, reading) }
        }
    }

    func notePolledArrivals(_ note: (_ name: String, Int64) -> Void) {
        for name in [MetricName.interfaceName.name, MetricName.interfaceAlias.name] where polledValues(of: name) != nil
        {
            if agent.sources.indices.contains(where: { polledReading(of: name, source: $0) != nil }) {
                note(name, agent.lastArrival)
            }
        }
    }

    private func fallback(_ metric: MetricName, _ source: Int) -> Reading? {
        metric.columns.contains { reading($0, source: source) != nil }
            ? nil : polledReading(of: metric.name, source: source)
    }

    private func polledValues(of metric: String) -> [UInt32: String]? {
        guard !shard.memory.deviceNames.isEmpty else { return nil }
        return metric == "ifname" ? polledNames?.names : metric == "ifalias" ? polledNames?.aliases : nil
    }
}

extension MetricName {
    fileprivate static let interfaceAlias = MetricName("ifalias")
}
