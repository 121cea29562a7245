// The key function `label:`. Labels change while definitions stay compiled, so they come with the samples.

internal import Bytes
internal import Labels

/// What the operand of `label:` identifies. It is the mode of the instruction.
enum LabelSubject: UInt8 {
    case address, agent, port, vlan, vni

    /// - Parameter operand: all of its instructions.
    init(operand: ArraySlice<Op>) {
        self = .address
        for op in operand {
            switch op.origin {
            case .sample(.inputIfIndex), .sample(.outputIfIndex), .sample(.dataSource): self = .port
            case .sample(.agent) where operand.count == 1: self = .agent
            case .link(.vlan): self = .vlan
            case .record(let field) where field.shape == .vlan: self = .vlan
            case .overlay(.vxlanVNI), .overlay(.geneveVNI): self = .vni
            default: break
            }
        }
    }
}

extension Op {
    /// nil unless it is the label of a VLAN or a VNI.
    fileprivate var labeledSegment: NetworkSegment.Kind? {
        guard code == .label else { return nil }
        return switch LabelSubject(rawValue: mode) {
        case .vlan: .vlan
        case .vni: .vni
        default: nil
        }
    }

    var isSwitchLabel: Bool { isPortLabel || code == .label && mode == LabelSubject.agent.rawValue }
    var isPortLabel: Bool { code == .label && mode == LabelSubject.port.rawValue }
}

extension Program {
    var labelNames: [String] { ops.filter { $0.code == .label }.map { names[Int($0.table)] } }
}

extension CompiledFlow {
    /// Whether a key, a value or the filter reads the table of labels.
    package var usesLabels: Bool { program.ops.contains { $0.code == .label || $0.code == .vlanHost } }

    /// The address, with the VLAN of the sending host if hosts in several VLANs use it.
    func vlanHost(_ value: Value, mac: Value, _ facts: SampleFacts, _ text: inout FixedBytes) -> Value {
        guard let address = value.address, let tables = facts.workloads else { return value }
        let sharing = tables.past?.sharedAddresses[address] ?? tables.labels.sharedAddresses[address]
        guard mac.kind == .mac, let host = sharing?.first(where: { $0.mac.bits == mac.low }) else { return value }
        return text.appendText(QualifiedAddress(address, in: host.vlan).description)
    }

    func label(_ op: Op, of value: Value, _ facts: SampleFacts, _ text: inout FixedBytes) -> Value {
        guard let tables = facts.workloads, !value.isNull else { return .null }
        let name = program.names[Int(op.table)]
        var found: String?
        if op.mode == LabelSubject.agent.rawValue {
            found = label(name, ofPort: 0, facts, tables)
        } else if let address = value.address {
            let past = tables.past?.label(name, ofAddress: address, current: tables.labels)
            found =
                if let past { tables.read(past, at: facts.arrival) } else {
                    tables.labels.label(name, ofAddress: address)
                }
        } else if op.isPortLabel, let ifIndex = value.integer(text).flatMap({ UInt32(exactly: $0) }) {
            found = label(name, ofPort: ifIndex, facts, tables)
        } else if let kind = op.labeledSegment, let id = value.integer(text), let segment = NetworkSegment(kind, id) {
            let past = tables.past?.label(name, of: segment, current: tables.labels)
            found = if let past { tables.read(past, at: facts.arrival) } else { tables.labels.segments[segment]?[name] }
        }
        guard let found else { return .null }
        return text.appendText(found)
    }

    /// - Parameter ifIndex: 0 for the agent itself.
    private func label(_ name: String, ofPort ifIndex: UInt32, _ facts: SampleFacts, _ tables: BatchWorkloads)
        -> String?
    {
        let names = environment.topology
        guard let past = tables.past?.labels[name] else {
            let port = names.currentIfIndex(agent: facts.agent, ifIndex: ifIndex)
            return tables.labels.label(name, of: names.currentAddress(of: facts.agent), port: port)
        }
        let recorded = names.recordedPort(agent: facts.agent, ifIndex: ifIndex)
        let port = LabelTable.AccessPort(agent: recorded.agent, ifIndex: recorded.ifIndex)
        return tables.read(past.value(ofPort: port), at: facts.arrival)
    }
}
