// Numbers the inputs of a term, so that the interpreter runs once for each number. Addresses that the term cannot
// distinguish get the same one, such as those of a prefix in a filter, or of an AS.

internal import FlowLanguage
internal import Vectors

struct InputNumbering {
    /// An input whose ranges have not been worth finding yet.
    private struct Candidate {
        let column: Int
        let readers: Set<AddressReader>
        /// nil until it is needed.
        var listedCount: Int?
    }

    private let context: TermContext
    private var tuples = TupleNumbering(width: 0)
    private var candidates: [Candidate]
    private var tables: [(column: Int, ranges: RangeTable)] = []
    /// Includes the tuples that were removed.
    private var distinctCount = 0

    /// Fewer distinct inputs are interpreted faster than a table is applied to the rows of a part.
    private static let distinctCountMin = 512

    /// - Parameter readers: of the first columns, which then have ``ValueCodes``.
    init(readers: [Set<AddressReader>], _ context: TermContext) {
        self.context = context
        candidates = readers.enumerated().compactMap { column, readers in
            readers.contains(.entire) ? nil : Candidate(column: column, readers: readers)
        }
    }

    var count: Int { tuples.count }
    var byteCount: Int { tables.reduce(tuples.byteCount) { $0 + $1.ranges.byteCount } }

    /// One element of any inputs with this number.
    subscript(number: Int, column: Int) -> UInt32 { tuples[number, column] }

    /// Must be called first, and when the generation of the codes changes.
    mutating func removeAll(width: Int) {
        tuples = TupleNumbering(width: width)
        for table in tables { table.ranges.removeAll() }
    }

    /// New numbers are consecutive, in the order of the rows.
    mutating func numbers(_ columns: [Vector], count rowCount: Int) -> Vector {
        let formerCount: Int = tuples.count
        let numbers: Vector = lookUp(columns, rowCount)
        distinctCount += tuples.count - formerCount
        guard addTables() else { return numbers }
        // The new tuples have not been interpreted yet, and most of them now need not be.
        tuples.retain(Vector(indicesBelow: formerCount))
        return lookUp(columns, rowCount)
    }

    private mutating func lookUp(_ columns: [Vector], _ rowCount: Int) -> Vector {
        var representatives: [Vector] = columns
        for (column, ranges) in tables { representatives[column] = ranges.representatives(of: columns[column]) }
        return tuples.numbers(representatives, count: rowCount)
    }

    /// Listing a prefix costs less than interpreting an address, so waiting for as many of those bounds the loss.
    /// - Returns: whether there are new tables.
    private mutating func addTables() -> Bool {
        guard distinctCount >= Self.distinctCountMin else { return false }
        let formerCount: Int = tables.count
        for var candidate in exchange(&candidates, with: []) {
            let listedCount: Int = candidate.listedCount ?? context.addressTables.listedCount(for: candidate.readers)
            candidate.listedCount = listedCount
            if distinctCount < Self.distinctCountMin + listedCount {
                candidates.append(candidate)
            } else if let finder = context.addressTables.finder(for: candidate.readers) {
                tables.append((candidate.column, RangeTable(finder, codes: context.inputs.codes)))
            }
        }
        return tables.count > formerCount
    }
}
