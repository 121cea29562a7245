/// The kinds of settings that are numbers: integers, decimal numbers, and sizes in bytes.
extension SettingKind where Value == Int {
    static func integer(_ range: ClosedRange<Int>, _ placeholder: String = "N") -> SettingKind {
        SettingKind(
            expected: range.upperBound == .max
                ? "an integer of at least \(range.lowerBound)"
                : "an integer from \(range.lowerBound) to \(range.upperBound)",
            placeholder: placeholder,
            parse: { text in Int(text).flatMap { range.contains($0) ? $0 : nil } },
            format: { String($0) })
    }

    /// A duration in whole seconds, as a plain number or with units.
    static func wholeSeconds(_ range: ClosedRange<Int>) -> SettingKind {
        SettingKind(
            expected: "a duration from \(range.lowerBound) to \(range.upperBound) whole seconds, such as 30 or 5m", placeholder: "DURATION",
            parse: { text in
                (Int(text) ?? SettingUnits.seconds(text).flatMap { Int(exactly: $0) }).flatMap { range.contains($0) ? $0 : nil }
            },
            format: { String($0) })
    }

    /// A duration for which a forgotten unit would delete data, so its canonical text has one.
    static func retention(requiresUnit: Bool) -> SettingKind {
        let seconds = wholeSeconds(10...315_360_000)
        return SettingKind(
            expected: "a duration with a unit, from 10s to 3650d", placeholder: seconds.placeholder,
            parse: { text in requiresUnit && Int(text) != nil ? nil : seconds.parse(text) },
            format: { "\($0)s" })
    }

    /// A size in bytes, as a plain number or with a unit.
    static func bytes(_ range: ClosedRange<Int>) -> SettingKind {
        SettingKind(
            expected: "a size from \(sizeText(range.lowerBound)) to \(sizeText(range.upperBound)), such as 64K, 16MB or 1GiB",
            placeholder: "SIZE",
            parse: { text in SettingUnits.bytes(text).flatMap { range.contains($0) ? $0 : nil } },
            format: sizeText)
    }
}

extension SettingKind where Value == Double {
    static func number(_ range: ClosedRange<Double>, _ placeholder: String = "N") -> SettingKind {
        SettingKind(
            expected: "a number from \(numberText(range.lowerBound)) to \(numberText(range.upperBound))",
            placeholder: placeholder,
            parse: { text in
                guard text.utf8.count <= 64, text.utf8.allSatisfy(isDecimal), let value = Double(text),
                    range.contains(value)
                else { return nil }
                return value
            },
            format: numberText)
    }

    /// A duration in seconds, possibly with a fraction.
    static func seconds(_ range: ClosedRange<Double>) -> SettingKind {
        let number = SettingKind.number(range, "DURATION")
        return SettingKind(
            expected: "a duration from \(numberText(range.lowerBound)) to \(numberText(range.upperBound)) seconds, such as 30 or 5m",
            placeholder: number.placeholder,
            parse: { text in number.parse(text) ?? SettingUnits.seconds(text).flatMap { range.contains($0) ? $0 : nil } },
            format: number.format)
    }
}

/// The units of a size in bytes, largest first.
private let sizeUnits: [(letter: UInt8, shift: Int)] = [
    (UInt8(ascii: "G"), 30), (UInt8(ascii: "M"), 20), (UInt8(ascii: "K"), 10),
]

@Sendable private func sizeText(_ bytes: Int) -> String {
    guard bytes != 0, let unit = sizeUnits.first(where: { bytes % (1 << $0.shift) == 0 }) else { return String(bytes) }
    return String(bytes >> unit.shift) + String(Unicode.Scalar(unit.letter))
}

/// Restricts the characters, because `Double.init` also accepts "nan", "infinity" and hexadecimal numbers.
private func isDecimal(_ byte: UInt8) -> Bool {
    (0x30...0x39).contains(byte) || "+-.eE".utf8.contains(byte)
}

/// The number without the ".0" of an integer.
@Sendable private func numberText(_ value: Double) -> String {
    Int(exactly: value).map(String.init) ?? value.description
}
