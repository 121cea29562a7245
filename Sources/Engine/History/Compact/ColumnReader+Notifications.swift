// Most frames have no drop notification, which one column shows.

extension ColumnReader {
    /// The reader is at a frame's samples, and stays there. See ``SampleEncoder`` for the tables.
    func hasNotifications() throws -> Bool {
        try peek {
            _ = try readColumns(width: 8) { _ in false }
            let kind = CompactSample.kindBytes
            var flags = Buffer()
            // Samples with a new header, and those with a known one.
            for _ in 0..<2 {
                _ = try readColumns(width: MemoryLayout<CompactSample>.size) { kind.contains($0) }
                columns.appendNumbers(from: Array(kind), to: &flags)
            }
            let notification = UInt32(CompactSample.Flags.notification.rawValue)
            return (0..<flags.count / 4).contains { flags[row: $0, as: UInt32.self] & notification != 0 }
        }
    }
}
