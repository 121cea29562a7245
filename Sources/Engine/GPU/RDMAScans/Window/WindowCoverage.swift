// What a window of samples lacks.

internal import History
internal import Wire

struct WindowCoverage: PassResult {
    var unreadable = Intervals()
    /// Until when samples were omitted because a table was full.
    var omittedUntil: Int64 = 0
    /// Until when each downsampling applies.
    private var downsampling: [Int: Int64] = [:]

    init() {}

    /// The coarsest downsampling since a time.
    func oneIn(since time: Int64) -> Int { downsampling.filter { $0.value > time }.keys.max() ?? 1 }

    mutating func note(oneIn: Int, until end: Int64) {
        if oneIn > 1 { downsampling[oneIn] = max(downsampling[oneIn] ?? end, end) }
    }

    mutating func note(_ report: ScanReport, of interval: Range<Int64>) {
        unreadable.formUnion(report.isTruncated ? Intervals(interval) : report.unreadable)
        note(oneIn: report.coarsest, until: interval.upperBound)
    }

    mutating func retain(_ times: Intervals) {
        unreadable = unreadable.intersection(times)
        downsampling = downsampling.compactMapValues { times.clamped(to: 0..<$0).bounds?.upperBound }
    }

    mutating func merge(_ other: WindowCoverage) {
        unreadable.formUnion(other.unreadable)
        omittedUntil = max(omittedUntil, other.omittedUntil)
        for (oneIn, end) in other.downsampling { note(oneIn: oneIn, until: end) }
    }

    func encode(into writer: inout WireWriter) {
        writer.write(unreadable)
        writer.write(omittedUntil)
        writer.write(downsampling)
    }

    init(from reader: inout WireReader) throws(WireError) {
        unreadable = try reader.value()
        omittedUntil = try reader.value()
        downsampling = try reader.value()
    }
}
