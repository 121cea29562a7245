// Columns that stop being constant at any row, and the numbers of address prefixes.

import Bytes
import FlowLanguage
import Testing
import Vectors

@testable import History

struct ColumnBuilderTests {
    @Test func columnsHaveTheirRows() {
        let block = ColumnBuilder.blockRows
        let changes = [0, 1, block - 1, block, block + 1, 2 * block, .max]
        var builder = ColumnBuilder(columnCount: 2 * changes.count)
        for count in [3 * block, 0, 1, 2, block, block + 1] {
            let columns = changes.flatMap { change in
                [0, 7].map { (constant: UInt32) in (0..<count).map { $0 == change ? 9 : constant } }
            }
            for index in 0..<count {
                let row = builder.nextRow()
                for (column, values) in columns.enumerated() where values[index] != 0 {
                    row.set(column, to: values[index])
                }
            }
            for (column, values) in columns.enumerated() {
                let (found, isZero) = (builder.values(of: column), builder.isZero(column))
                #expect(found == values)
                #expect(isZero == values.allSatisfy { $0 == 0 })
            }
            builder.removeAll()
        }
    }

    @Test func eachColumnNumbersItsOwnPrefixes() {
        let columns = HeaderShape.depths.map { FieldColumn(attribute: .source, depth: $0) }
        let addresses = (0..<1_000 as Range<UInt32>).flatMap {
            [IPAddress(v4: $0 << 16 | 5), IPAddress(v6High: UInt64($0), low: UInt64($0) << 16 | 5)]
        }
        var numbering = PrefixNumbering()
        for (column, addresses) in zip(columns, [addresses, addresses.reversed()]) {
            let numbers = (addresses + addresses).map {
                let low = $0.isIPv6 ? $0.low : $0.low & 0xFFFF_FFFF
                return numbering.number(
                    of: .init(high: $0.high, low: low, byteCount: $0.isIPv6 ? 16 : 4, column: UInt8(column.index)))
            }
            let prefixes = AddressPrefixes(words: numbering.words(of: column, withAbsent: true))
            #expect(prefixes.count == addresses.count + 1)
            #expect(numbers.map { prefixes.ipAddress($0, suffix: 5) } == addresses + addresses)
        }
    }
}
