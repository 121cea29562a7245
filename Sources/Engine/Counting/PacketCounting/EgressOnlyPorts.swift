// The ports whose packets an agent samples only as they leave, although it samples others on ingress. Such an agent has
// all its packets in neither direction.

package import Bytes
package import Wire

package struct EgressOnlyPorts: Equatable, Sendable {
    /// Those of one agent.
    package struct OfAgent {
        fileprivate let inputs: [UInt32], outputs: [UInt32]

        package func includes(_ port: IngressPort) -> Bool {
            guard let ifIndex = port.ifIndex else { return false }
            return switch port.sampling {
            case .ingress: false
            case .forwarded: inputs.includes(ifIndex)
            case .egress: outputs.includes(ifIndex)
            }
        }
    }

    package var inputs = PortsByAgent()
    /// For the samples that name no input.
    package var outputs = PortsByAgent()

    package init() {}

    package var isEmpty: Bool { inputs.ifIndexes.isEmpty && outputs.ifIndexes.isEmpty }

    package subscript(agent: IPAddress) -> OfAgent { OfAgent(inputs: inputs[agent], outputs: outputs[agent]) }
}

extension EgressOnlyPorts: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(inputs)
        writer.write(outputs)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        inputs = try reader.value()
        outputs = try reader.value()
    }
}
