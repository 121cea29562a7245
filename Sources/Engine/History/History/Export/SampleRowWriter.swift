// Writes a row of text for each sample that a scan counts.

internal import Bytes
internal import FlowLanguage
internal import Timestamps
internal import Vectors

final class SampleRowWriter {
    private let format: TableFormat
    private let keysAreText: [Bool]
    private var output = Buffer(), packed = Buffer()
    /// The texts that repeat. All ranges refer to it.
    private var texts = Buffer()
    private var prefixes: [Range<Int>] = []
    private var rowEnd = 0..<0, quote = 0..<0
    private var seconds: [Int64: Range<Int>] = [:]
    private var components: [Component: Range<Int>] = [:]
    private var agents: [IPAddress: Range<Int>] = [:]
    private var generationOfCodes = 0
    /// The four digits of each number below 10,000.
    private var digits = Buffer()

    private struct Component: Hashable {
        let code: UInt32, isText: Bool
    }

    /// Copying this much takes no call.
    private typealias ShortText = SIMD32<UInt8>

    /// A scan ends when its text exceeds this.
    static let bytesMax = 12 << 20

    /// - Parameter columns: the time, the agent, the keys, the bytes and the frames.
    init(_ format: TableFormat, columns: [String], keysAreText: [Bool]) {
        self.format = format
        self.keysAreText = keysAreText
        output.reserve(2 * Self.bytesMax)
        for number in 0..<UInt32(10_000) {
            let each = SIMD4(repeating: number) / SIMD4(1_000, 100, 10, 1) % 10
            digits.append(SIMD4<UInt8>(truncatingIfNeeded: each) &+ UInt8(ascii: "0"))
        }
        prefixes = format.prefixes(of: columns).map(store)
        rowEnd = store(format.rowEnd)
        quote = store(format == .json ? Array("\"".utf8) : [])
    }

    var isFull: Bool { output.count > Self.bytesMax }
    var bytes: [UInt8] { output.array }

    /// - Parameter shares: the hits that count, each with the share of a packet that it stands for.
    func add(_ shares: CellTerms, of batch: HitBatch, _ codes: ValueCodes) {
        if exchange(&generationOfCodes, with: codes.generation) != codes.generation { components = [:] }
        let keyCount = batch.keys.columns.count
        let keys = batch.keys.subset(shares.hits).byHit.reduce(into: Vector(), +=)
        let datagrams = batch.datagramOfHit.selected(shares.hits)
        let arrivals = batch.datagrams.arrivals.gathered(datagrams)
        let weights = batch.datagrams.weights.gathered(datagrams)
        let scales = batch.scales.selected(shares.hits)
        let (lengths, parts) = (batch.values.selected(shares.hits).doubles, shares.values.doubles)
        batch.forEachAgent(of: shares.hits) { index, rows in
            guard !isFull else { return }
            let agent = text(ofAgent: batch.datagrams.agents[index].address)
            for row in rows where !isFull {
                let frames = parts[row] * Double(scales[row]) * Double(weights[row])
                write(prefixes[0])
                write(time: arrivals[row])
                write(prefixes[1])
                write(agent)
                for key in 0..<keyCount {
                    write(prefixes[2 + key])
                    write(code: keys[key * arrivals.count + row], isText: keysAreText[key], codes)
                }
                write(prefixes[2 + keyCount])
                write(number: frames * lengths[row])
                write(prefixes[3 + keyCount])
                write(number: frames)
                write(rowEnd)
            }
        }
    }

    private func store(_ text: [UInt8]) -> Range<Int> {
        let start = texts.count
        // Any bytes are valid values.
        texts.append(bytes: unsafe text.span.bytes)
        texts.append(zeros: max(0, ShortText.scalarCount - text.count))
        return start..<start + text.count
    }

    private func text(ofAgent address: IPAddress) -> Range<Int> {
        let text = agents[address] ?? store(format.cell(address.description))
        agents[address] = text
        return text
    }

    @inline(__always)
    private func write(_ text: Range<Int>) {
        guard text.count <= ShortText.scalarCount else { return output.append(text, of: texts) }
        if !text.isEmpty { write(first: text.count, of: texts[text.lowerBound, as: ShortText.self]) }
    }

    @inline(__always)
    private func write(first count: Int, of bytes: some BitwiseCopyable) {
        let end = output.count &+ count
        output.append(bytes)
        output.removeAll(from: end)
    }

    private func write(time: Int64) {
        let (index, fraction) = max(0, time).quotientAndRemainder(dividingBy: second)
        write(quote)
        write(seconds[index] ?? storeText(ofSecond: index))
        write(Int(fraction / 1_000_000), digitCount: 3)
        output.append(UInt8(ascii: "Z"))
        write(quote)
    }

    /// The text ends with the decimal point.
    private func storeText(ofSecond index: Int64) -> Range<Int> {
        let text = store(Array(Timestamp.text(index * second).utf8.dropLast("000Z".count)))
        seconds[index] = text
        return text
    }

    @inline(__always)
    private func write(code: UInt32, isText: Bool, _ codes: ValueCodes) {
        if !isText, let number = UInt16(exactly: code &- ValueCodes.firstNumber) {
            return write(integer: UInt64(number))
        }
        let component = Component(code: code, isText: isText)
        packed.removeAll()
        codes.append(code, to: &packed)
        // There can be too many of these for a cache.
        let isIPv4 = packed.count == 5 && packed.withBytes(PackedKey.isAddress)
        guard isIPv4 else { return write(components[component] ?? storePacked(as: component)) }
        write(quote)
        for offset in 1...4 {
            write(integer: UInt64(packed[offset, as: UInt8.self]))
            if offset < 4 { output.append(UInt8(ascii: ".")) }
        }
        write(quote)
    }

    private func storePacked(as component: Component) -> Range<Int> {
        let value = packed.withBytes(PackedKey.components).first
        let text = store(value.map { format.cell(key: $0, isText: component.isText) } ?? format.emptyCell)
        components[component] = text
        return text
    }

    private func write(number: Double) {
        if let integer = UInt64(exactly: number) { write(integer: integer) } else { write(store(format.cell(number))) }
    }

    @inline(__always)
    private func write(integer: UInt64) {
        guard integer < 10_000 else { return write(large: integer) }
        let number = Int(truncatingIfNeeded: integer)
        let zeros = (digits[row: number, as: UInt32.self] ^ digits[row: 0, as: UInt32.self]).trailingZeroBitCount / 8
        write(number, digitCount: max(1, 4 &- zeros))
    }

    @inline(never)
    private func write(large integer: UInt64) {
        write(integer: integer / 10_000)
        write(Int(integer % 10_000), digitCount: 4)
    }

    @inline(__always)
    private func write(_ number: Int, digitCount: Int) {
        write(first: digitCount, of: digits[row: number, as: UInt32.self] &>> UInt32(32 &- 8 &* digitCount))
    }
}
