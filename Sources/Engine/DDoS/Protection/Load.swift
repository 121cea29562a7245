// Traffic rates and the thresholds for them.

/// A rate per second, or an amount where the context says so.
package struct Load: Hashable, Sendable {
    package var packets: Double
    package var bits: Double
    /// Distinct source addresses.
    package var sources: Double

    package init(packets: Double = 0, bits: Double = 0, sources: Double = 0) {
        self.packets = packets
        self.bits = bits
        self.sources = sources
    }

    static func + (a: Load, b: Load) -> Load {
        Load(packets: a.packets + b.packets, bits: a.bits + b.bits, sources: a.sources + b.sources)
    }

    static func += (a: inout Load, b: Load) { a = a + b }

    var squared: Load { Load(packets: packets * packets, bits: bits * bits, sources: sources * sources) }

    func scaled(by factor: Double) -> Load {
        Load(packets: packets * factor, bits: bits * factor, sources: sources * factor)
    }

    /// The maximum of each component.
    func joined(with other: Load) -> Load {
        Load(packets: max(packets, other.packets), bits: max(bits, other.bits), sources: max(sources, other.sources))
    }
}

/// The rates above which traffic is an attack. nil: no threshold.
package struct Thresholds: Hashable, Sendable {
    /// Unit: 1/s.
    package var packets: Double?
    /// Unit: bit/s.
    package var bits: Double?
    /// Distinct sources among the samples of one second.
    package var sources: Double?

    package init(packets: Double? = nil, bits: Double? = nil, sources: Double? = nil) {
        self.packets = packets
        self.bits = bits
        self.sources = sources
    }

    var isEmpty: Bool { packets == nil && bits == nil && sources == nil }

    func scaled(by factor: Double) -> Thresholds {
        Thresholds(
            packets: packets.map { $0 * factor }, bits: bits.map { $0 * factor }, sources: sources.map { $0 * factor })
    }

    /// Each component as a multiple of its threshold; 0 without one.
    func ratios(of load: Load) -> Load {
        func ratio(_ value: Double, _ threshold: Double?) -> Double { threshold.map { value / max($0, 1) } ?? 0 }
        return Load(
            packets: ratio(load.packets, packets), bits: ratio(load.bits, bits), sources: ratio(load.sources, sources))
    }

    /// The largest ratio. For an amount, this is the number of seconds in which traffic at the threshold would carry
    /// it.
    func excess(of load: Load) -> Double {
        let ratios = ratios(of: load)
        return max(ratios.packets, ratios.bits, ratios.sources)
    }
}
