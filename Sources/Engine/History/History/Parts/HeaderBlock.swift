// Restores stable headers from their columns. A block is small enough to stay in the processor's cache while one
// column after the other passes over it.

internal import Vectors

struct HeaderBlock: ~Copyable {
    private(set) var bytes = Buffer()
    /// By header: its position in `bytes`, and the number of its shape.
    private(set) var strings: [PendingString] = []
    var shapes = Vector()

    static let countMax = 1_024

    var count: Int { strings.count }

    @inline(__always)
    mutating func append(_ range: Range<Int>, of source: borrowing Buffer) {
        let start = bytes.count
        bytes.append(range, of: source)
        strings.append(PendingString(from: start, of: &bytes))
    }

    mutating func removeAll() {
        bytes.removeAll()
        strings.removeAll(keepingCapacity: true)
        shapes.removeAll(keepingCapacity: true)
    }

    /// Adds a field to each template.
    mutating func insert(_ bitsByShape: [HeaderBits], _ values: @autoclosure () throws -> Vector) throws {
        guard bitsByShape.contains(where: { $0.mask != 0 }) else { return }
        let (strings, shapes, values) = (strings, shapes, try values())
        for row in strings.indices {
            let bits = bitsByShape[code: shapes[row]]
            guard bits.mask != 0 else { continue }
            guard bits.offset &+ 4 <= strings[row].format.length else { throw DamagedFrame() }
            bytes[strings[row].start &+ bits.offset, as: UInt32.self] |=
                (values[row] &<< bits.shift & bits.mask).bigEndian
        }
    }
}
