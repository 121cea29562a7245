// Lets a thread wait for work. The standard library's Synchronization module has locks but no way to wait, and the timeout of a
// `DispatchSemaphore` is a wall-clock time on Linux: if the clock is set back by an hour, the wait takes an hour longer.

internal import CSocket
internal import Glibc

package final class Semaphore: @unchecked Sendable {
    private let semaphore = UnsafeMutablePointer<sem_t>.allocate(capacity: 1)

    package init() { sem_init(semaphore, 0, 0) }

    deinit {
        sem_destroy(semaphore)
        semaphore.deallocate()
    }

    package func signal() { sem_post(semaphore) }

    package func wait() { while sem_wait(semaphore) != 0, errno == EINTR {} }

    /// - Returns: false if the time passed without a signal.
    @discardableResult package func wait(atMost duration: Duration) -> Bool {
        csocket_semaphore_wait(semaphore, Int64(duration / .nanoseconds(1))) == 0
    }
}
