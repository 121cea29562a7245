// Assembles the sections of a part, and decides which columns are bit-packed instead of compressed.

internal import Bytes
internal import Vectors

struct PartWriter {
    private let writer: ColumnWriter
    private var sections = [[UInt8]](repeating: [], count: PartSection.count)
    /// The hot columns that are smaller when they are compressed.
    private var undecided: [(index: Int, encodings: ColumnEncodings)] = []

    /// A part may be this much larger than it could be, so that hot columns need no decompression.
    private static let speedAllowance = 0.25

    init(_ writer: ColumnWriter) { self.writer = writer }

    /// - Parameter body: writes the tables of a frame.
    mutating func add(_ section: PartSection, _ body: (ColumnWriter) -> Void) {
        body(writer)
        sections[section.index] = writer.finish()
    }

    mutating func add(_ section: PartSection, _ values: Vector, predictedBy headers: Vector? = nil) {
        guard let encodings = ColumnEncodings(values, keys: headers, writer) else { return }
        sections[section.index] = encodings.smallest
        if section.isHot, encodings.bytesForSpeed > 0 { undecided.append((section.index, encodings)) }
    }

    mutating func finish() -> [UInt8] {
        var allowance = Int(Self.speedAllowance * Double(sections.reduce(0) { $0 + $1.count }))
        for (index, encodings) in undecided.ordered(by: { $0.encodings.bytesForSpeed < $1.encodings.bytesForSpeed }) {
            allowance -= encodings.bytesForSpeed
            if allowance >= 0 { sections[index] = encodings.fastest }
        }
        var part: [UInt8] = []
        part.reserveCapacity(sections.reduce(BitPacking.paddingBytes) { $0 + $1.count + MemoryLayout<UInt32>.size })
        for section in sections {
            part.append(leb128: section.count)
            part += section
        }
        part += repeatElement(0, count: BitPacking.paddingBytes)
        return part
    }
}
