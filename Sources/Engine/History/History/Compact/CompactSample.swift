// A sample without its header and records. Its flags are stored in parts, and the entire row in the frames of 0.4.

package import SFlow

package struct CompactSample: BitwiseCopyable {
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
        /// The header has no ``HeaderShape``, so its fields are not in columns.
        static var hasUnusualHeader: Flags { Flags(rawValue: 128) }
        static var hasRecords: Flags { Flags(rawValue: 256) }
        /// These three replace the value of a field in a stored row.
        static var hasNewRecords: Flags { Flags(rawValue: 512) }
        static var sourceIsInput: Flags { Flags(rawValue: 1024) }
        static var sourceIsOutput: Flags { Flags(rawValue: 2048) }
    }

    var flags: Flags = []
    /// As in an expanded sample.
    var inputFormat: UInt8 = 0, outputFormat: UInt8 = 0
    var sourceClass: UInt32 = 0, sourceIndex: UInt32 = 0, samplingRate: UInt32 = 0, drops: UInt32 = 0
    /// The reason of a notification. Of a flow sample, the sample pool if there are drops: DDoS detection corrects for
    /// them with it.
    var poolOrReason: UInt32 = 0
    package var input: UInt32 = 0, output: UInt32 = 0, frameLength: UInt32 = 0, stripped: UInt32 = 0
    var packetSequence: UInt32 = 0
    /// The number of its other records in their dictionary.
    var records: UInt32 = 0

    var dataSource: DataSource { DataSource(classNumber: sourceClass, index: sourceIndex) }

    /// Whether the header and the frame length alone describe the packet.
    var isCommon: Bool {
        flags.rawValue & (Flags.hasHeader.rawValue | Flags.hasWrongLength.rawValue) == Flags.hasHeader.rawValue
    }

    /// Whether any key may depend on its records.
    var needsRecords: Bool { !isCommon && !flags.contains(.description) }

    /// - Parameter dropped: whether the definition is for drop notifications.
    package func isRead(dropped: Bool) -> Bool {
        flags.contains(.notification) == dropped && !flags.contains(.description)
    }

    /// The number of packets that it represents.
    var scale: UInt32 { flags.contains(.isACLTriggered) ? 1 : max(1, samplingRate) }

    package var flowSample: FlowSample {
        @inline(__always) get {
            var sample = FlowSample(
                sequenceNumber: 0, dataSource: dataSource, samplingRate: samplingRate, samplePool: poolOrReason,
                drops: drops,
                input: Interface(format: UInt32(inputFormat), expanded: input),
                output: Interface(format: UInt32(outputFormat), expanded: output),
                isACLTriggered: flags.contains(.isACLTriggered)
            )
            sample.isInferredEgress = flags.contains(.isInferredEgress)
            return sample
        }
    }

    /// Replaces the index of the data source by a flag if it is one of the interfaces.
    @inline(__always)
    mutating func elideSourceIndex() {
        guard sourceIndex == input || sourceIndex == output else { return }
        flags.formUnion(sourceIndex == input ? .sourceIsInput : .sourceIsOutput)
        sourceIndex = 0
    }

    @inline(__always)
    mutating func restoreSourceIndex() {
        if flags.contains(.sourceIsInput) { sourceIndex = input }
        if flags.contains(.sourceIsOutput) { sourceIndex = output }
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
        (inputFormat, input) = CompactSample.expanded(sample.input)
        (outputFormat, output) = CompactSample.expanded(sample.output)
        (samplingRate, drops) = (sample.samplingRate, sample.drops)
        if drops > 0 { poolOrReason = sample.samplePool }
    }

    @inline(always)
    init(_ sample: FastPathSample) {
        self.init([], of: sample.dataSource)
        (input, output) = (sample.input, sample.output)
        (samplingRate, drops) = (sample.samplingRate, sample.drops)
        if drops > 0 { poolOrReason = sample.samplePool }
    }

    init(_ sample: DiscardedPacket) {
        self.init(.notification, of: sample.dataSource)
        (input, output) = (sample.inputIndex, sample.outputIndex)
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
