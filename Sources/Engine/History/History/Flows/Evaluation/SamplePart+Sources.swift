// Reads where and at which rate the samples of a part were taken.

internal import SFlow
internal import Vectors

extension SamplePart {
    /// Interfaces from this number on may be internal ones.
    static var ifIndexLimit: UInt32 { 0x3FFF_FFFF }

    /// - Parameter samples: flow samples; nil for all.
    func scales(of samples: Vector?) throws -> Vector {
        let read = kinds.map(\.sample).filter { $0.isRead(dropped: false) }.map(\.scale)
        if let only = read.first, read.varyingBits == 0 {
            return Vector(repeating: only, count: samples?.count ?? sampleCount)
        }
        return kinds.map(\.sample.scale).clampedLookUp(try column(.kind, of: samples))
    }

    /// Ingress and egress samples alternate at random, so the common case has no branches.
    func sources(of samples: Vector?) throws -> SampleSources {
        let kindOfRow = try column(.kind, of: samples)
        let inputs = try column(.input, of: samples)
        let outputs = try column(.output, of: samples)
        let all = kinds.map(\.sample)
        let masks = all.map { $0.flags.contains(.sourceIsInput) ? UInt32.max : 0 }.gathered(kindOfRow)
        let ports = inputs.choosing(or: outputs, by: masks)
        var sources = SampleSources(
            kinds: all.map { SampleSources.Kind(isIngress: $0.flags.contains(.sourceIsInput)) }, kindOfRow: kindOfRow,
            indices: ports, inputs: inputs, outputs: outputs)
        let isCommon = all.map(\.isAtOwnInterface)
        let hasCommonKinds = all.allSatisfy { $0.isAtOwnInterface || !$0.isRead(dropped: false) }
        let hasCommonPorts = ports.zeroCount == 0 && max(inputs.largest, outputs.largest) < Self.ifIndexLimit
        if hasCommonKinds, hasCommonPorts { return sources }
        let unusual = Vector(indicesBelow: ports.count) {
            !isCommon[code: kindOfRow[$0]] || ports[$0] == 0 || inputs[$0] | outputs[$0] >= Self.ifIndexLimit
        }
        guard !unusual.isEmpty else { return sources }
        let corrected = try mapSources(of: samples?.gathered(unusual) ?? unusual) { SampleSource($0.flowSample) }
        sources.scatter(SampleSources(corrected), to: unusual)
        return sources
    }
}

extension CompactSample {
    /// Whether its data source is its input or its output, and both have the format of an ifIndex.
    fileprivate var isAtOwnInterface: Bool {
        sourceClass == 0 && inputFormat | outputFormat == 0
            && !flags.isDisjoint(with: [.sourceIsInput, .sourceIsOutput])
    }
}
