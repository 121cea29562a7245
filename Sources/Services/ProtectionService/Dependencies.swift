// What protection needs from the rest of the server.

package import ActiveDefinitions
package import BGPSpeaker
package import EventLogs
package import Monitors
package import QueryDistribution
package import ShardEngine

extension Protector {
    package struct Dependencies: Sendable {
        let queries: QueryCoordinator
        let definitions: DefinitionService
        let counting: CountingMonitor
        let events: EventLog
        let logEvents: @Sendable ([ThresholdEvent]) async -> Void
        /// Number of datagrams received so far.
        let datagrams: @Sendable () -> UInt64
        /// Those of `--protect`.
        let prefixes: [String]
        let notifier: AttackNotifier
        /// nil when BGP is disabled.
        let speaker: Speaker?
        /// How often other coordinators have stopped responding to this one as their leader.
        let followerLosses: @Sendable () async -> Int
        /// Why mitigations need approval even in the mode `automatic`; nil if they do not.
        let mitigationObstacle: @Sendable () -> String?

        package init(
            queries: QueryCoordinator, definitions: DefinitionService, counting: CountingMonitor, events: EventLog,
            logEvents: @escaping @Sendable ([ThresholdEvent]) async -> Void,
            datagrams: @escaping @Sendable () -> UInt64,
            prefixes: [String],
            notifier: AttackNotifier, speaker: Speaker?, followerLosses: @escaping @Sendable () async -> Int,
            mitigationObstacle: @escaping @Sendable () -> String?
        ) {
            self.queries = queries
            self.definitions = definitions
            self.counting = counting
            self.events = events
            self.logEvents = logEvents
            self.datagrams = datagrams
            self.prefixes = prefixes
            self.notifier = notifier
            self.speaker = speaker
            self.followerLosses = followerLosses
            self.mitigationObstacle = mitigationObstacle
        }
    }
}
