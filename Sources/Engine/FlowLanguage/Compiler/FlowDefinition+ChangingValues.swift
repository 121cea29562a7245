// The values that can change along a packet's path: VLANs, the identifiers and ends of tunnels, and the labels of
// switches, ports and segments.

internal import Packets

/// A key that can have another value at each port of a path.
package struct ChangingKey: Equatable, Sendable {
    /// Among the components of a flow's key.
    package let position: Int
    package let key: SampleKey<String>
    /// The operand of `null:`, or else the key itself.
    package let keyWithoutDefault: SampleKey<String>
    /// What `null:` gives for a sample without a value, as a component of a packed key; nil for other keys.
    package let packedDefault: [UInt8]?
}

extension FlowDefinition {
    /// Each key by itself, also if several are written as one list.
    package var keyTerms: [String] { keys.flatMap(Self.terms) }

    package var changingKeys: [ChangingKey] { changingKeys(includingOuterAddresses: false) }

    /// - Parameter includingOuterAddresses: whether keys such as `ipsource` are among them, which a tunnel replaces.
    package func changingKeys(includingOuterAddresses: Bool) -> [ChangingKey] {
        keyTerms.enumerated().compactMap { position, text in
            guard !customFields.contains(text), let term = Term(key: text) else { return nil }
            return ChangingKey(term, at: position, includingOuterAddresses: includingOuterAddresses)
        }
    }

    /// Whether a packet can match the filter because of a value that it gets on the way. It is false for a filter that
    /// accepts a default, since nearly every packet lacks the value at some port.
    package var hasChangingFilter: Bool {
        guard filter != nil, !isFilterDecidedAtEntry else { return false }
        let conditions = FlowDefinition(where: sampleFilter)
        guard let program = try? Compiler.compile(conditions, seed: 0) else { return false }
        return program.readsChangingValues && !program.tests.contains(where: program.acceptsDefault)
    }

    /// A changing key whose default the filter accepts, as one does that excludes a value.
    package var keyWithAcceptedDefault: ChangingKey? {
        guard !isFilterDecidedAtEntry, !hasChangingFilter else { return nil }
        let comparisons: [Comparison] = sampleFilter?.comparisons ?? []
        let subjects: [Term] = comparisons.map(\.subject).filter { $0.defaultText != nil }
        return subjects.lazy.compactMap { ChangingKey($0, at: 0) }.first
    }

    /// If the filter requires that a changing value is its default: the definition without that condition, but with the
    /// value among its keys.
    package var groupedByRequiredDefault: (definition: FlowDefinition, key: ChangingKey)? {
        guard !isFilterDecidedAtEntry else { return nil }
        guard let filter = sampleFilter, let condition = filter.condition else { return nil }
        let terms: [String] = keys.flatMap(Self.terms)
        for comparison in condition.requirements where comparison.requiresDefault {
            let position: Int? = terms.firstIndex { Term(key: $0)?.signature == comparison.subject.signature }
            guard let changing = ChangingKey(comparison.subject, at: position ?? terms.count) else { continue }
            var grouped: FlowDefinition = self
            grouped.filter = filter.ignoring(comparison).text
            if position == nil { grouped.keys.append(changing.key.text) }
            // The keys may be too many now.
            guard (try? Compiler.compile(grouped, seed: 0)) != nil else { return nil }
            return (grouped, changing)
        }
        return nil
    }
}

extension Condition {
    /// The comparisons that all must be true.
    fileprivate var requirements: [Comparison] {
        switch self {
        case .compare(let comparison): [comparison]
        case .all(let conditions): conditions.flatMap(\.requirements)
        case .any, .not: []
        }
    }
}

extension Comparison {
    fileprivate var requiresDefault: Bool {
        let isEquality: Bool = !isPattern && !isNegated
        guard isEquality, let text = subject.defaultText else { return false }
        let accepted = Set(items.map(\.text))
        return accepted.contains(text) && accepted.isSubset(of: [text, "null"])
    }
}

extension ChangingKey {
    /// nil if the key has the same value at all ports.
    fileprivate init?(_ term: Term, at position: Int, includingOuterAddresses: Bool = false) {
        let key = SampleKey<String>(term)
        let program: Program? = try? Compiler.compile(FlowDefinition(by: Grouping(key)), seed: 0)
        guard let program else { return nil }
        guard program.readsChangingValues || includingOuterAddresses && program.readsOuterAddress else { return nil }
        self.init(
            position: position, key: key, keyWithoutDefault: SampleKey(term.withoutDefault),
            packedDefault: term.defaultText.map(Self.packed))
    }

    private static func packed(_ label: String) -> [UInt8] {
        var packed = FixedBytes(capacity: FlowLimits.packedKeyBytes + 64)
        var text = FixedBytes(capacity: FlowLimits.valueTextBytes)
        let value: Value = text.appendLabel(Array(label.utf8))
        packed.pack(value, text: text)
        var bytes: [UInt8] = []
        for index in 0..<packed.count { bytes.append(packed[index]) }
        return bytes
    }
}

extension Term {
    /// nil unless it is the function `null:`.
    fileprivate var defaultText: String? {
        guard name == "null", parts.count > 1 else { return nil }
        return parts.count > 2 ? parts[2].text : "null"
    }

    /// The operand of `null:`, or else the term itself.
    fileprivate var withoutDefault: Term {
        guard defaultText != nil, let operand = arguments.first else { return self }
        return operand.nested ?? Term(position: operand.position, parts: [operand])
    }
}

extension Program {
    fileprivate var readsChangingValues: Bool {
        // The ends of hosts and guests are the same at every hop, although they are found by looking at tunnels.
        if endKeys.values.contains(where: { $0.level == .tunnel }) { return true }
        if endKeys.isEmpty, ops.contains(where: \.readsTunnelHeader) { return true }
        return ops.contains { $0.isSwitchLabel || $0.readsSegmentIdentifier }
    }

    fileprivate var readsOuterAddress: Bool { endKeys.isEmpty && ops.contains(where: \.readsOuterAddress) }

    fileprivate func acceptsDefault(_ test: Test) -> Bool {
        guard var next = successorForDefault(of: test) else { return false }
        while next >= 0, let following = successorForDefault(of: tests[Int(next)]) { next = following }
        return next != Test.reject
    }

    /// nil unless the test compares a key that has a default.
    private func successorForDefault(of test: Test) -> Int32? {
        let op: Op = ops[Int(test.expression)]
        guard op.code == .null else { return nil }
        let text = String(decoding: literals[Int(op.table)], as: UTF8.self)
        let isListed: Bool =
            switch test.code {
            case .isNumber: UInt64(text) == test.constant
            case .isOneOf: indexes[Int(test.table)].contains(text)
            case .isNull, .matches: false
            }
        return isListed ? test.onTrue : test.onFalse
    }
}

extension Op {
    fileprivate var readsTunnelHeader: Bool { code == .key && Int(occurrence) == TunnelOccurrence.tunnel }

    fileprivate var readsOuterAddress: Bool {
        switch origin {
        case .ipv4(.source), .ipv4(.destination), .ipv6(.source), .ipv6(.destination): code == .key && occurrence == 0
        default: false
        }
    }

    fileprivate var readsSegmentIdentifier: Bool {
        switch origin {
        case .link(.vlan), .link(.mplsLabel), .link(.mplsLabels), .overlay(.vxlanVNI), .overlay(.geneveVNI),
            .overlay(.nvgreSubnet), .overlay(.greKey):
            true
        case .record(let field): field.shape == .vlan
        default: false
        }
    }
}
