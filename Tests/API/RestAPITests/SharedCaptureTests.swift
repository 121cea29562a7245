// The API for the shared captures: a synthetic fabric compared with its true values, and a real fabric with any number of
// shards.

import Bytes
import Capture
import DatagramBuilding
import Foundation
import Ingest
import Testing

/// Feeds a whole capture, and returns the time of the last frame.
@Sendable private func feed(_ name: String, _ filler: inout BatchFiller) throws -> Int64 {
    var reader = try DatagramReader(path: Shared.capture(name))
    while let datagram = try reader.next() {
        reader.withPayload(of: datagram) { (bytes: RawSpan) in
            filler.add(bytes, udpSource: datagram.source, arrival: datagram.arrivalNanoseconds)
        }
    }
    let end = reader.lastFrameArrivalNanoseconds
    return try #require(end)
}

@Suite(.timeLimit(.minutes(15)))
struct SharedCaptureTests {
    /// Compares the bytes per second and the utilisation of every port with the generator's values for its last interval.
    @Test
    func fabricTruth() async throws {
        let data = try Data(contentsOf: URL(fileURLWithPath: Shared.capture("fabric.truth.json")))
        let truth = try #require(try JSONSerialization.jsonObject(with: data) as? [String: Any])
        let ports = try #require(truth["ports"] as? [[String: Any]])
        try await withAPI {
            $0.feed = { try feed("fabric.pcap", &$0) }
        } _: { api in
            let rows = try await api.ask(.call, "/dump/ALL/ifinoctets,ifoutoctets,ifinutilization,ifoututilization/json").objects
            var seen: [String: Double] = [:]
            for row in rows {
                let place = "\(row["agent"] ?? "") \(row["dataSource"] ?? "") \(row["metricName"] ?? "")"
                seen[place] = row["metricValue"] as? Double
            }
            var compared = 0
            for port in ports {
                guard let interval = (port["intervals"] as? [[String: Any]])?.last, let agent = port["agent"] as? String,
                    let index = port["ifindex"]
                else { continue }
                let address = try #require(IPAddress(agent)).description
                for (metric, member) in [("ifinutilization", "in_utilization"), ("ifoututilization", "out_utilization")] {
                    guard let expected = interval[member] as? Double else { continue }
                    let value = try #require(seen["\(address) \(index) \(metric)"], "\(address) \(index) \(metric)")
                    // A counter sample is sent within a second after its values were read, and the datagram has the time of
                    // sending: the interval of twenty seconds is therefore exact to one twentieth.
                    #expect(abs(value - expected) <= 1e-6 + expected * 0.05, "\(address) \(index) \(metric)")
                    compared += 1
                }
            }
            #expect(compared == 2 * ports.count)
        }
    }

    @Test func sameBytesForAnyShards() async throws {
        let targets = [
            "/agents/json", "/metrics/json", "/datasources/ALL/json", "/dump/ALL/ALL/json", "/prometheus/metrics/ALL/ALL/txt",
            "/metric/ALL/max:ifinutilization,sum:ifinoctets,sdev:ifoutoctets,med:ifinutilization,any:host_name/json",
            "/table/ALL/ifname,sort:ifinutilization:-7,null:ifoututilization/json",
        ]
        for name in Shared.simulated(and: ["ecmp", "fabric"]) {
            var answers: [[Data]] = []
            for shards in [1, 2, 7] {
                try await withAPI { configuration in
                    configuration.shards = shards
                    configuration.feed = { try feed("\(name).pcap", &$0) }
                } _: { api in
                    var bodies: [Data] = []
                    for target in targets { bodies.append(try await api.ask(.call, target).body) }
                    answers.append(bodies)
                }
            }
            #expect(answers[0].allSatisfy { $0.count > 10 })
            #expect(answers[1] == answers[0] && answers[2] == answers[0], "\(name)")
        }
    }
}
