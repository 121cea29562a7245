// Walks the tables of one device, within bounds that a broken or hostile device cannot exceed.

final class SNMPSession {
    struct Row {
        /// The part of the object identifier after the column.
        var index: [UInt32]
        var bytes: [UInt8] = [], integer = 0
    }

    /// Requests up to `count` objects that follow an identifier. Their `index` is the complete identifier.
    typealias Request = (_ after: [UInt32], _ count: Int) throws(SNMPError) -> [Row]

    private let request: Request
    private let now: () -> Int64
    private let deadline: Int64
    /// Objects per request.
    private var repetitions = 25

    private static let rowsMax = 20_000, secondsMax: Int64 = 120

    /// - Parameter now: a monotonic clock. Unit: nanoseconds.
    init(now: @escaping () -> Int64, request: @escaping Request) {
        self.request = request
        self.now = now
        deadline = now() + SNMPSession.secondsMax * 1_000_000_000
    }

    /// The first rows of a column; none if the device does not have it.
    func walk(_ column: [UInt32], rowsMax: Int = SNMPSession.rowsMax) throws(SNMPError) -> [Row] {
        var rows: [Row] = [], last = column
        while rows.count < rowsMax {
            guard now() < deadline else { throw SNMPError(description: "not finished after \(SNMPSession.secondsMax) seconds") }
            let objects = try next(after: last, count: min(repetitions, rowsMax - rows.count))
            if objects.isEmpty { break }
            for var object in objects {
                guard object.index.starts(with: column) else { return rows }
                guard last.lexicographicallyPrecedes(object.index) else {
                    throw SNMPError(description: "object identifiers do not increase")
                }
                last = object.index
                object.index.removeFirst(column.count)
                rows.append(object)
            }
        }
        return rows
    }

    private func next(after name: [UInt32], count: Int) throws(SNMPError) -> [Row] {
        do { return try request(name, count) } catch {
            guard count > 4 else { throw error }
            // Some devices reject large responses, and some networks drop their fragments.
            repetitions = 4
            return try request(name, repetitions)
        }
    }
}
