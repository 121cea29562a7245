// A share of all flow keys. A query with more keys than a scan can count takes one share after the other.

internal import Bytes
internal import FlowLanguage
internal import Wire

struct KeyPartition: Sendable, WireCodable {
    /// The keys whose hash leaves `index` when it is divided by `count`.
    private var index = 0, count = 1

    static let all = KeyPartition(index: 0, count: 1)

    /// Each partition takes a scan.
    private static let countMax = 16
    private static let fanOut = 4

    /// nil at the limit.
    var parts: [KeyPartition]? {
        guard count < Self.countMax else { return nil }
        return (0..<Self.fanOut).map { KeyPartition(index: index + $0 * count, count: count * Self.fanOut) }
    }

    private init(index: Int, count: Int) {
        self.index = index
        self.count = count
    }

    /// All nodes must agree on the hash.
    func contains(_ key: RawSpan) -> Bool {
        var hash: UInt64 = 0
        for offset in stride(from: 0, to: key.byteCount, by: 8) {
            hash = IPAddress(v6High: hash, low: key.bigEndianWord(at: offset)).stableHash
        }
        return hash % UInt64(count) == index
    }

    func encode(into writer: inout WireWriter) {
        writer.write(count)
        writer.write(index)
    }

    init(from reader: inout WireReader) throws(WireError) {
        count = try reader.integer(in: 1...Int.max)
        index = try reader.integer(in: 0...count - 1)
    }
}
