// When an agent is polled: refreshes, backoff after failures, and the limit on polls that forged restarts can cause.

import Bytes
import Testing

@testable import Queries
@testable import SNMPPolling

/// An agent whose polls take no time, and happen when they are due.
private struct PolledAgent {
    private var schedule = PollSchedule(PolledAgent.summary(), now: .zero)

    private static func summary(restarts: UInt64 = 0, interfaces: Int = 1, unpolled: Int = 0) -> NamingSummary {
        NamingSummary(
            agent: IPAddress(v4: 1), restarts: restarts, firstArrival: 0, interfaceCount: interfaces,
            unpolledCount: unpolled,
            unnamedCount: 0, unnamed: [], names: nil)
    }

    /// - Returns: the seconds until the next poll, given what the agent reports after this one.
    mutating func poll(
        _ outcome: PollSchedule.Outcome = .complete, restarts: UInt64 = 0, interfaces: Int = 1, unpolled: Int = 0,
        portUp: Int64? = nil
    ) -> Double {
        let now = schedule.due
        schedule.begin()
        schedule.end(outcome, refresh: .seconds(3600), now: now)
        schedule.observe(
            PolledAgent.summary(restarts: restarts, interfaces: interfaces, unpolled: unpolled), portUp: portUp)
        return (schedule.due - now) / Duration.seconds(1)
    }
}

private func isJittered(_ seconds: Double, from expected: Double) -> Bool {
    (0.9 * expected...expected).contains(seconds)
}

@Suite struct PollScheduleTests {
    private var agent = PolledAgent()

    @Test mutating func failuresBackOffUpToTheRefreshInterval() {
        for failures in 0..<100 {
            let seconds = agent.poll(.failed)
            #expect(isJittered(seconds, from: failures < 9 ? Double(10 << failures) : 3600))
        }
        let waits = [agent.poll(), agent.poll(.failed)]
        #expect(isJittered(waits[0], from: 3600) && isJittered(waits[1], from: 10))
    }

    @Test mutating func repeatedRestartsBackOffUntilAQuietInterval() {
        let waits = (1...10).map { agent.poll(restarts: $0) }
        #expect(waits == [2, 4, 8, 16, 32, 64, 128, 256, 300, 300])
        let later = [agent.poll(restarts: 10), agent.poll(restarts: 11)]
        #expect(isJittered(later[0], from: 3600) && later[1] == 2)
    }

    @Test mutating func aPortThatComesUpCausesTwoPolls() {
        let waits = [agent.poll(portUp: 5), agent.poll(portUp: 5), agent.poll(portUp: 5), agent.poll(portUp: 6)]
        #expect(waits[0] == 2 && isJittered(waits[1], from: 35) && isJittered(waits[2], from: 3600) && waits[3] == 2)
    }

    @Test mutating func aFlappingPortIsRateLimited() {
        let waits = (1...20).map { agent.poll(portUp: $0) }
        #expect(waits.prefix(4) == [2, 4, 8, 16] && waits.dropFirst(5).allSatisfy { isJittered($0, from: 35) })
    }

    @Test mutating func aPartialPollBacksOffButFollowsEvents() {
        let waits = [agent.poll(.partial), agent.poll(.partial), agent.poll(.partial, portUp: 1)]
        #expect(isJittered(waits[0], from: 10) && isJittered(waits[1], from: 20) && waits[2] == 2)
    }

    @Test mutating func onlyANewInterfaceWithoutANameCausesAPoll() {
        let waits = [
            agent.poll(interfaces: 2), agent.poll(interfaces: 3, unpolled: 1), agent.poll(interfaces: 3, unpolled: 1),
        ]
        #expect(isJittered(waits[0], from: 3600) && waits[1] == 2 && isJittered(waits[2], from: 3600))
    }
}
