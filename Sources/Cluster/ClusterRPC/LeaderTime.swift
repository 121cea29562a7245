// Ingest nodes, which stamp datagrams, and coordinators, which ask queries, go by the leading coordinator's clock.

internal import Clocks
package import Transport

package enum LeaderTime {
    /// Between two readings of the leader's clock.
    private static let pause = Duration.seconds(5)
    /// What takes longer says nothing about the time.
    private static let timeout = Duration.seconds(1)

    /// Reads the leader's clock again and again until the task is cancelled.
    package static func follow(_ leader: PeerClient) async {
        await read(leader)
        await JobClock.machine.every(pause) { await read(leader) }
    }

    /// Reads the leader's clock once.
    package static func read(_ leader: PeerClient) async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask {
                let begin = SteadyClock.sinceBoot
                guard let stream = try? await leader.open(ClusterPath.time) else { return }
                let end = SteadyClock.sinceBoot
                stream.cancel()
                guard let time = stream.headers[ClusterPath.timeField].flatMap({ Int64($0) }),
                    (0...Int64.max / 2).contains(time)
                else {
                    return
                }
                SteadyClock.follow(leader: time, readBetween: begin, and: end)
            }
            group.addTask { try? await Task.sleep(for: timeout) }
            await group.next()
            group.cancelAll()
        }
    }

    /// Answers a reading.
    package static func tell(_ stream: MessageStream) {
        stream.accept(headers: [ClusterPath.timeField: "\(SteadyClock.now)"])
    }
}
