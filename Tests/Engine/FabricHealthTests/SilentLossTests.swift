// Silent loss on links with unsynchronized polls, cached counters, lost datagrams, counter wraps and resets.

import AgentRecords
import DatagramBuilding
import NetworkTopology
import SeededRandom
import Testing

@testable import FabricHealth

private enum Pattern: CaseIterable {
    case steady
    /// As in model training, and nearly in step with the polls.
    case periodic
    case bursts

    /// The packet counter at each second of an hour.
    func totals(_ random: inout SeededGenerator) -> [Double] {
        let rate =
            Double.random(in: 1...3, using: &random) * [1e2, 1e3, 1e4, 1e5, 1e6][Int.random(in: 0..<5, using: &random)]
        let period = (random.chance(2) ? 20 : 30) * Double.random(in: 0.9...1.1, using: &random)
        let duty = Double.random(in: 0.05...0.6, using: &random)
        var total = Double.random(in: 0..<0x1p32, using: &random)
        var totals: [Double] = []
        while totals.count < 3600 {
            var share = 1.0
            var seconds = 1
            switch self {
            case .steady: share = Double.random(in: 0.9...1.1, using: &random)
            case .periodic: share = Double(totals.count).truncatingRemainder(dividingBy: period) < duty * period ? 1 : 0
            case .bursts:
                share = [0, 0, 0.01, 1][Int.random(in: 0..<4, using: &random)]
                seconds = Int.random(in: 1...90, using: &random)
            }
            for _ in 0..<seconds {
                totals.append(total)
                total += share * rate
            }
        }
        return totals
    }
}

@Suite struct SilentLossTests {
    @Test func lossAboveTheStatedLimitIsFoundAndNothingElse() throws {
        let losses = ["L0": 0.0005, "L3": 0.02, "L6": 0.05, "L9": 0.3]
        var random = SeededGenerator(seed: 48)
        var network = Network()
        var links: [String: String] = [:]
        for number in 0..<120 {
            let loss = losses["L\(number)"] ?? 0
            let totals = Pattern.allCases[number % 3].totals(&random)
            links["L\(number)"] = "s\(number):swp1 r\(number):swp1"
            for device in ["s\(number)", "r\(number)"] {
                let interval = loss > 0 || random.chance(2) ? 20 : 30
                let cache = random.chance(2) ? 1 : 4
                let reset = number % 10 == 9 && loss == 0 ? Int.random(in: 0..<3600, using: &random) : 3600
                for time in stride(from: Int.random(in: 0..<interval, using: &random), to: 3600, by: interval) {
                    if loss == 0, time <= 3400, random.chance(50) { continue }
                    let value = totals[time / cache * cache] - (time >= reset ? totals[reset / cache * cache] : 0)
                    let counters: Network.Counters =
                        device.hasPrefix("s") ? .init(sent: UInt64(value)) : .init(received: UInt64((1 - loss) * value))
                    network.poll(Double(time) + .random(in: 0..<1, using: &random), device, 1, counters)
                }
                network.describe(3599, device)
            }
        }
        let report = network.report(topology: try Topology(links: links), evaluatingEvery: 900)
        #expect(report.survey.checkedDirectionCount > 200)
        #expect(report.problems.compactMap(\.link).sorted() == ["L3", "L6", "L9"] && report.problems.count == 3)
        for problem in report.problems {
            let evidence = Dictionary(uniqueKeysWithValues: problem.evidence.map { ($0.name, $0.value) })
            let truth = try #require(losses[problem.link ?? ""])
            let percent = try #require(evidence["lossPercent"])
            #expect(abs(percent / 100 - truth) < 0.2 * truth)
            #expect(percent > evidence["detectablePercent"] ?? .infinity)
        }
    }

    @Test(arguments: [(0.05, false), (0, true)]) func aLossThatShrinksHasNotEnded(share: Double, hasEnded: Bool) {
        let slots = Array(repeating: (sent: 1e6, received: (1 - share) * 1e6), count: 6)
        #expect(
            [LossWindow(slots[...], end: epoch, slotLength: 20 * second, pollingSeconds: 20)].showsRecovery(from: 0.5)
                == hasEnded)
    }

    /// Devices differ in whether they count pause frames as packets.
    @Test(arguments: [false, true]) func pausedLinksAreNotComparedAfterARestart(isPaused: Bool) throws {
        var network = Network()
        for time in stride(from: 0, through: 200, by: 20) {
            let sent = UInt64(1000 * time)
            let storms: UInt32 = isPaused ? UInt32(time) : 0
            let pauses = Framed(11) { record in
                for word in [0, 0, 0, storms, 0] { record.u32(word) }
            }
            for device in ["a", "b"] { network.describe(Double(time), device) }
            network.poll(Double(time), "a", 1, .init(received: sent, sent: sent), records: [pauses])
            network.poll(Double(time), "b", 1, .init(received: sent / 2, sent: sent))
        }
        let report = network.report(topology: try Topology(links: ["ab": "a:swp1 b:swp1"]), restartingAt: 110)
        #expect(report.problems.map(\.kind).contains(.pfcPause) == isPaused)
        #expect(report.linksWithUnmeasuredLoss(countMax: 8).map(\.receiver.node) == (isPaused ? [] : ["b"]))
    }

    @Test func oneBurstBetweenTwoPollsIsNoLoss() {
        func window(_ lost: [Double]) -> LossWindow {
            LossWindow(lost.map { (1e6, 1e6 - $0) }[...], end: epoch, slotLength: 100 * second, pollingSeconds: 20)
        }
        #expect([window([0, 0, 6e5, 0, 0, 0])].loss == nil)
        #expect([window([1e5, 1e5, 1e5, 1e5, 1e5, 1e5])].loss?.lost == 6e5)
        // 25 seconds of traffic can be explained by the times of the polls.
        #expect([window([4e4, 4e4, 4e4, 4e4, 4e4, 4e4])].loss == nil)
    }
}
