// A monotonic clock for timeouts, which must not jump when the machine's clock is set. Datagrams are stamped with the machine's
// clock, on which metrics depend (`StateClock`).

/// Time since about the start of the process, never decreasing. Unit: nanoseconds.
package var monotonicNow: Int64 {
    let passed = ContinuousClock.now - monotonicStart
    return passed.components.seconds * 1_000_000_000 + passed.components.attoseconds / 1_000_000_000
}

private let monotonicStart = ContinuousClock.now
