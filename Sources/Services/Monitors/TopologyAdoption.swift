// The setting `topology.adopt`: adds discovered links to the topology after each survey.

package import ActiveDefinitions
internal import Definitions
package import FabricHealth
package import Logging
internal import NetworkTopology

package actor TopologyAdoption {
    private let definitions: DefinitionService
    private let isLeader: @Sendable () async -> Bool
    private let logger: Logger
    private var lastError: String?

    package init(_ definitions: DefinitionService, isLeader: @escaping @Sendable () async -> Bool, logger: Logger) {
        (self.definitions, self.isLeader, self.logger) = (definitions, isLeader, logger)
    }

    package func adopt(_ survey: FabricSurvey) async {
        // A missing shard may hide the evidence that makes a link ambiguous.
        guard survey.isComplete, await isLeader(), let document = survey.adoptedTopology,
            definitions.active.topology.version == survey.topology.version
        else { return }
        do {
            try await definitions.apply(.put(name: "", Definition(.topology, json: document)))
            logger.notice("Adopted discovered links", metadata: ["links": "\(definitions.active.topology.links.count)"])
            lastError = nil
        } catch {
            if lastError != "\(error)" { logger.warning("Failed to adopt discovered links", metadata: ["error": "\(error)"]) }
            lastError = "\(error)"
        }
    }
}
