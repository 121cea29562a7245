// Explains why ports have no names, from `/snmp/ALL/json`, and which names of the topology are wrong, from
// `/topology/unmatched/json`.

package import JSON

package struct NameDiagnosis: Sendable {
    private let agents: [(address: String, status: JSONValue)]

    /// - Parameter agents: the agents to judge; nil for all.
    package init(snmp: JSONValue?, agents: Set<String>?) {
        self.agents = (snmp?.object?.members ?? []).filter { agents?.contains($0.name) ?? true }.map {
            (harmless($0.name), $0.value)
        }
    }

    /// - Parameter agents: the agents to judge; nil for all.
    package static func findings(unmatched: JSONValue?, agents: Set<String>?) -> [Finding] {
        let all = (unmatched?.list ?? []).filter { agents?.contains($0["agent"]?.text ?? "") ?? true }
        return [false, true].compactMap { isPending in
            let ports = all.filter { ($0["pending"] == .bool(true)) == isPending }
            guard let first = ports.first else { return nil }
            let names = ports.map { harmless($0["node"]?.text ?? "") + " " + harmless($0["port"]?.text ?? "") }
            let examples = (first["examples"]?.list ?? []).compactMap { $0.text.map(harmless) }
            let node = harmless(first["node"]?.text ?? "")
            return Finding(
                weight: isPending ? .hint : .fault,
                what:
                    "The topology has \(counted(Double(ports.count), "port")) that no interface "
                    + "matches\(isPending ? " yet" : ""): \(listed(names)). Their links are not monitored.",
                advice: (examples.isEmpty
                    ? "\(node) reports no port names: set snmp.ifname=yes, or give the ports an ifindex."
                    : "Use the names that the devices report; \(node) has \(listed(examples)).")
                    + " /topology/unmatched/json lists all of them.")
        }
    }

    /// One finding per cause.
    package func findings() -> [Finding] {
        let concerned = agents.filter {
            $0.status.number("unnamed") > 0 || ["failed", "partial", "unavailable"].contains($0.status["state"]?.text)
        }
        let causes = Dictionary(grouping: concerned) { agent in
            ["state", "error"].map { harmless(agent.status[$0]?.text ?? "", lengthMax: 400) }
        }
        return causes.sorted { $0.key.lexicographicallyPrecedes($1.key) }.compactMap { cause, agents in
            let who = listed(agents.map(\.address))
            let unnamed = counted(agents.reduce(0) { $0 + $1.status.number("unnamed") }, "port")
            switch cause[0] {
            case "disabled":
                return .hint(
                    "No name is known for \(unnamed) of \(who): sFlow does not carry it.",
                    advice: "Set snmp.ifname=yes to poll names by SNMP.")
            case "unavailable":
                return .fault(
                    "SNMP polling is unavailable: \(cause[1]).", advice: "Correct this and restart the server.")
            case "not_allowed":
                return .hint(
                    "No name is known for \(unnamed) of \(who): SNMP polling is not allowed for this agent address.",
                    advice: "Add it to snmp.allow.")
            case "pending":
                return .hint(
                    "No name is known yet for \(unnamed) of \(who): the first SNMP poll has not finished.",
                    advice: "Try again shortly.")
            case "failed":
                // Hosts that send their names often run no SNMP agent.
                return Finding(
                    weight: agents.contains { $0.status.number("unnamed") > 0 } ? .fault : .hint,
                    what: "SNMP polling of \(who) fails, with \(unnamed) unnamed: \(cause[1]).",
                    advice:
                        "Check that the device serves SNMP at its sFlow agent address, or set snmp.address. Also "
                        + "check its access list, snmp.port and the credentials. A wrong community or privacy password "
                        + "gets no response."
                )
            case "partial":
                return Finding(
                    weight: agents.contains { $0.status.number("unnamed") > 0 } ? .fault : .hint,
                    what: "SNMP polling of \(who) is partial, with \(unnamed) unnamed: \(cause[1]).",
                    advice:
                        """
                        Weir uses what it could read. Walk these objects with snmpwalk, and raise snmp.timeout if \
                        they are slow.
                        """
                )
            case "ok":
                let examples = agents.map { agent in
                    "\(agent.address) (ifIndex \((agent.status["unnamedIfIndexes"]?.list ?? []).map { $0.text(indent: 0) }.map(harmless).joined(separator: " ")))"
                }
                return .hint(
                    """
                    No name is known for \(unnamed) of \(listed(examples)): SNMP responds, but lists no such \
                    interface.
                    """,
                    advice:
                        """
                        Check that the device's SNMP view includes IF-MIB, and that sFlow and SNMP use the same \
                        ifIndex values.
                        """
                )
            default: return nil
            }
        }
    }
}
