// Errors of the cluster's store, one type for all kinds of stores.

internal import DataFiles

package struct StoreFault: Error, Hashable, Sendable, CustomStringConvertible {
    /// Bounded set: fit for a metric label.
    package enum Reason: String, CaseIterable, Sendable {
        /// No connection, or a temporary error.
        case unreachable
        case timeout
        /// The key is at another revision than expected.
        case conflict
        case tooLarge
        /// The store has no space left.
        case full
        case notPermitted
        /// The stored value or the answer is malformed.
        case damaged
        /// The format version of the store is newer than that of this release, or unreadable.
        case unsupportedFormat
        /// Any other refusal.
        case rejected
    }

    package let reason: Reason
    /// One line for the operator.
    package let message: String

    package init(_ reason: Reason, _ message: String) {
        self.reason = reason
        self.message = message
    }

    package var description: String { message }

    static func conflict(_ key: String) -> StoreFault {
        StoreFault(.conflict, "\(key) was modified concurrently; read it again")
    }

    /// Whether the outcome of the request is unknown, so that another endpoint or a later attempt may succeed.
    package var isWorthAnotherTry: Bool {
        switch reason {
        case .unreachable, .timeout, .damaged: true
        case .conflict, .tooLarge, .full, .notPermitted, .unsupportedFormat, .rejected: false
        }
    }

    init(_ error: StoreError) {
        let reason: Reason =
            switch error.reason {
            case .notPermitted: .notPermitted
            case .tooLarge: .tooLarge
            case .diskFull: .full
            case .damaged: .damaged
            case .notADirectory, .notFound, .inUse, .inUseElsewhere, .unusable, .unanswered, .system: .rejected
            }
        self.init(reason, error.message)
    }
}

/// Text from outside for a message: one line of printable characters, shortened.
func shown(_ text: some StringProtocol) -> String {
    let lengthMax = 200
    let printable = text.unicodeScalars.prefix(lengthMax).map { scalar -> Character in
        scalar.value < 0x20 || scalar.value == 0x7F ? " " : Character(scalar)
    }
    return "\"" + String(printable) + (printable.count == lengthMax ? "…\"" : "\"")
}
