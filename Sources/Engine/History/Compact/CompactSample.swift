// A sample as a row of a compact frame. The order and the sizes of its fields are part of the format on disk.

internal import SFlow

struct CompactSample: BitwiseCopyable {
    struct Flags: OptionSet, BitwiseCopyable {
        let rawValue: UInt16

        /// The kinds other than flow samples. A description is what remains of a counter sample: names and LAG
        /// membership.
        static var notification: Flags { Flags(rawValue: 1) }
        static var named: Flags { Flags(rawValue: 2) }
        static var description: Flags { Flags(rawValue: 4) }
        static var isACLTriggered: Flags { Flags(rawValue: 8) }
        static var isInferredEgress: Flags { Flags(rawValue: 16) }
        static var hasHeader: Flags { Flags(rawValue: 32) }
        /// The frame length that counts is not the reported one; see `Packets.frameBytes`.
        static var hasWrongLength: Flags { Flags(rawValue: 64) }
        static var hasRecords: Flags { Flags(rawValue: 256) }
        /// These three replace the value of a field in a stored row.
        static var hasNewRecords: Flags { Flags(rawValue: 512) }
        static var sourceIsInput: Flags { Flags(rawValue: 1024) }
        static var sourceIsOutput: Flags { Flags(rawValue: 2048) }
    }

    /// The fields that are stored as their XOR with those of the previous sample with the same header.
    struct Predicted: BitwiseCopyable {
        var input: UInt32 = 0, output: UInt32 = 0, frameLength: UInt32 = 0, stripped: UInt32 = 0,
            packetSequence: UInt32 = 0
        /// The number of its other records in their dictionary.
        var records: UInt32 = 0

        @inline(__always)
        mutating func xor(_ other: Predicted) {
            input ^= other.input
            output ^= other.output
            frameLength ^= other.frameLength
            stripped ^= other.stripped
            packetSequence ^= other.packetSequence
            records ^= other.records
        }
    }

    var flags: Flags = []
    /// As in an expanded sample.
    var inputFormat: UInt8 = 0, outputFormat: UInt8 = 0
    var sourceClass: UInt32 = 0, sourceIndex: UInt32 = 0, samplingRate: UInt32 = 0, drops: UInt32 = 0
    /// The reason of a notification. Of a flow sample, the sample pool if there are drops: DDoS detection corrects for
    /// them with it.
    var poolOrReason: UInt32 = 0
    var predicted = Predicted()

    /// The bytes of the row that hold some fields. The first has the flags up to `hasWrongLength`.
    static let kindBytes = 0..<1, samplingRateBytes = 12..<16, frameLengthBytes = 32..<36, recordsBytes = 44..<48

    var dataSource: DataSource { DataSource(classNumber: sourceClass, index: sourceIndex) }

    /// Whether the header and the frame length alone describe the packet.
    var isCommon: Bool {
        flags.rawValue & (Flags.hasHeader.rawValue | Flags.hasWrongLength.rawValue) == Flags.hasHeader.rawValue
    }

    /// The number of packets that it represents.
    var scale: UInt32 { flags.contains(.isACLTriggered) ? 1 : max(1, samplingRate) }

    var flowSample: FlowSample {
        @inline(__always) get {
            var sample = FlowSample(
                sequenceNumber: 0, dataSource: dataSource, samplingRate: samplingRate, samplePool: poolOrReason,
                drops: drops,
                input: Interface(format: UInt32(inputFormat), expanded: predicted.input),
                output: Interface(format: UInt32(outputFormat), expanded: predicted.output),
                isACLTriggered: flags.contains(.isACLTriggered)
            )
            sample.isInferredEgress = flags.contains(.isInferredEgress)
            return sample
        }
    }

    /// Whether all that `FlowInputs.readsSource` stands for is equal, apart from the agent.
    @inline(__always)
    func hasSource(of other: CompactSample) -> Bool {
        predicted.input == other.predicted.input && predicted.output == other.predicted.output
            && dataSource == other.dataSource
            && (inputFormat, outputFormat, scale) == (other.inputFormat, other.outputFormat, other.scale)
            && flags.contains(.isInferredEgress) == other.flags.contains(.isInferredEgress)
            && (!flags.contains(.notification) || poolOrReason == other.poolOrReason)
    }
}

extension CompactSample {
    init(_ kind: Flags, of source: DataSource) {
        self.init(flags: kind, sourceClass: source.classNumber, sourceIndex: source.index)
    }

    @inline(__always)
    init(_ sample: FlowSample) {
        self.init(sample.isACLTriggered ? .isACLTriggered : [], of: sample.dataSource)
        if sample.isInferredEgress { flags.insert(.isInferredEgress) }
        (inputFormat, predicted.input) = CompactSample.expanded(sample.input)
        (outputFormat, predicted.output) = CompactSample.expanded(sample.output)
        (samplingRate, drops) = (sample.samplingRate, sample.drops)
        if drops > 0 { poolOrReason = sample.samplePool }
    }

    @inline(always)
    init(_ sample: FastPathSample) {
        self.init([], of: sample.dataSource)
        (predicted.input, predicted.output) = (sample.input, sample.output)
        (samplingRate, drops) = (sample.samplingRate, sample.drops)
        if drops > 0 { poolOrReason = sample.samplePool }
    }

    init(_ sample: DiscardedPacket) {
        self.init(.notification, of: sample.dataSource)
        (predicted.input, predicted.output) = (sample.inputIndex, sample.outputIndex)
        (drops, poolOrReason) = (sample.drops, sample.reason)
    }

    @inline(__always)
    private static func expanded(_ interface: Interface) -> (format: UInt8, value: UInt32) {
        switch interface.kind {
        case .single: (0, interface.value)
        case .internal: (0, .max)
        case .discarded: (1, interface.value)
        case .multiple: (2, interface.value)
        case .unknown: (interface.value == 0 ? 0 : 3, interface.value)
        }
    }
}
