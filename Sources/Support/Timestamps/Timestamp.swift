// Formats times as RFC 3339 in UTC, for logs, notifications, CSV and the Kubernetes API.

package enum Timestamp {
    /// - Parameters:
    ///   - nanoseconds: since the Unix epoch; earlier times are formatted as the epoch.
    ///   - decimals: digits of the fraction of a second, 1 to 9.
    package static func text(_ nanoseconds: Int64, decimals: Int = 3) -> String {
        let (seconds, fraction) = max(0, nanoseconds).quotientAndRemainder(dividingBy: 1_000_000_000)
        let (days, second) = seconds.quotientAndRemainder(dividingBy: 86_400)
        // Days to a date, with years that begin in March (Howard Hinnant, "chrono-compatible low-level date
        // algorithms").
        let shifted = days + 719_468
        let era = shifted / 146_097
        let day = shifted % 146_097
        let year = (day - day / 1460 + day / 36_524 - day / 146_096) / 365
        let dayOfYear = day - (365 * year + year / 4 - year / 100)
        let month = (5 * dayOfYear + 2) / 153
        let date = [
            era * 400 + year + (month >= 10 ? 1 : 0), month + (month < 10 ? 3 : -9),
            dayOfYear - (153 * month + 2) / 5 + 1,
        ]
        func two(_ number: Int64) -> Substring { String(100 + number).dropFirst() }
        let time = "\(two(second / 3600)):\(two(second / 60 % 60)):\(two(second % 60))"
        return
            "\(date[0])-\(two(date[1]))-\(two(date[2]))T\(time).\(String(1_000_000_000 + fraction).dropFirst().prefix(decimals))Z"
    }
}
