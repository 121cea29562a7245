// Finds short steps in times of arrival.
//
// An agent that flushes once per second adds lines at multiples of 1 Hz, and mirrors the line of the step around them.
// Agents flush at different phases, and earlier when a datagram is full, so the true line is stronger than its mirror
// images.

struct Spectrum {
    private var power: [Double]
    private let hertzPerLine: Double
    private let total: Double

    /// Uses the last 102 seconds.
    init(_ bins: ArraySlice<Double>) {
        let used = bins.suffix(2_048)
        let count = 1 << (Int.bitWidth - (used.count - 1).leadingZeroBitCount)
        total = used.reduce(0, +)
        hertzPerLine = Double(binsPerSecond) / Double(count)
        var values = [SIMD2<Double>](repeating: .zero, count: count)
        for (index, value) in used.enumerated() { values[index].x = value - total / Double(used.count) }
        let lines = Spectrum.transform(values).prefix(count / 2).map { ($0 * $0).sum() }
        // A line between two frequencies is divided among them.
        power = lines.indices.map { lines[$0] + 0.7 * (lines[max(0, $0 - 1)] + lines[min(lines.count - 1, $0 + 1)]) }
    }

    /// Whether most samples arrive at the same point of each second, as those of a single agent do.
    var isFlushedInPhase: Bool { strongest(near: 1) > 0.5 * total * total }

    private func lines(_ low: Double, _ high: Double) -> ArraySlice<Double> {
        power[(Int(low / hertzPerLine)..<Int(high / hertzPerLine) + 2).clamped(to: power.indices)]
    }

    private func strongest(near hertz: Double) -> Double { lines(hertz - 0.01, hertz + 0.01).max() ?? 0 }

    private func noise(around hertz: Double) -> Double { Array(lines(hertz - 0.4, hertz + 0.4)).median ?? 0 }

    /// The period of the lowest strong line that flushes cannot explain. Unit: seconds.
    func period(below limit: Double) -> Double? {
        let peaks = power.peaks.map { (hertz: $0.position * hertzPerLine, power: $0.height) }.filter { peak in
            // A timer that starts with the first sample of a datagram runs slow. A step of a second has side lines from
            // its jitter.
            let multiple = peak.hertz.rounded()
            let offset = peak.hertz - multiple
            let margin = multiple == 1 ? 0.09 : 0.03
            return peak.hertz > 0.1 && peak.hertz < 4.9
                && (multiple == 0 || offset > margin + hertzPerLine || offset < -0.06 - hertzPerLine)
        }
        let highest = peaks.map(\.power).max() ?? 0
        guard let line = peaks.first(where: { $0.power >= 0.5 * highest }), line.hertz > 1 / limit,
            line.power > 12 * noise(around: line.hertz), line.power > 0.01 * total * total
        else { return nil }
        let fraction = line.hertz - line.hertz.rounded(.down)
        // With two bursts per step, the strongest line is a harmonic.
        for hertz in [line.hertz / 3, line.hertz / 2]
        where abs(hertz + line.hertz - (hertz + line.hertz).rounded()) > 0.04 {
            guard strongest(near: hertz) > max(6 * noise(around: hertz), 0.04 * line.power) else { continue }
            return hertz > 1 / limit && abs(hertz - hertz.rounded()) > 0.06 ? 1 / hertz : nil
        }
        let rivals = [fraction, 1 - fraction, 1 + fraction, 2 - fraction, line.hertz / 2, line.hertz / 3].filter {
            $0 > 0.03 && abs($0 - line.hertz) > 0.05 && abs($0 - 2 * line.hertz) > 0.05
        }
        return rivals.allSatisfy { strongest(near: $0) < 0.5 * line.power } ? 1 / line.hertz : nil
    }

    private static func product(_ a: SIMD2<Double>, _ b: SIMD2<Double>) -> SIMD2<Double> {
        b.x * a + b.y * SIMD2(-a.y, a.x)
    }

    /// The rotation by π divided by a power of two, by the half-angle formulas.
    private static func halfTurn(dividedBy divisor: Int) -> SIMD2<Double> {
        guard divisor > 2 else { return divisor == 1 ? SIMD2(-1, 0) : SIMD2(0, 1) }
        let double = halfTurn(dividedBy: divisor / 2)
        let cosine = ((1 + double.x) / 2).squareRoot()
        return SIMD2(cosine, double.y / (2 * cosine))
    }

    /// Stockham's fast Fourier transform of a power of two of complex numbers.
    private static func transform(_ input: [SIMD2<Double>]) -> [SIMD2<Double>] {
        var values = input
        var next = input
        var length = input.count / 2
        var stride = 1
        while length >= 1 {
            let step = Spectrum.halfTurn(dividedBy: length)
            var twiddle = SIMD2(1.0, 0)
            for index in 0..<length {
                defer { twiddle = product(twiddle, step) }
                for offset in 0..<stride {
                    let a = values[offset + stride * index]
                    let b = values[offset + stride * (index + length)]
                    next[offset + stride * 2 * index] = a + b
                    next[offset + stride * (2 * index + 1)] = product(a - b, twiddle)
                }
            }
            swap(&values, &next)
            (length, stride) = (length / 2, stride * 2)
        }
        return values
    }
}
