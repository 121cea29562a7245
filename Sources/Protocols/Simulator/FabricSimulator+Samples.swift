// Flow samples and discarded-packet events, as they go on the wire. Layouts: sFlow version 5, structures flow_sample,
// flow_sample_expanded, discarded_packet and the flow records named below.

import Bytes
internal import Capture

/// Tags of samples and of flow records (enterprise 0).
enum FlowTag {
    static let flowSample: UInt32 = 1
    static let flowSampleExpanded: UInt32 = 3
    static let discardedPacket: UInt32 = 5

    static let sampledHeader: UInt32 = 1
    static let extendedSwitch: UInt32 = 1001
    static let extendedRouter: UInt32 = 1002
    static let extendedEgressQueue: UInt32 = 1036
    static let extendedACL: UInt32 = 1037
    static let extendedFunction: UInt32 = 1038
    static let extendedTimestamp: UInt32 = 1043
}

extension FabricSimulator {
    /// Adds a sample of packet `position` (from 1) of those that cross the switch; `pool` includes that packet.
    mutating func addFlowSample(_ crossing: Crossing, position: Int, pool: UInt32) {
        let (hop, node) = (crossing.hop, crossing.hop.node)
        let isExpanded = nodes[node].usesExpandedFormats
        ports[hop.input].flowSequence &+= 1
        let input = ports[hop.input].ifIndex
        let isDropped = position > crossing.forwarded
        let outputFormat: UInt32 = isDropped ? 1 : 0
        let output = isDropped ? crossing.dropReason.rawValue : ports[hop.output].ifIndex

        let start = sample.open(isExpanded ? FlowTag.flowSampleExpanded : FlowTag.flowSample)
        sample.append32(ports[hop.input].flowSequence)
        if isExpanded { sample.append32(0) }
        sample.append32(input)
        sample.append32(UInt32(configuration.samplingRate))
        sample.append32(pool)
        sample.append32(ports[hop.input].sampleDrops)
        if isExpanded {
            for word in [0, input, outputFormat, output] { sample.append32(word) }
        } else {
            sample.append32(input)
            sample.append32(outputFormat << 30 | output)
        }
        sample.append32(hop.nextHop == nil ? 2 : 3)
        sample.appendHeader(of: crossing.flow, at: hop, packet: crossing.firstPacket + position - 1)
        appendForwarding(crossing)
        sample.close(start)
        enqueueSample(node)
    }

    /// Adds the event of the first dropped packet.
    mutating func addDiscardEvent(_ crossing: Crossing) {
        let hop = crossing.hop
        ports[hop.input].discardSequence &+= 1
        let reason = crossing.dropReason
        let start = sample.open(FlowTag.discardedPacket)
        sample.append32(ports[hop.input].discardSequence)
        sample.append32(0)
        sample.append32(ports[hop.input].ifIndex)
        sample.append32(ports[hop.input].eventDrops)
        sample.append32(ports[hop.input].ifIndex)
        // Known only for packets that were dropped on egress.
        sample.append32(reason == .noBufferSpace ? ports[hop.output].ifIndex : 0)
        sample.append32(crossing.dropReason.rawValue)
        sample.append32(reason == .blackholeRoute ? 2 : 3)
        sample.appendHeader(of: crossing.flow, at: hop, packet: crossing.firstPacket + crossing.forwarded)
        if reason == .accessList {
            let record = sample.open(FlowTag.extendedACL)
            sample.append32(10)
            sample.appendOpaque("deny-udp-9999")
            sample.append32(1)
            sample.close(record)
        } else if reason == .noBufferSpace {
            let record = sample.open(FlowTag.extendedEgressQueue)
            sample.append32(2)
            sample.close(record)
        }
        let function = sample.open(FlowTag.extendedFunction)
        sample.appendOpaque(reason == .accessList ? "ingress_acl" : reason == .noBufferSpace ? "egress_enqueue" : "route_lookup")
        sample.close(function)
        sample.close(start)
        enqueueSample(hop.node)
    }

    private mutating func appendForwarding(_ crossing: Crossing) {
        let (flow, hop) = (crossing.flow, crossing.hop)
        let priority: UInt32 = flow.vlan == nil ? 0 : UInt32(SimulatedFlow.tagPriority)
        let vlans = sample.open(FlowTag.extendedSwitch)
        for word in [hop.sourceVLAN, priority, hop.destinationVLAN, priority] { sample.append32(word) }
        sample.close(vlans)
        guard let nextHop = hop.nextHop else { return }
        let router = sample.open(FlowTag.extendedRouter)
        sample.append32(nextHop.isIPv6 ? 2 : 1)
        sample.append(nextHop)
        let maskLength: UInt32 = nextHop.isIPv6 ? 64 : 24
        sample.append32(maskLength)
        sample.append32(maskLength)
        sample.close(router)
    }
}

extension [UInt8] {
    mutating func appendHeader(of flow: SimulatedFlow, at hop: Hop, packet: Int) {
        let record = open(FlowTag.sampledHeader)
        append32(1)  // Ethernet
        append32(UInt32(flow.frameOctets + hop.overheadOctets))
        append32(4)  // the FCS was taken off
        let length = count
        append32(0)
        flow.appendSampledFrame(at: hop, packet: packet, to: &self)
        let headerBytes = count - length - 4
        overwrite32(UInt32(headerBytes), at: length)
        pad(headerBytes)
        close(record)
    }
}
