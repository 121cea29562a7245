// Walks the tables of one device, within bounds that a broken or hostile device cannot exceed.

final class SNMPSession {
    struct Row {
        /// The part of the object identifier after the column.
        var index: [UInt32]
        var bytes: [UInt8] = [], integer = 0
    }

    /// Requests up to `count` objects that follow an identifier, with GETNEXT if it is 1. Their `index` is the complete
    /// identifier.
    typealias Request = (_ after: [UInt32], _ count: Int) throws(SNMPError) -> [Row]

    private let request: Request
    private let now: () -> Int64
    private let deadline: Int64
    /// Objects per request.
    private var repetitions = 25

    /// A column has its own time limit, so that a slow one leaves time for the others.
    private static let rowsMax = 20_000, secondsMax: Int64 = 300, columnSecondsMax: Int64 = 60

    /// - Parameter now: a monotonic clock. Unit: nanoseconds.
    init(now: @escaping () -> Int64, request: @escaping Request) {
        self.request = request
        self.now = now
        deadline = now() + SNMPSession.secondsMax * 1_000_000_000
    }

    /// The first row of a column, or the value of a scalar; nil if the device does not have it.
    func first(_ column: [UInt32]) throws(SNMPError) -> Row? {
        guard now() < deadline else { throw SNMPError(description: "too slow") }
        return try request(column, 1).first.flatMap { $0.index.starts(with: column) ? $0 : nil }
    }

    /// The rows of a column in the device's order; none if it does not have the column. With an error, the rows that
    /// arrived before it.
    func walk(_ column: [UInt32], rowsMax: Int = SNMPSession.rowsMax) -> (rows: [Row], error: SNMPError?) {
        let deadline = min(deadline, now() + SNMPSession.columnSecondsMax * 1_000_000_000)
        var rows: [Row] = []
        var seen: Set<[UInt32]> = [column]
        var last = column
        while now() < deadline {
            let objects: [Row]
            let count = rows.count
            do { objects = try next(after: last) } catch { return (rows, error) }
            for var object in objects {
                guard object.index.starts(with: column) else { return (rows, nil) }
                guard seen.insert(object.index).inserted else { continue }
                guard rows.count < rowsMax else { return (rows, SNMPError(description: "more than \(rowsMax) rows")) }
                last = object.index
                object.index.removeFirst(column.count)
                rows.append(object)
            }
            if objects.isEmpty { return (rows, nil) }
            guard rows.count == count else { continue }
            guard repetitions > 1 else { return (rows, SNMPError(description: "object identifiers repeat")) }
            repetitions = 1
        }
        return (rows, SNMPError(description: "too slow"))
    }

    /// Some devices reject large responses or GETBULK altogether, and some networks drop fragments. The size that works
    /// is retained.
    private func next(after name: [UInt32]) throws(SNMPError) -> [Row] {
        for count in [25, 4] where count <= repetitions {
            guard let objects = try? request(name, count), !objects.isEmpty else { continue }
            repetitions = count
            return objects
        }
        let objects = try request(name, 1)
        if !objects.isEmpty { repetitions = 1 }
        return objects
    }
}
