// The addresses in the labels of a condition, as values.

package import Bytes

/// What a condition's labels refer to. Unlike its location, this does not follow a switch to a new address or a port to
/// a new ifIndex: receivers and mutes recognize an alert by its labels.
package struct AlertOrigin: Equatable, Sendable {
    package var agent: IPAddress?
    package var dataSource: AlertDataSource?
    /// The address or prefix of an attack.
    package var target: AddressPrefix?
    /// The switch that has all data sources of an aggregate. The source of the condition adds the label
    /// `aggregatedAgentLabel` itself, in the spelling of the threshold's filter.
    package var aggregatedAgent: IPAddress?

    package static let aggregatedAgentLabel: String = "aggregated_agent"

    package init(agent: IPAddress? = nil, dataSource: AlertDataSource? = nil, target: AddressPrefix? = nil) {
        self.agent = agent
        self.dataSource = dataSource
        self.target = target
    }

    init(storedLabels labels: [String: String]) {
        agent = labels["agent"].flatMap { IPAddress($0) }
        dataSource = labels["dataSource"].map(AlertDataSource.init(name:))
        target = labels["target"].flatMap { AddressPrefix($0) }
        aggregatedAgent = labels[Self.aggregatedAgentLabel].flatMap { IPAddress($0) }
    }

    func write(to labels: inout [String: String]) {
        labels["agent"] = agent?.description
        labels["dataSource"] = dataSource?.description
        labels["target"] = target?.description
    }

    /// The location, with the names that these labels give its switch and its port.
    func location(namedBy labels: [String: String]) -> AlertLocation {
        AlertLocation(agent: agent, node: labels["node"], dataSource: dataSource, port: labels["port"])
    }
}
