// What a definition counts, given that every switch on a packet's path may sample it.

extension FlowDefinition {
    /// Whether its value is right only if each packet counts once. Otherwise all samples count.
    package var countsPackets: Bool {
        // A packet is dropped only once.
        guard !dropped, let program = try? Compiler.compile(self, seed: 0), let value = program.values.first else {
            return false
        }
        switch value.function {
        case .count, .min, .max, .last: return false
        case .rate, .avg, .percentile: break
        }
        let measured: Op = program.ops[Int(value.expression)]
        switch measured.origin {
        // Each sample has its own, as with the delay of a hop or the duration of a transaction.
        case .record, .sample(.duration): return false
        default: return !([measured] + Self.ops(of: self)).contains(where: \.readsOperation)
        }
    }

    package var hasRateValue: Bool { (try? Compiler.compile(self, seed: 0))?.values.first?.function == .rate }

    /// Whether a row stands for a switch, a port or a link. A label or a group stands for several.
    package var groupsByLocation: Bool {
        keys.flatMap(Self.terms).contains { key in
            let ops: [Op] = Self.ops(of: FlowDefinition(keys: [key], value: "frames"))
            return ops.contains(where: \.readsLocation) && ops.allSatisfy(\.preservesLocation)
        }
    }

    /// Whether it tells apart the samples that one switch takes of the same packet.
    package var readsSamplingPoint: Bool { Self.ops(of: self).contains(where: \.readsSamplingPoint) }

    package var filtersByDirection: Bool {
        filterOps.contains { if case .sample(.direction) = $0.origin { true } else { false } }
    }

    /// Whether it looks for something that a packet may get only after its first port, although it has the field there.
    package var mayMatchAfterRewriting: Bool {
        Self.ops(of: self).contains(where: \.readsCongestionMark) || filterOps.contains(where: \.isRewrittenOnPath)
    }

    private var filterOps: [Op] { Self.ops(of: FlowDefinition(where: sampleFilter)) }

    /// Those of the keys and the filter. End keys are left out: they have the same value at every hop.
    private static func ops(of definition: FlowDefinition) -> [Op] {
        guard let program = try? Compiler.compile(definition, seed: 0) else { return [] }
        var pending: [Int32] = program.keys + program.tests.map(\.expression)
        var found: Set<Int32> = []
        while let index = pending.popLast() {
            guard program.endKeys[index] == nil, found.insert(index).inserted else { continue }
            let op: Op = program.ops[Int(index)]
            pending += program.operands[Int(op.firstOperand)..<Int(op.firstOperand + op.operandCount)]
        }
        return found.map { program.ops[Int($0)] }
    }
}

extension Op {
    /// The field of a transaction or of a custom flow, which only one agent reports.
    fileprivate var readsOperation: Bool {
        guard code == .key else { return false }
        return switch origin {
        case .socket, .unknown: true
        default: false
        }
    }

    fileprivate var readsLocation: Bool {
        switch origin {
        case .sample(.agent), .sample(.inputIfIndex), .sample(.outputIfIndex): true
        default: readsSamplingPoint
        }
    }

    fileprivate var readsSamplingPoint: Bool {
        switch origin {
        case .sample(.dataSource), .sample(.direction): true
        default: false
        }
    }

    fileprivate var preservesLocation: Bool {
        [.key, .interfaceName, .node, .link, .null, .or, .concatenation, .dns, .host].contains(code)
    }

    fileprivate var readsCongestionMark: Bool {
        switch origin {
        case .ipv4(.ecn), .ipv6(.ecn), .fabric(.isTrimmed), .link(.dropEligible): true
        default: false
        }
    }

    fileprivate var isRewrittenOnPath: Bool {
        switch origin {
        case .ipv4(.ttl), .ipv6(.hopLimit), .link(.macSource), .link(.macDestination), .link(.priority), .link(.stack),
            .sample(.direction):
            true
        default: false
        }
    }
}
