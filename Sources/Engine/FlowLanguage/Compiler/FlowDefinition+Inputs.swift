// What a definition reads. Its text cannot show that, because the names of groups and labels may resemble keys.

internal import SFlow

package struct DefinitionInputs: OptionSet, Sendable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// AS numbers and other attributes of BGP routes.
    package static let bgpAttributes = DefinitionInputs(rawValue: 1)
    package static let routePrefixes = DefinitionInputs(rawValue: 2)
    package static let workloads = DefinitionInputs(rawValue: 4)
    package static let ipAddresses = DefinitionInputs(rawValue: 8)
    package static let outputPort = DefinitionInputs(rawValue: 16)
    /// The members of ``TrafficTraits``.
    package static let switchEndpoints = DefinitionInputs(rawValue: 32)
    package static let highServicePorts = DefinitionInputs(rawValue: 64)

    fileprivate init(_ op: Op) {
        switch op.origin {
        case .routing(.sourcePrefix), .routing(.destinationPrefix): self = .routePrefixes
        case .routing(let attribute): self = attribute.layout == .extendedGateway ? .bgpAttributes : []
        case .ipv4(.source), .ipv4(.destination), .ipv6(.source), .ipv6(.destination): self = .ipAddresses
        case .sample(.outputIfIndex): self = .outputPort
        default: self = op.code == .workload ? .workloads : []
        }
    }
}

extension FlowDefinition {
    /// Empty if it is invalid.
    package var inputs: DefinitionInputs {
        guard let program = try? Compiler.compile(self, seed: 0) else { return [] }
        var inputs: DefinitionInputs = program.ops.reduce([]) { $0.union(DefinitionInputs($1)) }
        for key in program.endKeys.values {
            if key.needsSwitchEndpoints { inputs.insert(.switchEndpoints) }
            if key.field == .service { inputs.insert(.highServicePorts) }
        }
        return inputs
    }

    package var filterInputs: DefinitionInputs { FlowDefinition(keys: [], value: "frames", filter: filter).inputs }
}
