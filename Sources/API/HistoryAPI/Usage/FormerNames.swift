// A query selects by the current names, but its rows have the names of their period. If an assigned name has moved
// since, a bill that selects by it is for another switch or port, or for none.

internal import Billing
internal import Bytes
internal import Facts
internal import History
internal import JSON
internal import Labels
internal import MetricCatalogue
internal import Monitors
internal import QueryScope
internal import ResponseCodes

extension UsageSelection {
    private static let formerNamesMax: Int = 4

    func warnings(aboutNamesChangedSinceThen current: AssignedNameTable) -> [ResponseWarning] {
        let switchNames: Set<String> = query.agents.lowercasedNames
        let portPatterns: [Pattern] = query.filter.portNamePatterns
        guard let network = past.network, !switchNames.isEmpty || !portPatterns.isEmpty else { return [] }

        var found: [ResponseWarning] = []
        for (agent, versions) in network.allAssignedNames {
            let now: AssignedNames = current[agent] ?? AssignedNames()
            for name in versions.compactMap(\.name) where name.lowercased() != now.name?.lowercased() {
                guard switchNames.contains(name.lowercased()) else { continue }
                found.append(Self.warning(name, of: "\(agent)", remedy: "its address"))
            }
            guard query.agents.mayInclude(agent) else { continue }
            for (port, name) in versions.flatMap(\.ports) where now.ports[port] != name {
                guard portPatterns.contains(where: { $0.matches(.text(name)) }) else { continue }
                found.append(Self.warning(name, of: "port \(port) of \(agent)", remedy: "its ifindex or a label"))
            }
        }
        let unique = Dictionary(found.map { ($0.text, $0) }, uniquingKeysWith: { first, _ in first })
        return unique.keys.ordered().prefix(Self.formerNamesMax).compactMap { unique[$0] }
    }

    private static func warning(_ name: String, of subject: String, remedy: String) -> ResponseWarning {
        let text =
            "\(JSONValue.quotedPrefix(of: name)) named \(subject) in this interval, but no longer selects it; use \(remedy)"
        return ResponseWarning(.formerName, text, ["name": name])
    }
}

extension AgentSelector {
    fileprivate var lowercasedNames: Set<String> {
        guard case .listed(_, let names) = base else { return [] }
        return Set(names.map { $0.lowercased() })
    }
}

extension PortFilter {
    fileprivate var portNamePatterns: [Pattern] {
        attributes.conditions.filter { $0.metric.name == Attribute.ifname.rawValue }.flatMap(\.patterns)
    }
}
