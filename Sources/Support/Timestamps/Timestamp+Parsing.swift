// Parses the times of RFC 3339 and of HTTP into milliseconds since the Unix epoch.

extension Timestamp {
    /// RFC 3339, section 5.6. The `+` of an offset arrives as a space if a client did not encode it in a query.
    package static func milliseconds(rfc3339 text: String) -> Int64? {
        let bytes = Array(text.uppercased().utf8)
        func matches(_ pattern: String, at start: Int) -> Bool {
            bytes.count >= start + pattern.utf8.count
                && zip(bytes[start...], pattern.utf8).allSatisfy {
                    $1 == UInt8(ascii: "0") ? (0x30...0x39).contains($0) : $0 == $1
                }
        }
        func number(at start: Int, _ count: Int = 2) -> Int64 {
            bytes[start..<start + count].reduce(0) { $0 * 10 + Int64($1 - 0x30) }
        }
        guard matches("0000-00-00T00:00:00", at: 0) || matches("0000-00-00 00:00:00", at: 0) else { return nil }
        var end = 19
        var milliseconds: Int64 = 0
        if matches(".0", at: end) {
            end = bytes[20...].firstIndex { !(0x30...0x39).contains($0) } ?? bytes.count
            milliseconds = number(at: 20, min(3, end - 20)) * [100, 10, 1][min(3, end - 20) - 1]
        }
        var offset: Int64 = 0
        if bytes.count == end + 6, ["+00:00", " 00:00", "-00:00"].contains(where: { matches($0, at: end) }) {
            guard number(at: end + 1) < 24, number(at: end + 4) < 60 else { return nil }
            offset = (number(at: end + 1) * 60 + number(at: end + 4)) * (matches("-", at: end) ? -60 : 60)
        } else if bytes.count != end + 1 || !matches("Z", at: end) {
            return nil
        }
        let hour = number(at: 11)
        let minute = number(at: 14)
        let second = number(at: 17)
        guard let days = days(year: number(at: 0, 4), month: number(at: 5), day: number(at: 8)), hour < 24, minute < 60,
            second <= 60
        else { return nil }
        let minutes: Int64 = (days * 24 + hour) * 60 + minute
        return (minutes * 60 + second - offset) * 1000 + milliseconds
    }

    /// The IMF-fixdate of RFC 9110, section 5.6.7, such as `Sun, 06 Nov 1994 08:49:37 GMT`.
    package static func milliseconds(httpDate text: String) -> Int64? {
        let months: [Substring] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        let words = text.split(separator: " ")
        guard words.count == 6, words[5] == "GMT", let month = months.firstIndex(of: words[2]) else { return nil }
        return milliseconds(rfc3339: "\(words[3])-\(String(101 + month).dropFirst())-\(words[1])T\(words[4])Z")
    }

    /// Days since the Unix epoch; nil for a date such as February 30.
    private static func days(year: Int64, month: Int64, day: Int64) -> Int64? {
        let isLeapYear = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
        let lengths: [Int64] = [31, isLeapYear ? 29 : 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
        guard (1...12).contains(month), (1...lengths[Int(month) - 1]).contains(day) else { return nil }
        let leapDays: Int64 = (year + 3) / 4 - (year + 99) / 100 + (year + 399) / 400
        let dayOfYear: Int64 = lengths.prefix(Int(month) - 1).reduce(day - 1, +)
        return year * 365 + leapDays + dayOfYear - 719_528
    }
}
