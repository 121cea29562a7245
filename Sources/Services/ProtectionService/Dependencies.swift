// What protection needs from the rest of the server.

package import ActiveDefinitions
package import BGPSpeaker
package import EventLogs
package import QueryDistribution
package import ShardEngine

extension Protector {
    package typealias EventSink = @Sendable ([ThresholdEvent]) -> Void

    package struct Dependencies: Sendable {
        let queries: QueryCoordinator
        let definitions: DefinitionService
        let events: EventLog
        /// Returns nil while another coordinator is the leader.
        let eventSink: @Sendable () async -> EventSink?
        /// Number of datagrams received so far.
        let datagrams: @Sendable () -> UInt64
        /// Those of `--protect`.
        let prefixes: [String]
        let notifier: AttackNotifier
        /// nil when BGP is disabled.
        let speaker: Speaker?
        /// How often other coordinators have stopped responding to this one as their leader.
        let followerLosses: @Sendable () async -> Int
        /// Whether a replayed capture triggers the polls, so that its own clock applies at any pace.
        let playsCapture: Bool

        package init(
            queries: QueryCoordinator, definitions: DefinitionService, events: EventLog,
            eventSink: @escaping @Sendable () async -> EventSink?, datagrams: @escaping @Sendable () -> UInt64, prefixes: [String],
            notifier: AttackNotifier, speaker: Speaker?, followerLosses: @escaping @Sendable () async -> Int, playsCapture: Bool
        ) {
            (self.queries, self.definitions, self.events, self.eventSink) = (queries, definitions, events, eventSink)
            (self.datagrams, self.prefixes, self.notifier, self.speaker) = (datagrams, prefixes, notifier, speaker)
            (self.followerLosses, self.playsCapture) = (followerLosses, playsCapture)
        }
    }
}
