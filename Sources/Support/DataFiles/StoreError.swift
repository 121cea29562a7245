// Errors of stored files.

/// The reason why something could not be read or stored. The message is one line for the operator: the file, the problem, and
/// if necessary what to do.
package struct StoreError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Bounded set: fit for a metric label.
    package enum Reason: String, CaseIterable, Sendable {
        case notADirectory, notPermitted, notFound, inUse, diskFull, tooLarge, damaged, unusable
        /// Only the lock file is locked, as by a process on another machine that has crashed a moment ago.
        case inUseElsewhere
        /// A remote store did not confirm that it has stored the data.
        case unanswered
        /// Any other error of the operating system.
        case system
    }

    package let reason: Reason
    package let message: String

    package init(_ reason: Reason, _ message: String) {
        self.reason = reason
        self.message = message
    }

    package var description: String { message }
}

extension StoreError {
    /// - Parameter action: completes "cannot …".
    package init(cannot action: String, _ error: SystemError) {
        self.init(error.reason, "cannot \(action): \(error.text)")
    }

    /// If permission is denied, the message also names the owner of the file, or of its directory.
    /// - Parameter action: completes "cannot … PATH".
    package init(cannot action: String, path: String, _ error: SystemError) {
        let obstacle: String? = error.isDenial ? Ownership.obstacle(to: path) : nil
        let cause: String = obstacle.map { "; user \(Ownership.user) needs access to \($0)" } ?? ""
        self.init(error.reason, "cannot \(action) \(path): \(error.text)\(cause)")
    }
}
