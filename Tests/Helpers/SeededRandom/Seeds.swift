private import Glibc

/// The seeds of a property's cases. `Tests/run.sh --quick` tries the first quarter: what a change has just broken fails
/// for most seeds.
package func seeds(_ count: UInt64) -> Range<UInt64> {
    getenv("FEW_SEEDS") == nil ? 0..<count : 0..<(count + 3) / 4
}
