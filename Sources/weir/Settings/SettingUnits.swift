// Parses sizes and durations with units, in the notations that Docker, Kubernetes and Prometheus have made familiar.

enum SettingUnits {
    private static let sizeFactors: [String: Int] = [
        "": 1, "b": 1, "k": 1 << 10, "kb": 1 << 10, "ki": 1 << 10, "kib": 1 << 10, "m": 1 << 20, "mb": 1 << 20,
        "mi": 1 << 20,
        "mib": 1 << 20, "g": 1 << 30, "gb": 1 << 30, "gi": 1 << 30, "gib": 1 << 30, "t": 1 << 40, "tb": 1 << 40,
        "ti": 1 << 40,
        "tib": 1 << 40,
    ]
    /// Lower case only: elsewhere `M` means months.
    private static let milliseconds: [String: Double] = [
        "ms": 1, "s": 1000, "m": 60_000, "min": 60_000, "h": 3_600_000, "d": 86_400_000,
    ]
    private static let textBytesMax: Int = 64

    /// A size such as `65536`, `64K`, `2GB` or `1.5 GiB`. All units are powers of 1024, so that `2G` and `2GB` agree.
    static func bytes(_ text: String) -> Int? {
        if let plain = Int(text) { return plain }
        guard let terms = terms(text), terms.count == 1, let factor = sizeFactors[terms[0].unit.lowercased()] else {
            return nil
        }
        let bytes = terms[0].number * Double(factor)
        return Int(exactly: factor == 1 ? bytes : bytes.rounded(.down))
    }

    /// A duration such as `500ms`, `5m` or `1h30m`. Every number needs a unit.
    static func seconds(_ text: String) -> Double? {
        guard let terms = terms(text) else { return nil }
        var total: Double = 0
        for (number, unit) in terms {
            guard let factor = milliseconds[unit] else { return nil }
            total += number * factor
        }
        return total / 1000
    }

    /// Splits the text into unsigned decimal numbers, each followed by an optional space and a unit.
    private static func terms(_ text: String) -> [(number: Double, unit: String)]? {
        func isNumeric(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) || byte == UInt8(ascii: ".") }
        guard (1...textBytesMax).contains(text.utf8.count) else { return nil }
        var terms: [(number: Double, unit: String)] = []
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            let digits = rest.prefix(while: isNumeric)
            let unit = rest.dropFirst(digits.count).prefix { !isNumeric($0) }
            guard let number = Double(String(decoding: digits, as: UTF8.self)) else { return nil }
            terms.append((number, trimmed(String(decoding: unit, as: UTF8.self))))
            rest = rest.dropFirst(digits.count + unit.count)
        }
        return terms
    }
}
