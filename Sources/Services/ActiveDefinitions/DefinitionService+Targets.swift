// Where definitions are activated.

package import BGP
package import Bytes
package import Definitions
package import FlowLanguage
package import Labels
package import NetworkTopology
package import ShardEngine

extension DefinitionService {
    /// The users of definitions. Each call returns when the new definitions are active there.
    package struct Targets: Sendable {
        package var setTopology: @Sendable (Topology) async -> Void
        package var setAssignedNames: @Sendable (AssignedNameTable) async -> Void = { _ in }
        package var setFlows: @Sendable ([ActiveFlow]) async -> Void
        /// nil where there are no thresholds to test.
        package var setThresholds: (@Sendable (PersistentDictionary<String, ThresholdDefinition>) async -> Void)?
        /// Called before the shards get the flows, so that no record reaches an exporter that does not know its
        /// definition. nil where nothing is exported.
        package var setExports: (@Sendable ([String: FlowDefinition]) -> Void)?
        /// Announces routes and rules to BGP neighbours. nil: there is no BGP speaker.
        package var setRouting: (@Sendable (RoutingPlan) async -> Void)?
        /// nil where no datagrams are received.
        package var setForwarding: (@Sendable (DefinitionSet) -> Void)?
        /// While this is false, exports, forwarding and routing get no definitions. See `updateOutputs`.
        package var maySend: @Sendable () -> Bool = { true }
        /// Why a change may not enable automatic mitigation; nil if it may.
        package var mitigationRefusal: @Sendable () -> String? = { nil }
        /// Whether this is a coordinator that acts as the leader while its store is unavailable.
        package var leadsWithoutStore: @Sendable () -> Bool = { false }
        /// Why such a leader may not change mitigations; nil if it may.
        package var provisionalRefusal: @Sendable () -> String? = { nil }
        /// Why another coordinator may lead beside such a leader; nil if none that it knows does.
        package var missingPromises: @Sendable () -> String? = { nil }
        /// Why routing gets no mitigations yet; nil if it does. See `updateOutputs`.
        package var mitigationFence: @Sendable () -> String? = { nil }
        /// Sends the complete set to other nodes, which compile it themselves. nil where there are none.
        package var spread: (@Sendable (DefinitionSet) async -> Void)?

        package init(
            setTopology: @escaping @Sendable (Topology) async -> Void = { _ in },
            setFlows: @escaping @Sendable ([ActiveFlow]) async -> Void = { _ in },
            setThresholds: (@Sendable (PersistentDictionary<String, ThresholdDefinition>) async -> Void)? = nil,
            setExports: (@Sendable ([String: FlowDefinition]) -> Void)? = nil,
            setRouting: (@Sendable (RoutingPlan) async -> Void)? = nil,
            spread: (@Sendable (DefinitionSet) async -> Void)? = nil
        ) {
            self.setRouting = setRouting
            self.spread = spread
            self.setTopology = setTopology
            self.setFlows = setFlows
            self.setThresholds = setThresholds
            self.setExports = setExports
        }

        /// Settings that have it already stay changeable; the detector suspends it.
        func checkMitigation(from old: DefinitionSet, to new: DefinitionSet) throws(DefinitionError) {
            guard new.protection != old.protection, new.mitigatesAutomatically, !old.mitigatesAutomatically,
                let refusal = mitigationRefusal()
            else { return }
            throw DefinitionError(.badValue, at: "protection", "the mode automatic needs an allow list: \(refusal)")
        }
    }
}
