// Texts of counter records. A row's text is replaced only if it has changed: names come with every counter sample, and creating
// a String for each would be the only allocation on this path.

internal import Bytes

enum WireText {
    /// Longest text that is kept. Unit: bytes on the wire.
    static let bytesMax = 255

    /// Reads a counted string; if it is missing or malformed, the text becomes empty.
    /// - Returns: whether it has read another string than before.
    @discardableResult
    static func update(_ text: inout String, _ body: RawSpan, at offset: Int) -> Bool {
        guard let length = try? body.uint32(at: offset), length <= UInt32(Int32.max) else {
            text = ""
            return false
        }
        guard !matches(text, body, at: offset + 4, count: Int(length)) else { return false }
        let before = text
        text = (try? body.text(at: offset + 4, count: Int(length), limit: bytesMax)) ?? ""
        return text != before
    }

    /// Sixteen bytes as lower-case hexadecimal digits with hyphens (8-4-4-4-12); all zeros are "unknown".
    static func updateUUID(_ text: inout String, _ body: RawSpan, at offset: Int) {
        guard let high = try? body.uint64(at: offset), let low = try? body.uint64(at: offset + 8), high | low != 0 else {
            text = ""
            return
        }
        var uuid = [UInt8](repeating: UInt8(ascii: "-"), count: 36)
        for index in 0..<32 {
            // Groups of 8, 4, 4, 4 and 12 digits.
            let digit = UInt8((index < 16 ? high : low) >> (60 - 4 * (index % 16)) & 15), hyphens = min(4, max(0, index / 4 - 1))
            uuid[index + hyphens] = digit + (digit < 10 ? UInt8(ascii: "0") : UInt8(ascii: "a") - 10)
        }
        if !text.utf8.elementsEqual(uuid) { text = String(decoding: uuid, as: UTF8.self) }
    }

    /// Eight bytes as sixteen hexadecimal digits.
    static func updateHexadecimal(_ text: inout String, _ body: RawSpan, at offset: Int) {
        guard let value = try? body.uint64(at: offset) else {
            text = ""
            return
        }
        let digits = hexadecimal(value)
        if digits != text { text = digits }
    }

    private static func matches(_ text: String, _ body: RawSpan, at offset: Int, count: Int) -> Bool {
        var text = text
        return text.withUTF8 { utf8 in
            guard utf8.count == count else { return false }
            for index in 0..<count {
                // In bounds: index is below utf8.count.
                guard let byte = try? body.uint8(at: offset + index), unsafe byte == utf8[index] else { return false }
            }
            return true
        }
    }

    private static func hexadecimal(_ value: UInt64) -> String {
        let digits = String(value, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}
