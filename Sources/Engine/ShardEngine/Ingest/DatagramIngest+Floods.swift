// Passes flow samples to and from protected addresses on to DDoS detection.

internal import Bytes
internal import FloodSampling
internal import Packets
internal import SFlow

extension DatagramIngest {
    /// - Parameters:
    ///   - source: index of the sample's data source, which need not be its port.
    ///   - tunneled: reads the inner packet; called only for GRE and IP-in-IP.
    @inline(always)
    mutating func tap(
        _ sample: FlowSample, source: Int, in datagram: RawSpan, packet: () -> FloodPacket?,
        tunneled: () -> (packet: FloodPacket, greKey: UInt32?)? = { nil }
    ) {
        if metering == nil { beginMetering() }
        guard let (tap, meter) = metering else { return }
        meter.with { meter in
            let packets = meter.packets(of: sample, source: source)
            let threshold = tap.with { $0.threshold }
            guard !meter.isSkipped,
                packets >= threshold
                    || meter.isRetained(packets, threshold: threshold, digest: { DatagramStamp.digest(datagram) }),
                let packet = packet()
            else { return }
            let payload = packet.kind.isTunnel ? tunneled().map { TunnelPayload($0.packet, greKey: $0.greKey) } : nil
            guard tap.with({ $0.wants(packet, payload: payload) }) else { return }
            let isEdge = shard.hasTopology && sample.input.kind == .single && shard.names.isEdgePort(sample.input.value)
            var record = meter.record(packet, sample, source: source, packets: packets, isEdge: isEdge) {
                DatagramStamp.digest(datagram)
            }
            record.payload = payload
            record.isRateSuspected = isRateSuspected || awaitsRateCheck(sample)
            tap.with { $0.add(record) }
        }
    }

    private mutating func beginMetering() {
        if agent.floodMeter == nil { agent.floodMeter = AgentMeter(agent: agent.address) }
        guard let tap = shard.floodTap.map(Uncounted.init), let meter = agent.floodMeter.map(Uncounted.init) else {
            return
        }
        metering = (tap, meter)
        meter.with {
            $0.beginDatagram(
                subAgent: device, run: run, uptimeMilliseconds: time.uptimeMilliseconds, arrival: arrival,
                weight: weight,
                isLate: isLate)
        }
    }
}
