// The distribution of a live flow's values over the same windows as its extremes: that of its last sample, and the one
// before.

internal import FlowLanguage
internal import Wire

struct RecentHistogram: Sendable {
    private(set) var window: Int64 = 0
    private var current = ValueHistogram()
    /// Stored instead of the previous window, so that reading needs no merge.
    private(set) var bothWindows = ValueHistogram()

    mutating func add(_ value: Double, weight: UInt64, window next: Int64) {
        if next > window {
            (bothWindows, current, window) = (next == window + 1 ? current : ValueHistogram(), ValueHistogram(), next)
        }
        current.add(value, weight: weight)
        bothWindows.add(value, weight: weight)
    }
}

extension RecentHistogram: WireCodable {
    func encode(into writer: inout WireWriter) {
        writer.write(signed: window)
        writer.write(current)
        writer.write(bothWindows)
    }

    init(from reader: inout WireReader) throws(WireError) {
        (window, current, bothWindows) = (try reader.time(), try reader.value(), try reader.value())
    }
}
