// Sleeping on the machine's clock.

import Clocks
import Synchronization
import Testing

@Suite struct TimerTests {
    @Test func sleepEndsAfterItsTimeOrWhenCancelled() async {
        let endless = (0..<100).map { _ in Task { await JobClock.machine.sleep(.seconds(Int64.max)) } }
        let time = await ContinuousClock().measure { await JobClock.machine.sleep(.milliseconds(20)) }
        #expect(time >= .milliseconds(20))
        for task in endless { task.cancel() }
        for task in endless { await task.value }
    }

    @Test func anIdleTaskWakesWhenItHasWork() async {
        let checks = Atomic(0)
        let time = await ContinuousClock().measure {
            await JobClock.machine.sleepWhileIdle(.milliseconds(1)) { checks.add(1, ordering: .relaxed).newValue < 3 }
        }
        let count = checks.load(ordering: .relaxed)
        // On a stalled machine, the limit on idle time can come first.
        #expect(count == 3 || count < 3 && time > .seconds(1))
    }
}
