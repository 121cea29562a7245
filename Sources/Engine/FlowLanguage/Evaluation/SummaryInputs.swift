// Decides whether the history's summaries have all that a definition reads. `History/Summaries/SummaryHeader` removes
// the other fields, so both must agree.

internal import Bytes

package struct SummaryInputs: Sendable {
    /// Whether it reads no more than the source address, the TTL, and where the packet was received.
    package private(set) var readsOnlySource = true

    /// Summaries do not distinguish the ports from this one on, except as a service.
    package static let ephemeralPortMin: UInt16 = 32_768

    private static let levels: [EndKey.Level] = [.outer, .inner]
    /// They read a port only where summaries retain it.
    private static let services: [[UInt8]?] = levels.map { signature(of: EndKey(.service, at: $0).servicePort) }
    private static let sources: [[UInt8]?] = levels.map { EndKey(.source, at: $0).expansion.flatMap(signature) }

    private static func signature(of key: String) -> [UInt8]? {
        let program = try? Compiler.compile(FlowDefinition(keys: [key], value: "bytes"), seed: 0)
        return program.map { $0.signatures[Int($0.keys[0])] }
    }

    /// nil if the definition needs samples.
    package init?(_ flow: CompiledFlow) {
        let program = flow.program
        guard flow.valueFunction == .rate, flow.hasOneNumber, !flow.definition.dropped else { return nil }
        switch program.ops[Int(flow.value.expression)].origin {
        case .sample(.bytes), .sample(.frames): break
        default: return nil
        }
        for key in program.keys where !add(key, of: program) { return nil }
        for test in program.tests {
            if program.isPort(test.expression), program.ignoresEphemeralPorts(test) {
                readsOnlySource = false
            } else if !add(test.expression, of: program) {
                return nil
            }
        }
    }

    /// - Returns: whether summaries have the expression.
    private mutating func add(_ expression: Int32, of program: Program) -> Bool {
        if let key = program.endKeys[expression] { return add(key) }
        let op = program.ops[Int(expression)]
        let signature = program.signatures[Int(expression)]
        let operands = program.operands(of: op)
        let isPortRange =
            op.code == .range && op.secondNumber < Self.ephemeralPortMin && operands.allSatisfy(program.isPort)
        if Self.sources.contains(signature) { return true }
        if Self.services.contains(signature) || isPortRange {
            readsOnlySource = false
            return true
        }
        return op.code == .key ? add(op.origin) : operands.allSatisfy { add($0, of: program) }
    }

    private mutating func add(_ key: EndKey) -> Bool {
        if key.field.end != .source { readsOnlySource = false }
        return !key.field.isPort
    }

    private mutating func add(_ origin: KeyOrigin) -> Bool {
        switch origin {
        case .sample(.agent), .sample(.dataSource), .sample(.inputIfIndex),
            .ipv4(.source), .ipv4(.ttl), .ipv6(.source), .ipv6(.hopLimit):
            return true
        case .sample(.outputIfIndex), .sample(.direction), .link(.vlan), .overlay(.vxlanVNI), .overlay(.geneveVNI),
            .link(.macSource), .link(.macDestination),
            .ipv4(.destination), .ipv4(.protocolNumber), .ipv4(.dscp), .ipv4(.dscpName),
            .ipv6(.destination), .ipv6(.nextHeader), .ipv6(.dscp), .ipv6(.dscpName):
            readsOnlySource = false
            return true
        default:
            return false
        }
    }
}

extension Program {
    fileprivate func operands(of op: Op) -> ArraySlice<Int32> {
        operands.dropFirst(Int(op.firstOperand)).prefix(Int(op.operandCount))
    }

    /// Whether the expression's value is a TCP or UDP port, or a text in place of a missing one.
    fileprivate func isPort(_ expression: Int32) -> Bool {
        if let key = endKeys[expression] { return key.field.isPort }
        let op = ops[Int(expression)]
        if op.code == .or || op.code == .null { return operands(of: op).allSatisfy(isPort) }
        guard case .transport(let field) = op.origin else { return false }
        return [.tcpSourcePort, .tcpDestinationPort, .udpSourcePort, .udpDestinationPort].contains(field)
    }

    /// Whether a test of a port has the same result for all ephemeral ones.
    fileprivate func ignoresEphemeralPorts(_ test: Test) -> Bool {
        switch test.code {
        case .isNull: true
        case .isNumber: test.constant < SummaryInputs.ephemeralPortMin
        case .isOneOf: indexes[Int(test.table)].largestNumber < Double(SummaryInputs.ephemeralPortMin)
        case .matches: false
        }
    }
}
