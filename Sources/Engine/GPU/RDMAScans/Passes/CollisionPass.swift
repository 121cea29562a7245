// Finds the ports that large flows from several inputs have shared during their bursts. The coordinator, which knows
// speeds and links, decides whether they are hash collisions.

package import Bytes
package import Wire

extension RDMAScan {
    /// By agent.
    package func sharedOutputs(_ pass: CollisionPass) async throws -> [IPAddress: SharedOutputs] { try await run(pass) }
}

package struct CollisionPass: RDMAPass {
    private let jobs: [IPAddress: Assignment]
    /// The jobs that have a step.
    private let periodic: [Int]
    /// The switches of each NIC.
    private let leaves: [IPAddress: [IPAddress]]

    static let number: UInt8 = 37
    package static let period: Int64 = 60_000_000_000
    /// From each colliding input.
    package static let samplesMin = 10

    package init(jobs: [IPAddress: Assignment], periodic: [Int], leaves: [IPAddress: [IPAddress]]) {
        (self.jobs, self.periodic, self.leaves) = (jobs, periodic, leaves)
    }

    static func firstBin(_ bins: TimeBins) -> Int { max(0, bins.count - Int(period / TimeBins.length)) }

    func run(on window: SampleWindow, _ scope: PassScope) -> [IPAddress: SharedOutputs] {
        let flows = AssignedFlows(jobs, in: window, scope.bins)
        let leaves = window.numbered(leaves, default: [])
        let periodic = Set(periodic)
        var found: [IPAddress: SharedOutputs] = [:]
        for one in window.switches where one.mayShareOutput {
            let traffic = RecentTraffic(one, flows, scope.bins)
            var shared = SharedOutputs()
            shared.outputs = traffic.sharedOutputs(periodic: periodic, addresses: window.addresses)
            guard !shared.outputs.isEmpty else { continue }
            shared.uplinks = one.uplinks(leaves: leaves)
            found[one.agent] = shared
        }
        return found
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(jobs)
        writer.write(periodic)
        writer.write(leaves)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        try self.init(jobs: reader.value(), periodic: reader.value(), leaves: reader.value())
    }
}

extension SwitchSamples {
    /// Whether two inputs have enough samples at one output. Counting them is far cheaper than `RecentTraffic`.
    fileprivate var mayShareOutput: Bool {
        var pairs = Numbering<UInt64>()
        var counts: [Int] = []
        var outputsWithInput: Set<UInt32> = []
        for sample in samples where sample.isData {
            let output = outputs[sample.output].ifIndex
            let pair = pairs.number(UInt64(points[sample.point].input) << 32 | UInt64(output))
            if pair == counts.count { counts.append(0) }
            counts[pair] += 1
            if counts[pair] == CollisionPass.samplesMin, !outputsWithInput.insert(output).inserted { return true }
        }
        return false
    }

    fileprivate func uplinks(leaves: [[IPAddress]]) -> Set<UInt32> {
        func isRemote(_ nic: Int) -> Bool { !leaves[nic].isEmpty && !leaves[nic].contains(agent) }
        var found: Set<UInt32> = []
        forEachRun(by: \.bits) { key, run in
            let isInbound = isRemote(key.source)
            guard isInbound != isRemote(key.destination) else { return }
            var latest: UInt32?
            for sample in samples[run] {
                let port = isInbound ? points[sample.point].input : outputs[sample.output].ifIndex
                if port != latest { found.insert(port) }
                latest = port
            }
        }
        return found
    }
}
