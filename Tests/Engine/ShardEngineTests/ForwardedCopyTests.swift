// Datagrams that Weir forwarded and that return by another path are not counted; those of another installation are.

import Bytes
import DatagramBuilding
import SFlow
import ShardEngine
import Testing

@Suite struct ForwardedCopies {
    private let sender = Sender()
    private let device: UInt32 = 1, ingestNode: UInt32 = 2
    private let day: UInt32 = 86_400_000

    private var counted: UInt64 { sender.shard.counters.flowSamples }

    private func send(from source: UInt32, _ number: UInt32, uptime: UInt32, hops: UInt32 = 0, origin: UInt32 = 0) {
        sender.udpSource = IPAddress(v4: 0xC000_0200 + source)
        let subAgent = hops == 0 ? 0 : TenantSubAgent.id(hops: hops, origin: origin)
        sender.sendRaw(
            Datagram(
                subAgent: subAgent, sequence: number, uptime: uptime, [.flow(number, .port(1), rate: 100, pool: 0)]))
    }

    @Test func otherInstallationsRelyOnTheFormat() {
        #expect(TenantSubAgent.id(hops: 2, origin: 0xF_FABC) == 0x5745_2ABC)
        #expect([0x5745_2ABC, 0x2ABC, 100_000].map(TenantSubAgent.hops) == [2, 0, 0])
    }

    /// - Parameter hops: of the originals, which may come from a tenant of another installation.
    @Test(arguments: [0, 1] as [UInt32], [false, true])
    func tenantCopiesAreDuplicates(hops: UInt32, copiesOvertake: Bool) {
        send(from: device, 1, uptime: day, hops: hops)
        for number: UInt32 in 2...40 {
            sender.wait(20)
            // The device reboots in between.
            let uptime = number < 20 ? day + number * 20_000 : number * 20_000
            if !copiesOvertake { send(from: device, number, uptime: uptime, hops: hops) }
            for more: UInt32 in 1...2 { send(from: ingestNode, number, uptime: uptime, hops: hops + more) }
            if copiesOvertake { send(from: device, number, uptime: uptime, hops: hops) }
        }
        #expect(counted == 40)
        #expect(sender.view()?.agent.statistics.duplicates == 78)
    }

    @Test func twoIngestNodesOfAnotherInstallation() {
        for number: UInt32 in 1...10 {
            for node: UInt32 in 1...2 { send(from: node, number, uptime: day + number, hops: 1, origin: node) }
        }
        #expect(counted == 20)
    }

    @Test func anotherDeviceWithTheSameAddress() {
        for number: UInt32 in 1...10 {
            send(from: device, number, uptime: day + number)
            send(from: ingestNode, number, uptime: 3 * day + number, hops: 1)
        }
        #expect(counted == 20)
    }

    @Test func aDeviceThatMovesBehindATenant() {
        send(from: device, 1, uptime: day)
        for number: UInt32 in 1...10 {
            sender.wait(25)
            send(from: ingestNode, number, uptime: day + number * 25_000, hops: 1)
        }
        #expect(counted == 1 + 6)
    }

    @Test(arguments: [false, true])
    func unchangedCopiesAcrossARestart(copiesOvertake: Bool) {
        for time: UInt32 in 1...80 {
            sender.wait(1)
            let number = time <= 40 ? time : time - 40
            let uptime = (time <= 40 ? day : 0) + number * 1_000
            for source in copiesOvertake && time > 40 ? [ingestNode, device] : [device, ingestNode] {
                send(from: source, number, uptime: uptime)
            }
        }
        #expect(counted == 80)
        #expect(sender.view()?.agent.sharedBy == [])
    }

    /// The delayed copies look like another device until they have caught up.
    @Test func unchangedCopiesAfterAStall() {
        func send(_ numbers: ClosedRange<UInt32>, from sources: UInt32...) {
            for number in numbers {
                sender.wait(1)
                for source in sources { self.send(from: source, number, uptime: number * 1_000) }
            }
        }
        send(1...30, from: device)
        send(1...30, from: ingestNode)
        send(31...31, from: device, ingestNode)
        let before = counted
        send(32...71, from: device, ingestNode)
        #expect(counted - before == 40)
    }
}
