// Query parameters that name switches, ports, or one of several choices.

internal import AgentRecords
internal import APISupport
internal import Bytes
internal import HTTPRouter

extension RouteRequest {

    /// The values of the parameter `port`.
    func switchPorts() throws -> Set<SwitchPort> {
        let ports = try values("port").map { text in
            let parts = text.split(separator: ">")
            guard parts.count == 2, let agent = IPAddress(String(parts[0])), let ifIndex = UInt32(parts[1]) else {
                throw HTTPProblem.invalidParameter("port", "port=\(text): expected AGENT>IFINDEX, such as 10.0.1.1>1")
            }
            return SwitchPort(agent.unmapped, ifIndex)
        }
        return Set(ports)
    }

    /// The values of the parameter `agent`.
    func agentAddresses() throws -> Set<IPAddress> {
        Set(
            try values("agent").map { text in
                guard let agent = IPAddress(text) else {
                    throw HTTPProblem.invalidParameter("agent", "agent=\(text): expected an IP address")
                }
                return agent.unmapped
            })
    }

    /// The value of a parameter as an address or a prefix; nil if it is missing or something else.
    func network(_ name: String) throws -> AddressPrefix? {
        guard let text = text(name) else { return nil }
        if let problem = AddressPrefix.hostBitsProblem(in: text) {
            throw HTTPProblem.invalidParameter(name, "\(name): \(problem)")
        }
        return AddressPrefix(text)
    }
}

func choice<Choice: RawRepresentable<String> & CaseIterable>(_ text: String, for name: String) throws -> Choice {
    guard let choice = Choice(rawValue: text) else {
        throw HTTPProblem.invalidParameter(
            name,
            "\(name)=\(text): expected one of \(Choice.allCases.map(\.rawValue).joined(separator: ", "))")
    }
    return choice
}
