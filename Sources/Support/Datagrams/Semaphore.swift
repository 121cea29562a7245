// Lets a thread wait for work. The standard library's Synchronization module has locks but no way to wait.

internal import Dispatch

package final class Semaphore: Sendable {
    private let semaphore = DispatchSemaphore(value: 0)

    package init() {}

    package func signal() { semaphore.signal() }
    package func wait() { semaphore.wait() }
    package func wait(atMost duration: Duration) { _ = semaphore.wait(timeout: .now() + duration / .seconds(1)) }
}
