// The five-minute rate of a sum of ports.

internal import History
internal import Wire

/// One slot of all ports. Merging gives the same result in any order.
struct SlotSum: Sendable {
    private(set) var inputBytes = FixedSum(), outputBytes = FixedSum(), seconds = FixedSum()
    /// The parts that were added, and those of them that cover most of the slot. A port whose shard has moved has
    /// several parts.
    private(set) var partCount = 0, majorCount = 0
    /// The summed rates of the parts in `majorCount`, so that each port counts once, with its own rate.
    private var inputRate = FixedSum(), outputRate = FixedSum()
    /// Unit: Mbit/s.
    private(set) var speed = FixedSum()
    /// Whether a port with traffic has no known speed. That of an idle port is never recorded.
    private(set) var lacksSpeed = false
    private var isCoarse = false

    init() {}

    var octets: OctetCounts { OctetCounts(inputBytes.value, outputBytes.value) }
    var portSeconds: Double { seconds.value }

    /// The number of ports, at least.
    /// - Parameter recorded: the seconds of the slot that were read.
    func portCount(recorded: Double) -> Int {
        guard recorded > PortHour.slotSeconds / 2 else { return majorCount }
        return max(majorCount, Int(min(max(0, portSeconds / recorded), Double(partCount)).rounded()))
    }

    mutating func add(_ slot: SlotRates, speed megabits: Float = 0) {
        inputBytes.add(Double(slot.input) * slot.seconds)
        outputBytes.add(Double(slot.output) * slot.seconds)
        seconds.add(slot.seconds)
        partCount += 1
        guard slot.isMostOfSlot else { return }
        majorCount += 1
        inputRate.add(Double(slot.input))
        outputRate.add(Double(slot.output))
        if slot.isCoarse { isCoarse = true }
        if megabits.isNormal, megabits > 0 {
            speed.add(Double(megabits))
        } else if slot.input + slot.output > 0 {
            lacksSpeed = true
        }
    }

    mutating func merge(_ other: SlotSum) {
        inputBytes.add(other.inputBytes)
        outputBytes.add(other.outputBytes)
        seconds.add(other.seconds)
        partCount += other.partCount
        majorCount += other.majorCount
        inputRate.add(other.inputRate)
        outputRate.add(other.outputRate)
        speed.add(other.speed)
        lacksSpeed = lacksSpeed || other.lacksSpeed
        isCoarse = isCoarse || other.isCoarse
    }

    /// - Parameters:
    ///   - recorded: the seconds of the slot that were read.
    ///   - share: of those.
    func rates(start: Int64, recorded: Double, share: Double, portCount: Int) -> SlotRates {
        if majorCount > 0 {
            // The rates lack the ports whose slot is divided into short parts, and the bytes lack missed polls.
            return SlotRates(
                start: start, input: Float(max(inputRate.value, inputBytes.value / recorded)),
                output: Float(max(outputRate.value, outputBytes.value / recorded)), seconds: recorded * share,
                isCoarse: isCoarse)
        }
        // A restart or a move may have divided each port's slot into several short parts.
        let known = min(recorded, portSeconds / Double(max(1, min(portCount, partCount))))
        return SlotRates(
            start: start, input: Float(inputBytes.value / known), output: Float(outputBytes.value / known),
            seconds: known * share, isCoarse: isCoarse)
    }
}

extension SlotSum: WireCodable {
    func encode(into writer: inout WireWriter) {
        for sum in [inputBytes, outputBytes, seconds, inputRate, outputRate, speed] { writer.write(sum) }
        for count in [partCount, majorCount] { writer.write(unsigned: UInt64(count)) }
        writer.write(lacksSpeed)
        writer.write(isCoarse)
    }

    init(from reader: inout WireReader) throws(WireError) {
        inputBytes = try reader.value()
        outputBytes = try reader.value()
        seconds = try reader.value()
        inputRate = try reader.value()
        outputRate = try reader.value()
        speed = try reader.value()
        partCount = try reader.quantity()
        majorCount = try reader.quantity()
        lacksSpeed = try reader.value()
        isCoarse = try reader.value()
    }
}
