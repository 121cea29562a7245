// Upper bounds of flows, in six bytes each. Most flows that a worker lists only show that nothing else is among the
// largest, which needs neither their keys nor their rates.

package import Wire

/// A value rounded up by at most 1/32, and to zero if it is negative. Its code sorts like the value.
struct RoundedUpValue: Comparable, BitwiseCopyable, Sendable {
    /// The exponent of a `Double`, and the first five bits of its fraction.
    let code: UInt16

    /// A positive value is at least this part of its rounded form.
    static let precision: Double = 32 / 33
    private static let droppedBits: UInt64 = 47

    init(code: UInt16) { self.code = code }

    init(_ value: Double) {
        let almostOneStep: UInt64 = 1 << Self.droppedBits - 1
        code = value > 0 ? UInt16((value.bitPattern + almostOneStep) >> Self.droppedBits) : 0
    }

    var value: Double { Double(bitPattern: UInt64(code) << Self.droppedBits) }

    static func < (left: Self, right: Self) -> Bool { left.code < right.code }
}

struct FlowBound: BitwiseCopyable, Sendable {
    /// By `FlowKeyHasher`, with the seed of the request. Different keys can have the same hash.
    let hash: UInt32
    /// The flow's local value.
    let rounded: RoundedUpValue
}

/// A page of a host's flows, largest first.
package struct FlowBounds: Sendable {
    let listed: [FlowBound]
    /// The bound of the first flow after the page; nil if there is none.
    let next: RoundedUpValue?

    private static let bytesPerFlow: Int = 6

    package var count: Int { listed.count }
}

extension FlowBounds {
    /// The flows at some ranks of a ranking, down to a value.
    init(
        ranks: Range<Int>, atLeast minimum: Double, flowCount: Int, rounded: (_ rank: Int) -> RoundedUpValue,
        hash: (_ rank: Int) -> UInt32
    ) {
        let page: Range<Int> = ranks.clamped(to: 0..<flowCount).prefix { rounded($0).value >= minimum }
        listed = page.map { FlowBound(hash: hash($0), rounded: rounded($0)) }
        next = page.upperBound < flowCount ? rounded(page.upperBound) : nil
    }
}

extension FlowBounds: WireCodable {
    package func encode(into writer: inout WireWriter) {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(listed.count * Self.bytesPerFlow)
        for flow in listed {
            let word: UInt64 = UInt64(flow.rounded.code) << 32 | UInt64(flow.hash)
            for index in 0..<Self.bytesPerFlow { bytes.append(UInt8(truncatingIfNeeded: word >> (8 * index))) }
        }
        writer.write(bytes: bytes)
        writer.write(next.map { Int($0.code) })
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let bytes: [UInt8] = try reader.byteArray()
        guard bytes.count.isMultiple(of: Self.bytesPerFlow) else { throw reader.fault(.badValue) }
        listed = stride(from: 0, to: bytes.count, by: Self.bytesPerFlow).map { start in
            var word: UInt64 = 0
            for index in 0..<Self.bytesPerFlow { word |= UInt64(bytes[start + index]) << (8 * index) }
            return FlowBound(hash: UInt32(truncatingIfNeeded: word), rounded: RoundedUpValue(code: UInt16(word >> 32)))
        }
        let largest = RoundedUpValue(TopFlowLimits.rateMax)
        let nextCode: Int? = try reader.value()
        guard listed.allSatisfy({ $0.rounded <= largest }), (0...Int(largest.code)).contains(nextCode ?? 0) else {
            throw reader.fault(.badValue)
        }
        next = nextCode.map { RoundedUpValue(code: UInt16($0)) }
    }
}
