// The common part of watches in all stores: a notification only triggers a read, and consumers always get what was read. So the
// last value is never missed, whatever a notification says and however it is lost, and no store needs an event parser or rules
// for gaps.

internal import Clocks

/// A key as it was read, and the position from which to wait for its next change.
struct Sighting: Sendable {
    let value: StoredValue?
    let position: String
}

struct Following: Sendable {
    /// Longest interval without a read, which also checks whether the store is reachable.
    let recheckInterval: Duration
    /// Pause after a notification without a new value, so that a faulty store is not read in a tight loop.
    let vainPause: Duration
    let time: JobClock
    let read: @Sendable () async throws(StoreFault) -> Sighting
    /// Returns when the key may have changed since the sighting.
    let change: @Sendable (Sighting) async throws(StoreFault) -> Void

    private static let retryPause = Duration.milliseconds(500)

    /// Two updates are buffered: the last value, and that the store is lost.
    func updates() -> AsyncStream<StoreUpdate> {
        AsyncStream(bufferingPolicy: .bufferingNewest(2)) { continuation in
            let task = Task { await run { continuation.yield($0) } }
            continuation.onTermination = { _ in task.cancel() }
        }
    }

    private func run(_ yield: (StoreUpdate) -> Void) async {
        var last: StoreUpdate?
        while !Task.isCancelled {
            do throws(StoreFault) {
                let sighting = try await read()
                let update = StoreUpdate.value(sighting.value)
                if update != last { yield(update) } else { await time.sleep(vainPause) }
                last = update
                await waitForChange(since: sighting)
            } catch {
                if Task.isCancelled { return }
                if case .unavailable? = last {} else { yield(.unavailable(error)) }
                last = .unavailable(error)
                await time.sleep(Following.retryPause)
            }
        }
    }

    /// A failed notification counts as none; reading shows the state of the store.
    private func waitForChange(since sighting: Sighting) async {
        do throws(StoreFault) {
            try await time.limit("watch", to: recheckInterval) { () throws(StoreFault) in try await change(sighting) }
        } catch {
            if error.reason != .timeout { await time.sleep(Following.retryPause) }
        }
    }
}
