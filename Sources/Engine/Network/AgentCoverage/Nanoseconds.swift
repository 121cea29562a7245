// Units of time.

/// The unit of all times in the graph.
package enum Nanoseconds {
    package static let millisecond: Int64 = 1_000_000
    package static let second: Int64 = 1_000_000_000
    package static let hour = 3_600 * second
}
