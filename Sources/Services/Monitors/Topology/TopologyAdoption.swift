// The setting `topology.adopt`: adds discovered links to the topology after each survey.

package import ActiveDefinitions
internal import Definitions
internal import FabricHealth
package import Logging
internal import NetworkTopology
package import Supervision

package actor TopologyAdoption {
    private let monitor: FabricMonitor
    private let definitions: DefinitionService
    private let logger: Logger
    /// The time of the last survey that left nothing to adopt.
    private var lastSurvey: Int64?
    private var lastAdoption: Int64 = 0

    private static let linksPerSecond = 1_000

    package init(_ monitor: FabricMonitor, _ definitions: DefinitionService, logger: Logger) {
        self.monitor = monitor
        self.definitions = definitions
        self.logger = logger
    }

    package nonisolated var job: Job {
        Job("topology-adoption", every: .seconds(FabricMonitor.intervalSeconds), [.leaderOnly, .followsData]) { _ in
            try await self.adopt()
        }
    }

    private func adopt() async throws {
        // An adoption would delay the links that are still being discovered.
        guard !monitor.isCatchingUp else { return }
        let survey = await monitor.report.survey
        // A missing shard may hide the evidence that makes a link ambiguous.
        guard survey.isComplete, !survey.hasPartlyReadDevices, survey.graph.time != lastSurvey,
            definitions.active.topology.version == survey.topology.version
        else { return }
        // Each adoption rewrites the whole topology, after which all ports are read again.
        let pause = Int64(survey.topology.links.count / Self.linksPerSecond) * 1_000_000_000
        guard abs(survey.graph.time - lastAdoption) >= pause else { return }
        lastAdoption = survey.graph.time
        guard let document = survey.adoptedTopology else {
            lastSurvey = survey.graph.time
            return
        }
        let adopted = try Definition(.topology, json: document)
        let isAdopted: Bool = try await definitions.update {
            $0.topology.version == survey.topology.version ? .put(name: "", adopted) : nil
        }
        guard isAdopted else { return }
        logger.notice("Adopted discovered links", metadata: ["links": "\(definitions.active.topology.links.count)"])
    }
}
