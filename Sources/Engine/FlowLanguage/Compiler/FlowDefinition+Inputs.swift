// What a definition reads. Its text cannot show that, because the names of groups and labels may resemble keys.

internal import SFlow

package struct DefinitionInputs: OptionSet, Sendable {
    package let rawValue: UInt16

    package init(rawValue: UInt16) { self.rawValue = rawValue }

    /// AS numbers and other attributes of BGP routes.
    package static let bgpAttributes = DefinitionInputs(rawValue: 1)
    package static let routePrefixes = DefinitionInputs(rawValue: 2)
    package static let workloads = DefinitionInputs(rawValue: 4)
    package static let ipAddresses = DefinitionInputs(rawValue: 8)
    package static let outputPort = DefinitionInputs(rawValue: 16)
    /// The members of ``TrafficTraits``.
    package static let switchEndpoints = DefinitionInputs(rawValue: 32)
    package static let servicePorts = DefinitionInputs(rawValue: 64)
    /// The databases behind `country:` and `asn:`.
    package static let countries = DefinitionInputs(rawValue: 128)
    package static let autonomousSystems = DefinitionInputs(rawValue: 256)
    package static let databases: DefinitionInputs = [.countries, .autonomousSystems]

    fileprivate init(_ op: Op) {
        switch op.origin {
        case .routing(.sourcePrefix), .routing(.destinationPrefix): self = .routePrefixes
        case .routing(let attribute): self = attribute.layout == .extendedGateway ? .bgpAttributes : []
        case .ipv4(.source), .ipv4(.destination), .ipv6(.source), .ipv6(.destination): self = .ipAddresses
        case .sample(.outputIfIndex): self = .outputPort
        default:
            switch op.code {
            case .workload: self = .workloads
            case .country: self = .countries
            case .autonomousSystem: self = .autonomousSystems
            default: self = []
            }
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
            if key.field == .service { inputs.insert(.servicePorts) }
        }
        return inputs
    }

    package var filterInputs: DefinitionInputs { FlowDefinition(where: sampleFilter).inputs }
}
