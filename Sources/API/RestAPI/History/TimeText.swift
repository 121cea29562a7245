// Parses times and durations: epoch milliseconds, RFC 3339, or relative to now.

internal import Glibc
internal import History

/// All times and durations here are in milliseconds.
enum TimeText {
    static let millisecondsMax = historyTimeMax / 1_000_000

    private static let units: [Substring: Double] = ["": 1, "ms": 1, "s": 1e3, "m": 6e4, "h": 3.6e6, "d": 8.64e7, "w": 6.048e8]

    static func time(_ text: String, now: Int64) -> Int64? {
        if text == "now" { return now }
        if let relative = ["-", "now-"].first(where: text.hasPrefix) {
            return duration(text.dropFirst(relative.count)).map { max(0, now - $0) }
        }
        return text.allSatisfy { $0.isASCII && ($0.isNumber || $0 == ".") } ? duration(text[...]) : rfc3339(text)
    }

    static func duration(_ text: Substring) -> Int64? {
        let digits = text.prefix { $0.isASCII && ($0.isNumber || $0 == ".") }
        guard let number = Double(digits), let unit = units[text[digits.endIndex...]], number * unit <= Double(millisecondsMax) else {
            return nil
        }
        return Int64((number * unit).rounded())
    }

    /// RFC 3339, section 5.6. The `+` of an offset arrives as a space if the client did not encode it.
    private static func rfc3339(_ text: String) -> Int64? {
        let bytes = Array(text.uppercased().utf8)
        func matches(_ pattern: String, at start: Int) -> Bool {
            bytes.count >= start + pattern.utf8.count
                && zip(bytes[start...], pattern.utf8).allSatisfy { $1 == UInt8(ascii: "0") ? (0x30...0x39).contains($0) : $0 == $1 }
        }
        func number(at start: Int, _ count: Int = 2) -> Int32 { bytes[start..<start + count].reduce(0) { $0 * 10 + Int32($1 - 0x30) } }
        guard matches("0000-00-00T00:00:00", at: 0) || matches("0000-00-00 00:00:00", at: 0) else { return nil }
        var end = 19, milliseconds: Int32 = 0
        if matches(".0", at: end) {
            end = bytes[20...].firstIndex { !(0x30...0x39).contains($0) } ?? bytes.count
            milliseconds = number(at: 20, min(3, end - 20)) * [100, 10, 1][min(3, end - 20) - 1]
        }
        var offset: Int32 = 0
        if bytes.count == end + 6, ["+00:00", " 00:00", "-00:00"].contains(where: { matches($0, at: end) }) {
            guard number(at: end + 1) < 24, number(at: end + 4) < 60 else { return nil }
            offset = (number(at: end + 1) * 60 + number(at: end + 4)) * (matches("-", at: end) ? -60 : 60)
        } else if bytes.count != end + 1 || !matches("Z", at: end) {
            return nil
        }
        var parts = tm()
        parts.tm_year = number(at: 0, 4) - 1900
        parts.tm_mon = number(at: 5) - 1
        parts.tm_mday = number(at: 8)
        (parts.tm_hour, parts.tm_min) = (number(at: 11), number(at: 14))
        let written = parts, seconds = timegm(&parts)
        // timegm normalizes a date such as February 30.
        guard (parts.tm_mon, parts.tm_mday, parts.tm_hour) == (written.tm_mon, written.tm_mday, written.tm_hour), number(at: 17) <= 60
        else { return nil }
        return (Int64(seconds) + Int64(number(at: 17) - offset)) * 1000 + Int64(milliseconds)
    }
}
