// Runs DDoS detection over the history with other settings. The datagrams pass through a private shard and a private
// detector, polled as the live ones are; nothing is notified or advertised.

internal import Bytes
package import CountingAnalysis
internal import FloodSampling
package import History
package import NetworkTopology
internal import PacketCounting
package import Protection
internal import ShardEngine

package struct ProtectionTrial {
    package struct Finding: Sendable {
        package var attack: Attack
        /// What would have been advertised first, or why nothing could have been.
        package var mitigations: [ProtectionReport.Delivery] = []
        package var reason: String?
    }

    /// In the order in which they began.
    package private(set) var findings: [Finding] = []
    /// Whether there were more than ``findingsMax``.
    package private(set) var isTruncated = false

    private let detector: Detector
    private let shard = Shard(room: AgentQuota(agentsMax: 32_768))
    private var current: [AttackKey: Int] = [:]
    private var samples: [FloodSample] = []
    private var serial: UInt64 = 0
    /// Unit: nanoseconds since the Unix epoch; 0 before the first datagram.
    private var lastPoll: Int64 = 0, lastSweep: Int64 = 0
    private var hasDatagrams = false, isDownsampled = false

    private static let findingsMax = 1_000
    private static let pollInterval: Int64 = 200_000_000
    /// Longer silences are skipped, and expired agents are removed at this interval. Unit: nanoseconds.
    private static let silenceMax: Int64 = 60_000_000_000
    /// The largest downsampling that a shard's weights can express.
    private static let weightMax = 64
    /// The entry ports are inferred for at most about so many parts of the interval.
    private static let inferencesMax: Int64 = 12

    /// - Parameter entryPorts: infers them from the history of a time.
    package static func run(
        _ policy: Policy, topology: Topology, tunnels: EstablishedTunnels, over pages: DatagramPages,
        in interval: Range<Int64>, entryPorts: (Range<Int64>) async throws -> EntryPorts
    ) async throws -> ProtectionTrial {
        var trial = ProtectionTrial(policy, topology)
        let length: Int64 = max(CountingTimeline.epoch, Int64(interval.count) / inferencesMax)
        var ports: EntryPorts = EntryPorts()
        var inferredUntil: Int64 = 0
        trial.detector.restore(tunnels: tunnels)
        while let page = try await pages.next() {
            for (number, datagram) in page.enumerated() {
                trial.add(datagram)
                if trial.detector.takeEntryPortRequest() {
                    if datagram.arrival >= inferredUntil {
                        inferredUntil = datagram.arrival + length
                        ports = try await entryPorts(max(0, datagram.arrival - CountingTimeline.epoch)..<inferredUntil)
                    }
                    trial.detector.use(entryPorts: ports.all, parallel: ports.parallel)
                }
                // Other requests share this thread.
                if number % 64 == 0 { await Task.yield() }
            }
        }
        trial.poll(at: trial.lastPoll + pollInterval)
        for attack in trial.detector.attacks {
            if let index = trial.current[attack.key] { trial.findings[index].attack = attack }
        }
        return trial
    }

    private init(_ policy: Policy, _ topology: Topology) {
        detector = Detector(policy)
        shard.setTopology(topology)
        // The agents are new only to this shard.
        shard.awaitsRateChecks = false
    }

    private mutating func add(_ datagram: PastDatagram) {
        if datagram.arrival - lastPoll > ProtectionTrial.silenceMax {
            if lastPoll > 0 { poll(at: lastPoll + ProtectionTrial.pollInterval) }
            poll(at: datagram.arrival)
        }
        while datagram.arrival - lastPoll >= ProtectionTrial.pollInterval {
            poll(at: lastPoll + ProtectionTrial.pollInterval)
        }
        let weight = min(datagram.weight, ProtectionTrial.weightMax)
        if weight < datagram.weight { collect() }
        shard.ingest(
            datagram.bytes.span.bytes, udpSource: datagram.udpSource, arrival: datagram.arrival, weight: UInt8(weight))
        if weight < datagram.weight { collect(scale: Double(datagram.weight) / Double(weight)) }
        (hasDatagrams, isDownsampled) = (true, weight > 1)
    }

    private mutating func collect(scale: Double = 1) {
        serial += 1
        let poll = SamplePoll(protected: detector.protected, serial: serial, previous: lastPoll)
        for var sample in shard.takeFloodSamples(poll, at: Instant(nanoseconds: lastPoll)).samples {
            sample.packets *= scale
            samples.append(sample)
        }
    }

    private mutating func poll(at time: Int64) {
        lastPoll = time
        collect()
        // In downsampled history a silence is no outage.
        let events = detector.observe(
            samples.ordered { $0.time < $1.time }, at: Double(time) / 1e9, hasDatagrams: hasDatagrams || isDownsampled)
        (samples, hasDatagrams) = ([], false)
        for event in events { note(event) }
        guard time - lastSweep > ProtectionTrial.silenceMax else { return }
        lastSweep = time
        shard.removeExpired(asOf: time)
    }

    private mutating func note(_ event: Detector.Event) {
        let key = event.attack.key
        switch event {
        case .began(let attack):
            guard findings.count < ProtectionTrial.findingsMax else {
                isTruncated = true
                return
            }
            var finding = Finding(attack: attack)
            switch detector.proposal(against: key) {
            case .success(let proposal): finding.mitigations = proposal.mitigations.map(ProtectionReport.Delivery.init)
            case .failure(let refusal): finding.reason = "\(refusal)"
            }
            current[key] = findings.count
            findings.append(finding)
        case .ended(let attack): if let index = current.removeValue(forKey: key) { findings[index].attack = attack }
        case .grew, .actionChanged: break
        }
    }
}
