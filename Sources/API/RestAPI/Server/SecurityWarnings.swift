// Dangerous combinations of settings and definitions, for the log, the console and `weir doctor`.

internal import ClusterLeadership
internal import Definitions
package import HTTPRouter
internal import Ingest
internal import JSON
package import Logging
internal import Membership
package import Supervision
internal import Synchronization
internal import Transport

package enum SecurityWarnings {
    package static func current(_ context: APIContext) -> [String] {
        forgedSFlow(context) + (context.cluster?.secretWarnings ?? [])
    }

    private static func forgedSFlow(_ context: APIContext) -> [String] {
        guard context.definitions().mitigatesAutomatically, context.ingest().admission.isOpen else { return [] }
        return [
            "Automatic mitigation is enabled, but sFlow is accepted from any address: forged datagrams can "
                + "trigger a mitigation. Set --sflow-allow or "
                + "--sflow-allow-agents\(context.cluster == nil ? "" : " on every ingest node")."
        ]
    }

    package static func route(_ context: APIContext) -> Route {
        Route(
            .get, "/warnings/json", needs: .read, group: "Security",
            summary: "List security warnings about the configuration",
            answer: .json(schema: #"{"type":"array","items":{"type":"string"}}"#)
        ) { _ in
            .json(indent: context.indent) { json in
                json.array { json in for text in current(context) { json.element { $0.string(text) } } }
            }
        }
    }

    /// Logs each warning when it begins to apply.
    package static func loggingJob(_ context: APIContext, logger: Logger) -> Job {
        let logged = Mutex<[String]>([])
        return Job("security-warnings", every: .seconds(1)) { _ in
            logged.withLock { logged in
                let warnings = current(context)
                for warning in warnings where !logged.contains(warning) { logger.warning("\(warning)") }
                logged = warnings
            }
        }
    }
}
