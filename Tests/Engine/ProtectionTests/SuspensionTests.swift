// Automatic mitigation while the samples could be forged.

import Bytes
import FloodSampling
import Packets
import Testing

@testable import Protection

struct SuspensionTests {
    @Test func aNewAttackNeedsApprovalUntilTheSuspensionEnds() throws {
        var network = Simulation(try automatic())
        let syn = try key("192.0.2.1", "syn")
        network.detector.suspension = "no allow list"
        network.set(syn, packets: 1e6, bytes: 60)
        network.run(seconds: 5)
        let attack = try #require(network.attack(syn))
        #expect(network.mitigations == [] && network.detector.needsApproval(attack))
        #expect(attack.warning?.hasSuffix("no allow list") == true)
        network.detector.suspension = nil
        network.run(seconds: 1)
        #expect(network.mitigations == ["ddos_discard_syn_192.0.2.1"] && network.attack(syn)?.warning == nil)
    }

    @Test func anActiveMitigationStaysAndEscalatesOnlyWithApproval() throws {
        var network = Simulation(try automatic { $0.actions = [.limit, .discard] })
        let syn = try key("192.0.2.1", "syn")
        network.set(syn, packets: 1e6, bytes: 60)
        network.run(seconds: 1)
        network.detector.suspension = "no allow list"
        network.run(seconds: 30)
        #expect(network.mitigations == ["ddos_limit_syn_192.0.2.1"])
        _ = network.detector.decide(.mitigate, about: syn)
        network.run(seconds: 15)
        #expect(network.mitigations == ["ddos_discard_syn_192.0.2.1"])
    }

    @Test func anAttackWithASuspectedRateNeedsApprovalUntilOtherSamplesProveIt() throws {
        var network = Simulation(try automatic())
        let syn = try key("192.0.2.1", "syn")
        network.set(syn, packets: 1e6, bytes: 60) { sample, _ in sample.isRateSuspected = true }
        network.run(seconds: 30)
        #expect(network.mitigations == [] && network.attack(syn)?.warning?.hasPrefix("the rate is uncertain") == true)
        network.set(syn, packets: 1e6, bytes: 60)
        network.run(seconds: 20)
        #expect(network.mitigations == ["ddos_discard_syn_192.0.2.1"] && network.attack(syn)?.warning == nil)
    }

    @Test(arguments: [1, 2] as [UInt32])
    func suspectedSamplesDelayNothingThatOthersProve(agent: UInt32) throws {
        var (clean, mixed) = (Simulation(try automatic()), Simulation(try automatic()))
        let syn = try key("192.0.2.1", "syn")
        // Every fourth sample is from another port. Without it, the flood is 1.5 times the threshold.
        clean.set(syn, packets: 40_000, bytes: 60) { sample, number in
            if number % 4 == 0 { sample.packet.kind = .ack }
        }
        mixed.set(syn, packets: 40_000, bytes: 60) { sample, number in
            guard number % 4 == 0 else { return }
            sample.agent = IPAddress(v4: agent)
            sample.isRateSuspected = true
        }
        for poll in 0..<100 {
            clean.run(seconds: 0.2)
            mixed.run(seconds: 0.2)
            #expect(mixed.mitigations == clean.mitigations, "poll \(poll)")
        }
        #expect(mixed.mitigations == ["ddos_discard_syn_192.0.2.1"])
    }

    @Test func trustedSamplesBelowTheThresholdVouchForNoOthers() throws {
        var network = Simulation(try automatic())
        let syn = try key("192.0.2.1", "syn")
        network.set(syn, packets: 60_000, bytes: 60) { sample, number in sample.isRateSuspected = number % 4 != 0 }
        network.run(seconds: 60)
        let attack: Attack = try #require(network.attack(syn))
        #expect(network.mitigations == [] && network.detector.needsApproval(attack))
    }

    @Test func anAttackThatTheCorrectedRateRefutesIsNeverMitigated() throws {
        var network = Simulation(try automatic())
        let syn = try key("192.0.2.1", "syn")
        network.set(syn, packets: 1e6, bytes: 60) { sample, _ in sample.isRateSuspected = true }
        network.run(seconds: 30)
        network.set(syn, packets: 1e3, bytes: 60)
        network.run(seconds: 60)
        #expect(network.events == ["began \(syn.name)", "ended \(syn.name)"])
    }
}
