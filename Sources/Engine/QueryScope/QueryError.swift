/// An invalid query. The message is shown to the user and says what to change.
package struct QueryError: Error, Hashable, Sendable {
    package let message: String

    package init(_ message: String) { self.message = message }
}

/// Limits for one query, so that a single request cannot exhaust the server's memory.
package enum QueryLimits {
    /// Number of agents, of metrics, and of filter patterns in a query.
    package static let agentsMax = 10_000
    package static let metricsMax = 1_000
    package static let patternsMax = 1_000
    /// Number of metrics in one part of a scrape.
    package static let familiesMax = 4_096
    /// Spaces by which a dump is indented.
    package static let indentMax = 8
    /// Length of a name or pattern. Unit: bytes.
    package static let nameBytesMax = 1_024
}

/// Thrown when a host does not answer; the other hosts' answers are still used.
package struct HostUnavailable: Error, Hashable, Sendable, CustomStringConvertible {
    package let host: String
    package let why: String
    /// The epoch of the host's map, if it refused because the query used an older one.
    package let newerEpoch: UInt64?

    package init(host: String, why: String, newerEpoch: UInt64? = nil) {
        self.host = host
        self.why = why
        self.newerEpoch = newerEpoch
    }

    package var description: String { "\(host): \(why)" }
}
