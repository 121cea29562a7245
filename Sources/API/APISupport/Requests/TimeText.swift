// Parses and formats times and durations: epoch milliseconds or seconds, RFC 3339, or relative to now.

internal import History
internal import Timestamps

/// All times and durations here are in milliseconds.
package enum TimeText {
    package static let millisecondsMax = historyTimeMax / 1_000_000

    private static let units: [Substring: Double] = [
        "": 1, "ms": 1, "s": 1e3, "m": 6e4, "h": 3.6e6, "d": 8.64e7, "w": 6.048e8,
    ]

    /// The years 1973 to 2286. As milliseconds, these numbers would be in the first four months of 1970.
    private static let epochSeconds: Range<Double> = 1e8..<1e10

    static func time(_ text: String, now: Int64) -> Int64? {
        if text == "now" { return now }
        if let relative = ["-", "now-"].first(where: text.hasPrefix) {
            return duration(text.dropFirst(relative.count)).map { max(0, now - $0) }
        }
        guard text.allSatisfy({ $0.isASCII && ($0.isNumber || $0 == ".") }) else {
            return Timestamp.milliseconds(rfc3339: text)
        }
        // The clock of a capture from a device without NTP may be in 1970, where such a number means milliseconds.
        let isInSeconds: Bool = epochSeconds.contains(Double(text) ?? 0) && Double(now) >= epochSeconds.lowerBound * 1e3
        return duration((isInSeconds ? text + "s" : text)[...])
    }

    /// - Parameter interval: in nanoseconds.
    package static func text(_ interval: Range<Int64>) -> String {
        "from \(Timestamp.text(interval.lowerBound)) to \(Timestamp.text(interval.upperBound + 999_999))"
    }

    static func duration(_ text: Substring) -> Int64? {
        let digits = text.prefix { $0.isASCII && ($0.isNumber || $0 == ".") }
        guard let number = Double(digits), let unit = units[text[digits.endIndex...]],
            number * unit <= Double(millisecondsMax)
        else {
            return nil
        }
        return Int64((number * unit).rounded())
    }
}
