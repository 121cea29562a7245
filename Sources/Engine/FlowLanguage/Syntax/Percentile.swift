// The parameter of a value such as `p99.9:transitdelay`.

package struct Percentile: Hashable, Sendable, BitwiseCopyable {
    /// An integer, so that ranks have no rounding error.
    package let partsPerMillion: UInt32

    package init?(partsPerMillion: UInt32) {
        guard partsPerMillion <= 1_000_000 else { return nil }
        self.partsPerMillion = partsPerMillion
    }

    /// - Parameter percent: from 0 to 100, with up to four decimals.
    init?(percent: some Collection<UInt8>) {
        let parts = Array(percent).split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        guard parts.count <= 2, parts.allSatisfy({ (1...4).contains($0.count) && $0.allSatisfy(\.isDigit) }) else {
            return nil
        }
        let digits = (Array(parts.joined()) + Array("0000".utf8)).prefix(parts[0].count + 4)
        self.init(partsPerMillion: digits.reduce(0) { 10 * $0 + UInt32($1 & 0x0F) })
    }

    /// The nearest rank among `count` values in ascending order, from 1; 0 for the percentile 0.
    package func rank(among count: UInt64) -> UInt64 {
        UInt64((UInt128(count) * UInt128(partsPerMillion) + 999_999) / 1_000_000)
    }
}
