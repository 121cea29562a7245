// Dangerous settings and definitions, and expiring certificates, for the log, the console and `weir doctor`.

internal import APISupport
package import ClusterLeadership
package import Definitions
package import HTTPRouter
package import Ingest
internal import JSON
package import Logging
internal import Membership
internal import ResponseCodes
package import Supervision
internal import Synchronization
package import Transport

package struct SecurityWarnings: Sendable {
    private let definitions: @Sendable () -> DefinitionSet
    private let ingest: @Sendable () -> IngestCounters.Snapshot
    /// nil in a single process.
    private let cluster: ClusterView?
    private let outbound: OutboundGate
    private let certificates: [CertificateExpiry]

    /// The console shows every warning on every page.
    private static let rulesMax: Int = 10

    package init(
        definitions: @escaping @Sendable () -> DefinitionSet,
        ingest: @escaping @Sendable () -> IngestCounters.Snapshot, cluster: ClusterView?, outbound: OutboundGate,
        certificates: [PeerTLS]
    ) {
        self.outbound = outbound
        self.definitions = definitions
        self.ingest = ingest
        self.cluster = cluster
        self.certificates = certificates.map(CertificateExpiry.init)
    }

    private var unpromotedCopy: [String] {
        guard outbound.awaitsPromotion else { return [] }
        return [
            "This is a restored or adopted copy that is not promoted: it sends no notifications, heartbeats, BGP "
                + "updates, flow records, forwarded sFlow or SNMP requests, runs no scripts, and does not write to the "
                + "bucket. If it replaces its original, run `weir promote`."
        ]
    }

    private var current: [ResponseWarning] {
        let texts: KeyValuePairs<WarningCode, [String]> = [
            .unpromotedCopy: unpromotedCopy, .mitigationSuspended: suspendedMitigation,
            .unprotectedSecrets: cluster?.secretWarnings ?? [], .certificateExpiry: expiringCertificates,
        ]
        return texts.flatMap { code, texts in texts.map { ResponseWarning(code, $0) } } + rulesWithoutAddress
    }

    private var rulesWithoutAddress: [ResponseWarning] {
        definitions().rulesWithoutAddress.prefix(Self.rulesMax).map { name, warning in
            ResponseWarning(.suspectDefinition, "BGP rule \(name): \(warning.message).", ["member": warning.place])
        }
    }

    private var expiringCertificates: [String] {
        let own: [String] = certificates.flatMap(\.warnings)
        guard let cluster else { return own }
        let ofMembers: [String] = (cluster.snapshot?.members ?? []).flatMap { member in
            member.heartbeat.warnings.map { "\(member.join.name): \($0)" }
        }
        return own + cluster.followerWarnings.current + ofMembers
    }

    private var suspendedMitigation: [String] {
        guard definitions().mitigatesAutomatically,
            let obstacle = MitigationObstacle(cluster: cluster, admission: ingest().admission), obstacle.needsOperator
        else { return [] }
        return ["Automatic mitigation is suspended, and attacks need approval: \(obstacle)."]
    }

    package func route(indent: Int) -> Route {
        Route(
            .get, "/warnings/json", needs: .read, group: "Security",
            summary: "List security warnings about the configuration",
            queryParameters: [
                Route.Parameter("codes", "true lists objects with `code` and `text` instead of texts.", example: "true")
            ],
            answer: .json(schema: #"{"type":"array","items":{"oneOf":[{"type":"string"},{"type":"object"}]}}"#)
        ) { request in
            let hasCodes = try request.isSet("codes")
            return .json(indent: indent) { json in
                json.array { json in
                    for warning in current {
                        var object = warning.json
                        object.set("text", .string(warning.text))
                        json.element { hasCodes ? $0.value(.object(object)) : $0.string(warning.text) }
                    }
                }
            }
        }
    }

    /// Logs each warning when it begins to apply.
    package func loggingJob(logger: Logger) -> Job {
        let logged = Mutex<[String]>([])
        return Job("security-warnings", every: .seconds(1)) { _ in
            logged.withLock { logged in
                let warnings = current.map(\.text)
                for warning in warnings where !logged.contains(warning) { logger.warning("\(warning)") }
                logged = warnings
            }
        }
    }
}
