// Reads where and at which rate the samples of a part were taken.

internal import SFlow
internal import Vectors

extension SamplePart {
    /// Interfaces from this number on may be internal ones.
    private static var ifIndexLimit: UInt32 { 0x3FFF_FFFF }

    /// - Parameter samples: flow samples; nil for all.
    func scales(of samples: Vector?) throws -> Vector {
        let read = kinds.map(\.sample).filter { $0.isRead(dropped: false) }.map(\.scale)
        if let only = read.first, read.varyingBits == 0 {
            return Vector(repeating: only, count: samples?.count ?? sampleCount)
        }
        return kinds.map(\.sample.scale).clampedLookUp(try column(.kind, of: samples))
    }

    /// Ingress and egress samples alternate at random, so the common case has no branches.
    func sources(of samples: Vector?) throws -> [SampleSource] {
        let kindOfRow = try column(.kind, of: samples)
        let inputs = try column(.input, of: samples)
        let outputs = try column(.output, of: samples)
        let inputMasks: Vector = kinds.map { $0.sample.flags.contains(.sourceIsInput) ? .max : 0 }
        let isCommon = kinds.map(\.sample.isAtOwnInterface)
        var unusual = Vector()
        var sources = [SampleSource](count: kindOfRow.count) { row in
            let (input, output, mask) = (inputs[row], outputs[row], inputMasks[code: kindOfRow[row]])
            let port = input & mask | output & ~mask
            if !isCommon[code: kindOfRow[row]] || port == 0 || input | output >= Self.ifIndexLimit {
                unusual.append(UInt32(truncatingIfNeeded: row))
            }
            return SampleSource(
                dataSource: DataSource(classNumber: 0, index: port), input: input, output: output, isIngress: mask != 0)
        }
        guard !unusual.isEmpty else { return sources }
        let corrected = try mapSources(of: samples?.gathered(unusual) ?? unusual) { SampleSource($0.flowSample) }
        for (row, source) in zip(unusual, corrected) { sources[Int(row)] = source }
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
