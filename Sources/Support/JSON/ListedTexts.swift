// Counts the values in the lists of a document without parsing it: parsing millions of values takes seconds, which a
// document with too many of them is not worth.

extension RelaxedJSON {
    /// Number of values in the lists of an object such as `{"a":["1","2"],"b":"3,4"}`, which has four. Any number for
    /// other documents.
    package static func listedCount(_ bytes: [UInt8]) -> Int {
        var census = ListCensus()
        for byte in bytes { census.take(byte) }
        return census.count
    }
}

private struct ListCensus {
    private enum Place {
        case plain
        case text(quote: UInt8)
        case escaped(quote: UInt8)
        case slash, line, block, blockStar
    }

    private(set) var count = 0
    private var place = Place.plain
    private var listDepth = 0
    /// Whether the next byte that is not blank starts a value, and whether the position is after a member's name.
    private var mayBegin = false, isValue = false

    mutating func take(_ byte: UInt8) {
        switch place {
        case .plain: takePlain(byte)
        case .text(let quote):
            if byte == quote { place = .plain }
            if byte == UInt8(ascii: "\\") { place = .escaped(quote: quote) }
            if byte == UInt8(ascii: ","), isValue, listDepth == 0 { count += 1 }
        case .escaped(let quote): place = .text(quote: quote)
        case .slash: place = byte == UInt8(ascii: "/") ? .line : byte == UInt8(ascii: "*") ? .block : .plain
        case .line: if byte == 0x0A || byte == 0x0D { place = .plain }
        case .block: if byte == UInt8(ascii: "*") { place = .blockStar }
        case .blockStar: place = byte == UInt8(ascii: "/") ? .plain : byte == UInt8(ascii: "*") ? .blockStar : .block
        }
    }

    private mutating func takePlain(_ byte: UInt8) {
        switch byte {
        case 0x20, 0x09, 0x0A, 0x0D: return
        case UInt8(ascii: "/"):
            place = .slash
            return
        case UInt8(ascii: "["):
            listDepth += 1
            mayBegin = true
            return
        case UInt8(ascii: "]"): listDepth = max(0, listDepth - 1)
        case UInt8(ascii: ","):
            mayBegin = listDepth > 0
            if listDepth == 0 { isValue = false }
            return
        case UInt8(ascii: ":") where listDepth == 0:
            (isValue, mayBegin) = (true, true)
            return
        case UInt8(ascii: "\""), UInt8(ascii: "'"): place = .text(quote: byte)
        default: break
        }
        if mayBegin, byte != UInt8(ascii: "]") { count += 1 }
        mayBegin = false
    }
}
