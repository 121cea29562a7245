// The route that shows whether Weir is set up correctly: where it listens, what it rejects, and how far its numbers can
// be trusted.

internal import APISupport
internal import Bytes
package import ClusterLeadership
internal import FabricHealth
package import HTTPRouter
package import Ingest
package import JSON
package import Membership
package import Monitors
internal import NetworkModel
internal import QueryDistribution
package import TrafficQueries
internal import Transport

package struct SetupRoute: Sendable {
    private let monitor: FabricMonitor
    private let traffic: TrafficService
    private let ingest: @Sendable () -> IngestCounters.Snapshot
    /// nil in a single process.
    private let cluster: ClusterView?
    private let indent: Int

    package init(
        monitor: FabricMonitor, traffic: TrafficService,
        ingest: @escaping @Sendable () -> IngestCounters.Snapshot, cluster: ClusterView?, indent: Int
    ) {
        self.monitor = monitor
        self.traffic = traffic
        self.ingest = ingest
        self.cluster = cluster
        self.indent = indent
    }

    /// - Parameters:
    ///   - isDemo: whether a single server simulates its network.
    ///   - external: where agents reach the listeners through address translation.
    ///   - listener: the socket of a single server.
    ///   - diagnose: returns the members `findings` and `agents`, given the `headers` and `warnings` of `sampling`.
    package func route(
        isDemo: Bool, external: (address: String?, port: Int?),
        listener: @escaping @Sendable () -> SFlowListener?,
        diagnose: @escaping @Sendable (_ sampling: JSONValue) async -> (findings: JSONValue, agents: JSONValue?)
    ) -> Route {
        Route(
            .get, "/setup/json", needs: .read, group: FabricRoutes.group, summary: "Check the set-up",
            details:
                "Weir extension. The `listeners` for sFlow, the devices that the allow lists have `rejected`, the "
                + "`findings` of `weir doctor`, the coverage of the `topology`, and the ports whose `sampling` agrees "
                + "with their counters. `sampling.warnings` has the lasting warnings of queries.",
            answer: .object
        ) { request in
            let headers = await monitor.current(reportingTo: request.completeness).survey.headerDefectsJSON
            let warnings = await traffic.reader(for: request).lastingWarnings()
            let diagnosis = await diagnose(.members(["headers": headers, "warnings": warnings]))
            let report = await monitor.current(reportingTo: request.completeness)
            let ingest = ingest()
            let roles = try? await traffic.reader(for: request).roles()
            let nodes = cluster?.snapshot?.members.filter { $0.join.role == .ingest && $0.state != .gone } ?? []
            let listeners =
                listener().map { [json($0, node: nil)] }
                ?? nodes.filter { $0.admission?.isReplay != true }.map { json($0.listener, node: $0.join.name) }
            let isSimulated = isDemo || nodes.contains { $0.join.isDemo }
            let isReplay = cluster == nil || !nodes.isEmpty
            let rejected = ingest.admission.rejections.ordered { $0.datagrams > $1.datagrams }.map { one in
                JSONValue.members([
                    "source": .string(one.source), "agent": .string(one.agent), "reason": .string(one.reason.rawValue),
                    "datagrams": .number(Double(one.datagrams)),
                ])
            }
            let datagrams = JSONValue.members([
                "received": .number(Double(ingest.datagramsReceived)),
                "rejected": .number(Double(ingest.admission.rejected)),
                "droppedByKernel": ingest.countsKernelDrops ? .number(Double(ingest.droppedByKernel)) : nil,
            ])
            let topology = JSONValue.members([
                "links": report.survey.coverage,
                "configured": roles.map { TopologyCoverage(configured: $0, report.survey).json },
                "discovered": roles.map { TopologyCoverage(discovered: $0, report.survey).json },
            ])
            let sampling = JSONValue.members([
                "ports": .count(report.survey.portCount), "agreeing": .count(report.comparedPorts.agreeing),
                "mismatched": .count(report.comparedPorts.mismatched),
                "problems": .array(report.problems.filter(\.kind.isOfSampling).prefix(100).map(\.json)),
                "headers": report.survey.headerDefectsJSON, "warnings": warnings,
            ])
            let source = !listeners.isEmpty ? "udp" : isSimulated ? "demo" : isReplay ? "replay" : "none"
            let isTranslated = external.address != nil || external.port != nil
            let target = JSONValue.members([
                "address": external.address.map(JSONValue.string), "port": external.port.map { .count($0) },
            ])
            let body = JSONValue.members([
                "source": .string(source), "listeners": .array(listeners), "datagrams": datagrams,
                "allowList": .bool(!listeners.isEmpty && !ingest.admission.isOpen), "rejected": .array(rejected),
                "external": isTranslated ? target : nil, "agents": diagnosis.agents,
                "findings": diagnosis.findings, "topology": topology, "sampling": sampling,
            ])
            return .json(indent: indent) { $0.value(body) }
        }
    }

    /// - Parameter listener: nil until an ingest node has reported it.
    private func json(_ listener: SFlowListener?, node: String?) -> JSONValue {
        .members([
            "node": node.map(JSONValue.string), "port": listener.map { .count($0.port) },
            "addresses": .array((listener?.addresses ?? []).map { .string($0.description) }),
        ])
    }
}
