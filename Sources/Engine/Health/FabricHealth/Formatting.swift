// Numbers in summaries.

extension Double {
    /// The number as text, with at most three significant digits below 1,000, and no fraction above.
    package var brief: String {
        guard isFinite, magnitude < 1e15 else { return String(self) }
        var scale = 1.0
        while magnitude * scale < 100, scale < 1e4 { scale *= 10 }
        let value = (self * scale).rounded() / scale
        return value == value.rounded() ? String(Int(value)) : String(value)
    }

    /// For a share between 0 and 1.
    var percent: String { "\((100 * self).brief)%" }
}
