// Serializes changes to one resource, so that the previous value in the audit log is the one that the change replaced.

package actor ResourceLocks {
    /// The waiting requests of each locked resource, bounded by the server's limit on concurrent requests.
    private var waiting: [[String]: [CheckedContinuation<Void, Never>]] = [:]

    package init() {}

    package func lock(_ resource: [String]) async {
        guard waiting[resource] != nil else {
            waiting[resource] = []
            return
        }
        await withCheckedContinuation { waiting[resource]?.append($0) }
    }

    package func unlock(_ resource: [String]) {
        guard waiting[resource]?.isEmpty == false else {
            waiting[resource] = nil
            return
        }
        waiting[resource]?.removeFirst().resume()
    }
}
