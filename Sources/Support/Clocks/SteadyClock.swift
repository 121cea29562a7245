// The clock with which datagrams are stamped and queries are asked. It follows the machine's clock, and at nodes of a
// cluster that of the leading coordinator, but hardly ever jumps: when one of them is set, this clock runs a little
// faster or slower until it agrees. Otherwise values would seem to come from the future or to be old, and rates would
// be wrong, until the difference has passed.

internal import CSocket
internal import Synchronization

/// The rules of the clock, without a clock: times go in.
package struct SteadyTime: Sendable {
    /// The clock's seconds are wrong by at most a fiftieth. One that was wrong by a minute is right after 50 minutes.
    package static let slewParts: Int64 = 50
    /// From this difference on the clock does jump: nobody can wait for it, and shards begin anew
    /// (`Shard.latenessMax`). Unit: nanoseconds.
    package static let jump: Int64 = 600_000_000_000
    /// The machine's clock is right if it agrees with the leader's up to this difference. Unit: nanoseconds.
    package static let tolerance: Int64 = 250_000_000

    /// Difference to the time since the machine's start. Unit: nanoseconds.
    private var offset: Int64?
    /// The same of the leader's clock; nil while the machine's clock is right.
    private var leader: Int64?
    /// The same of the machine's clock at the latest reading of the leader's; nil unless this node follows.
    private var comparedMachine: Int64?
    private var hasFollowed = false
    private var last: Int64 = 0

    package init() {}

    /// The time. All times are in nanoseconds.
    /// - Parameters:
    ///   - steady: time since the machine's start.
    ///   - machine: the machine's clock.
    package mutating func now(steady: Int64, machine: Int64) -> Int64 {
        // A follower ignores a step of its machine's clock. If it followed that until the next reading, the polls of
        // an agent that reach several nodes would have wrong intervals, and a jump back would replace history.
        if leader == nil, let comparedMachine, abs(machine - steady - comparedMachine) > SteadyTime.tolerance {
            leader = comparedMachine
        }
        let wanted = leader ?? machine - steady
        let known = offset ?? wanted
        let most = max(0, steady - last) / SteadyTime.slewParts
        let isFar = abs(wanted - known) >= SteadyTime.jump
        let next = isFar ? wanted : known + min(max(wanted - known, -most), most)
        (offset, last) = (next, max(last, steady))
        return steady + next
    }

    /// Called when the leader's clock has been read.
    /// - Parameters:
    ///   - leader: its difference to the time since this machine's start.
    ///   - uncertainty: largest error of that.
    ///   - machine: the same difference of the machine's clock.
    package mutating func follow(leader: Int64, uncertainty: Int64, machine: Int64) {
        if abs(leader - machine) <= uncertainty + SteadyTime.tolerance {
            self.leader = nil
        } else {
            // The smallest change that fits the reading: precise ones correct the estimate, and slow ones leave it.
            self.leader = min(max(self.leader ?? leader, leader - uncertainty), leader + uncertainty)
        }
        // Nothing has been stamped before the first time.
        if !hasFollowed { offset = self.leader ?? machine }
        hasFollowed = true
        comparedMachine = machine
    }

    /// Called when this node leads.
    package mutating func lead() {
        leader = nil
        comparedMachine = nil
        hasFollowed = true
    }
}

package enum SteadyClock {
    private static let time = Mutex(SteadyTime())

    /// Unit: nanoseconds since the Unix epoch.
    package static var now: Int64 { time.withLock { $0.now(steady: csocket_boot_ns(), machine: csocket_now_ns()) } }

    /// Time since the machine has started. Unit: nanoseconds.
    package static var sinceBoot: Int64 { csocket_boot_ns() }

    /// Takes the leader's time into account, which was read between two times since the machine's start.
    package static func follow(leader: Int64, readBetween begin: Int64, and end: Int64) {
        let uncertainty = max(0, end - begin) / 2
        time.withLock {
            $0.follow(
                leader: leader - begin - uncertainty, uncertainty: uncertainty,
                machine: csocket_now_ns() - csocket_boot_ns())
        }
    }

    /// Follows the machine's clock again, since this node leads.
    package static func lead() { time.withLock { $0.lead() } }
}
