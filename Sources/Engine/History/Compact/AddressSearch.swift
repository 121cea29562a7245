// Finds out whether a compact frame has an address. The address columns of its dictionary of headers serve as the
// index, so it takes no further space, and frames of every release have it.

internal import FlowLanguage
internal import Packets

final class AddressSearch {
    private let fragments: [RequiredAddresses.Fragment]
    private var layout = DictionaryLayout()

    /// Of the tables before the dictionary; see ``SampleEncoder``.
    private static let skippedWidths = [8, MemoryLayout<CompactSample>.size, MemoryLayout<CompactSample>.size]

    init(_ addresses: RequiredAddresses) { fragments = addresses.fragments }

    /// - Parameter reader: at the frame's samples, where it stays.
    func mayOccurInHeaders(of reader: ColumnReader) throws -> Bool {
        try reader.peek {
            for width in Self.skippedWidths { _ = try reader.readColumns(width: width) { _ in false } }
            try layout.read(from: reader)
            return try layout.tables.contains { try $0.format.length > 0 && searchTable(of: $0.format, reader) }
        }
    }

    private func searchTable(of format: StringFormat, _ reader: ColumnReader) throws -> Bool {
        let offsets = fragments.map { self.offsets(of: $0, in: format) }
        let wanted = Set(offsets.joined().flatMap { $0..<$0 + RequiredAddresses.Fragment.byteCount })
        guard try reader.readColumns(width: format.width, isWanted: wanted.contains) > 0 else { throw DamagedFrame() }
        return rows(of: reader.columns, format, countMax: 0) == nil
    }

    /// The rows of a table of headers that may have an address; nil if there are too many.
    func rows(of columns: borrowing TableColumns, _ format: StringFormat, countMax: Int) -> Set<Int>? {
        var rows: Set<Int> = []
        for fragment in fragments {
            let bytes = [fragment.first, fragment.second, fragment.third]
            for offset in offsets(of: fragment, in: format) {
                rows.formUnion(columns.rows(with: bytes, at: offset, countMax: countMax + 1))
                guard rows.count <= countMax else { return nil }
            }
        }
        return rows
    }

    /// Where a header can have the fragment.
    private func offsets(of fragment: RequiredAddresses.Fragment, in format: StringFormat) -> [Int] {
        let anywhere = (0..<Int(format.length)).dropLast(RequiredAddresses.Fragment.byteCount - 1)
        guard let shape = StableHeader.shape(ofKind: format.kind) else { return Array(anywhere) }
        let macAddresses = [0, 6]
        let ipAddresses = (shape.isIPv6 ? [8, 24] : [12, 16]).map { shape.networkOffset + $0 }
        let shift = StableHeader.prefixBytes + fragment.offset
        return (macAddresses + ipAddresses).map { $0 + shift }.filter { anywhere.contains($0) }
    }
}
