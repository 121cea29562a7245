// Columns that scans have derived from parts: the decisions of `dedup`, computed keys, and the rows with an address.
// They take most of the time of a console query, whose second scan and refreshes need the same ones again.
//
// Nothing is ever invalidated. The key of a column is a hash of all its inputs, including the identity of its part,
// so any change gives another key. `Hasher` has a secret seed, so sources cannot cause collisions.
//
// Like the tables of scans, the cache comes on top of the history's budget, and is released at the memory limit. Within
// the budget, a query would evict samples for good in favor of something that can be computed again.

internal import Labels
internal import Synchronization
internal import Vectors

/// A value for each row, as bit-packed indices into the distinct values.
struct DerivedColumn<Value: Sendable>: Sendable {
    let values: [Value]
    private let packing: BitPacking, bytes: [UInt8], count: Int

    /// More would take about as long to restore as to compute.
    private static var valuesMax: Int { 4_096 }

    /// nil if there are too many values.
    /// - Parameter codes: equal only for rows with equal values.
    init?(_ codes: Vector, value: (_ row: Int) -> Value) {
        var distinct = TupleNumbering(width: 1)
        let numbers = distinct.numbers([codes], count: codes.count)
        guard distinct.count <= Self.valuesMax else { return nil }
        values = numbers.firstIndices(of: 0..<distinct.count).map { value(Int($0)) }
        packing = BitPacking(for: numbers)
        bytes = packing.pack(numbers) + [UInt8](repeating: 0, count: BitPacking.paddingBytes)
        count = codes.count
    }

    fileprivate var byteCount: Int { bytes.count + values.count * MemoryLayout<Value>.stride }

    // Any bytes are valid values.
    var valueOfRow: Vector { packing.unpack(unsafe bytes.span.bytes, count: count) }
}

extension DerivedColumn<UInt32> {
    var rows: Vector { values.gathered(valueOfRow) }

    /// Only `values`, without rows; nil if there are too many.
    init?(listing values: Vector) {
        guard values.count <= Self.valuesMax else { return nil }
        self.values = values
        packing = BitPacking(for: [0])
        bytes = []
        count = 0
    }
}

final class ColumnCache: Sendable {
    private struct State {
        var entries: [Int: (column: any Sendable, byteCount: Int)] = [:]
        var byteCount = 0, hitCount = 0
    }

    let bytesMax: Int
    private let state = Mutex(State())
    private let labels = Mutex((table: LabelTable(), version: 0))

    /// The history's memory divided by that of the cache.
    private static let budgetDivisor = 16
    /// More than an entry takes, which also limits their number.
    private static let bytesPerEntry = 1_024

    init(historyBytes: Int) { bytesMax = historyBytes / Self.budgetDivisor }

    var byteCount: Int { state.withLock { $0.byteCount } }
    var hitCount: Int { state.withLock { $0.hitCount } }

    func column<Value>(_ key: Int, of type: Value.Type) -> DerivedColumn<Value>? {
        state.withLock { state in
            guard let entry = state.entries[key] else { return nil }
            state.hitCount += 1
            return entry.column as? DerivedColumn<Value>
        }
    }

    /// - Parameter allocatedBytes: the memory to which the values refer.
    func insert<Value>(_ column: DerivedColumn<Value>, as key: Int, allocatedBytes: Int = 0) {
        let byteCount = Self.bytesPerEntry + column.byteCount + allocatedBytes
        state.withLock { state in
            guard byteCount <= bytesMax, state.entries[key] == nil else { return }
            state.byteCount += byteCount
            // Evicting the oldest would leave no hit for a repeated scan that is slightly larger than the cache.
            while state.byteCount > bytesMax, let evicted = state.entries.randomElement() {
                state.entries[evicted.key] = nil
                state.byteCount -= evicted.value.byteCount
            }
            state.entries[key] = (column, byteCount)
        }
    }

    /// A number that no other table has had. Label tables are much faster to compare than to hash.
    func version(of table: LabelTable) -> Int {
        labels.withLock { last in
            if last.table != table { last.version += 1 }
            last.table = table
            return last.version
        }
    }

    /// - Returns: whether there were any.
    func removeAll() -> Bool {
        _ = version(of: LabelTable())
        return !state.withLock { exchange(&$0, with: State()) }.entries.isEmpty
    }
}

/// Some rows of a part whose derived columns are cached.
struct CachedRows {
    let cache: ColumnCache
    let part: ScannedPart
    private var hasher = Hasher()

    /// Fewer rows are evaluated faster than their part is hashed.
    private static let samplesPerRowMax = 16

    init?(_ rows: PartRows, in cache: ColumnCache?) {
        guard let cache, rows.count * Self.samplesPerRowMax >= rows.part.stored.sampleCount else { return nil }
        self.cache = cache
        part = rows.part
        hasher.combine(rows.part.stored.digest)
        // A correction of the clock shifts all times of a part alike.
        hasher.combine(rows.part.datagrams.arrivals.first)
        hasher.combine(rows.unit)
        hasher.combine(runsOf: rows.numbers)
    }

    /// - Parameter addInputs: adds all else on which the column depends.
    func key(_ addInputs: (inout Hasher) -> Void) -> Int {
        var all = hasher
        addInputs(&all)
        return all.finalize()
    }
}

extension Hasher {
    /// Adds a list of rows as its runs of consecutive ones, of which most lists have few.
    mutating func combine(runsOf rows: Vector?) {
        let offsets = rows.map { rows in Vector(count: rows.count) { rows[$0] &- UInt32(truncatingIfNeeded: $0) } }
        combine(repetitive: offsets)
    }

    /// Adds a column as its runs of equal elements.
    fileprivate mutating func combine(repetitive values: Vector?) {
        let ends = values?.runEnds ?? []
        combine(contentsOf: ends)
        combine(contentsOf: values?.gathered(ends.map { $0 &- 1 }))
    }

    mutating func combine(contentsOf numbers: [some FixedWidthInteger]?) {
        combine(numbers?.count)
        // The buffer is only read during the call.
        unsafe numbers?.withUnsafeBytes { unsafe combine(bytes: $0) }
    }
}

extension SelectedDatagrams {
    /// A hash of the switch to which each datagram belongs now. It is valid within one part.
    var agentDigest: Int {
        var hasher = Hasher()
        // The part implies all recorded addresses.
        guard agents.contains(where: { $0.currentAddress != $0.address }) else { return hasher.finalize() }
        hasher.combine(repetitive: agentIndices)
        for agent in agents { hasher.combine(agent.currentAddress) }
        return hasher.finalize()
    }
}

extension [UInt8] {
    /// A hash that is valid within this process.
    var digest: Int {
        var hasher = Hasher()
        hasher.combine(contentsOf: self)
        return hasher.finalize()
    }
}
