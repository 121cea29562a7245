// The tables of the inference's first step, and the duplicates that it removes within one device.

import Bytes
import SFlow
import Testing

@testable import CountingAnalysis
@testable import PacketCounting

/// The samples of one switch, at a sampling rate of 1 in 100.
private struct Switch {
    var evidence = CountingEvidence()

    mutating func sample(
        onIngress: Bool, from input: UInt32, to output: UInt32, source: UInt32, network: UInt32 = 1, ttl: UInt8 = 64,
        count: UInt32 = 20
    ) {
        let dataSource = DataSource(classNumber: 0, index: onIngress ? input : output)
        let point = ObservationPoint(agent: IPAddress(v4: 1), source: dataSource, isIngress: onIngress)
        var flow = FlowObservation()
        flow.point = evidence.index(of: point, scale: 100, CountingEvidence.Point(point))
        flow.input = onIngress ? 0 : input
        flow.output = output
        flow.packet.source = source
        flow.packet.sourceMAC = 1_000 + source
        flow.packet.sourceNetwork = network
        flow.packet.flow = 1
        flow.packet.position = PathPosition(ttl: ttl, tunnelTTL: nil)
        evidence.add(flow, samples: count, packets: 100 * UInt64(count))
    }

    var traffic: SampledTraffic { SampledTraffic(evidence, KnownPorts()) }
}

@Suite struct SampledTrafficTests {
    @Test func rowsAreGroupedBySourceAndPortClass() {
        var device = Switch()
        device.sample(onIngress: true, from: 2, to: 1, source: 8)
        device.sample(onIngress: true, from: 2, to: 3, source: 7, ttl: 62)
        device.sample(onIngress: true, from: 1, to: 2, source: 7)
        device.sample(onIngress: true, from: 2, to: 4, source: 7, ttl: 63)
        let traffic = device.traffic
        #expect(traffic.ports.map(\.ingressPort.ifIndex) == [1, 2])
        #expect(traffic.sources == [0..<2, 2..<3])
        #expect(traffic.observations.map(\.rows) == [0..<1, 1..<3, 3..<4])
        #expect(traffic.observations.map(\.volume.packets) == [2_000, 4_000, 2_000])
        #expect(traffic.observations.map(\.position.routersPassed) == [0, 1, 0])
        #expect(traffic.observations.map(\.lastPosition.routersPassed) == [0, 2, 0])
        #expect(traffic.rows.map(\.outputPort) == [1, nil, nil, 0])
    }

    @Test func aFewForgedSourcesDoNotMakeANetworkLocal() {
        var device = Switch()
        device.sample(onIngress: true, from: 1, to: 2, source: 1, network: 1, count: 2)
        device.sample(onIngress: true, from: 1, to: 2, source: 2, network: 2, count: 1)
        device.sample(onIngress: true, from: 1, to: 2, source: 3, network: 3, count: 2)
        device.sample(onIngress: true, from: 2, to: 1, source: 4, network: 3, ttl: 50, count: 100)
        #expect(device.traffic.localNetworks == [1])
    }

    @Test func egressSamplesRemainOnlyForInputsWithoutIngressSampling() {
        var device = Switch()
        device.sample(onIngress: true, from: 1, to: 9, source: 1, count: 100)
        device.sample(onIngress: false, from: 1, to: 9, source: 1, count: 100)
        // Interface 2 has no ingress sampling, 3 is a LAG with the member 1, and 4 is too quiet to show either.
        device.sample(onIngress: false, from: 2, to: 9, source: 2)
        device.sample(onIngress: false, from: 3, to: 9, source: 1)
        device.sample(onIngress: false, from: 4, to: 9, source: 4, count: 1)
        let traffic = device.traffic
        #expect(traffic.ports.map(\.duplicates) == [.none, .allSamples, .none, .allSamples, .allSamples])
        #expect(traffic.rows.map(traffic.portIndex) == [0, 2])
    }

    @Test(arguments: [false, true]) func hairpinsCountHalfIfTheirInterfaceSamplesBothDirections(samplesEgress: Bool) {
        var device = Switch()
        device.sample(onIngress: true, from: 1, to: 1, source: 1)
        device.sample(onIngress: true, from: 1, to: 2, source: 2)
        device.sample(onIngress: false, from: 1, to: 2, source: 2)
        device.sample(onIngress: true, from: 2, to: 1, source: 3)
        if samplesEgress { device.sample(onIngress: false, from: 2, to: 1, source: 3) }
        let traffic = device.traffic
        #expect(traffic.ports[0].duplicates == (samplesEgress ? .hairpins : .none))
        #expect(traffic.rows.map(\.amount.packets) == [samplesEgress ? 1_000 : 2_000, 2_000, 2_000])
    }
}
