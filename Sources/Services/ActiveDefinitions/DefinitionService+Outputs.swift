// What flow export, forwarding and BGP get of the definitions: nothing in a copy that awaits its promotion.

internal import BGP
internal import Bytes
internal import Definitions

extension DefinitionService {
    /// Call it when `Targets.maySend` or `Targets.mitigationFence` has changed.
    package func updateOutputs() async {
        try? await inTurn { service in
            let outbound: DefinitionSet = service.outbound(service.current)
            service.targets.setExports?(outbound.flows.dictionary)
            service.targets.setForwarding?(outbound)
            await service.targets.setRouting?(service.outboundPlan)
        }
    }

    func outbound(_ set: DefinitionSet) -> DefinitionSet { targets.maySend() ? set : .empty }

    var outboundPlan: RoutingPlan {
        guard targets.maySend() else { return RoutingPlan() }
        return targets.mitigationFence() == nil ? plan : MitigationSet.removed(from: plan)
    }
}
