// Adds up a sub-agent's datagrams to reports. Like the history, meters are not part of snapshots.

internal import AgentRecords
internal import Bytes
internal import SFlow

/// The packet samples of one datagram.
struct SampledTraffic: BitwiseCopyable {
    var packets: UInt64 = 0, ingressPackets: UInt64 = 0, bytes: UInt64 = 0
    /// That of the latest sample.
    var samplingRate: UInt32 = 0

    @inline(__always)
    mutating func add(samplingRate rate: UInt32, isIngress: Bool) {
        samplingRate = rate
        packets &+= UInt64(rate)
        ingressPackets &+= isIngress ? UInt64(rate) : 0
    }

    @inline(__always)
    mutating func add(frameLength: UInt32) { bytes &+= UInt64(samplingRate) &* UInt64(frameLength) }
}

struct SubAgentMeter: Sendable, BitwiseCopyable {
    fileprivate var report = SubAgentReport()
    /// When the last report was made. Unit: nanoseconds since the Unix epoch.
    fileprivate var reported: Int64 = 0
    /// The variance of the number of datagrams that load shedding has left out.
    fileprivate var sheddingVariance: Float = 0
    /// What the samples since the sub-agent's start have shown.
    fileprivate var samplesIngress = false, samplesEgress = false, samplesByPort = false

    /// Where it is unknown which ports are sampled, a packet may be counted at a port, its LAG, a VLAN and a bridge.
    fileprivate static var countsPerPacketMax: Double { 4 }
    /// Unit: standard deviations.
    private static var sheddingMargin: Float { 4 }

    @inline(__always)
    fileprivate mutating func add(_ traffic: SampledTraffic, _ verdict: SequenceVerdict, weight: Int, at arrival: Int64)
    {
        if report.datagrams == 0 { report.firstArrival = arrival }
        report.lastArrival = max(report.lastArrival, arrival)
        report.datagrams &+= weight
        report.lostDatagrams &-= weight - 1
        sheddingVariance += Float(weight * (weight - 1))
        if case .gap(let count) = verdict { report.lostDatagrams &+= Int(count) }
        if case .late = verdict {
            report.lostDatagrams &-= 1
            report.lateDatagrams &+= 1
        }
        report.sampled += Double(weight) * SubAgentReport.Traffic(Double(traffic.packets), Double(traffic.bytes))
        report.samplingRate = max(report.samplingRate, traffic.samplingRate)
        if traffic.ingressPackets > 0 { samplesIngress = true }
        if traffic.ingressPackets < traffic.packets { samplesEgress = true }
    }

    fileprivate func traffic(of port: PortReading) -> SubAgentReport.Traffic {
        var rate = samplesEgress ? port.output : port.input
        // With samples of both directions, each port may still have only one.
        if samplesIngress { rate = pointwiseMin(rate, port.input) }
        return rate * (Double(port.interval) / 1e9)
    }

    fileprivate mutating func count(_ port: PortReading, share: Double, at arrival: Int64) {
        report.counted += traffic(of: port) * share
        report.countedSince = min(report.countedSince, arrival - port.interval)
    }

    fileprivate mutating func takeReport(at time: Int64) -> SubAgentReport {
        var taken = exchange(&report, with: SubAgentReport())
        if sheddingVariance > 0 {
            let margin = Int(SubAgentMeter.sheddingMargin * sheddingVariance.squareRoot())
            taken.lostDatagrams = max(-taken.lateDatagrams, taken.lostDatagrams &- margin)
        }
        if taken.datagrams == 0 { (taken.firstArrival, taken.lastArrival) = (time, time) }
        sheddingVariance = 0
        reported = time
        return taken
    }
}

extension Agent {
    /// Forged agents send one datagram each, and must not displace the records of real ones.
    var isEstablished: Bool { statistics.datagrams > 1 }

    @inline(__always)
    func meter(
        _ datagram: AcceptedDatagram, _ check: SequenceCheck, _ traffic: SampledTraffic, _ recording: Recording
    ) {
        guard let subAgent = check.device else { return }
        let arrival = datagram.arrival
        let isStart = check.verdict.isStart
        let followsPause = arrival - subAgents[subAgent].meter.report.lastArrival >= SubAgentReport.period
        // No report spans a pause or a restart, so that their times are exact.
        if isStart || followsPause, subAgents[subAgent].meter.report.datagrams > 0 {
            report(subAgent, at: subAgents[subAgent].meter.report.lastArrival, to: recording)
        }
        if isStart {
            subAgents[subAgent].meter = SubAgentMeter()
            subAgents[subAgent].meter.report.continuity = .unknown(
                uptimeMilliseconds: datagram.header.uptimeMilliseconds)
        }
        var verdict = check.verdict
        if case .gap = verdict, !instanceTable.drops.acceptDatagramGap() { verdict = .inOrder }
        if case .late = verdict {
            let delay = Int32(
                bitPattern: subAgents[subAgent].sequence.uptimeMilliseconds &- datagram.header.uptimeMilliseconds)
            let previous = max(subAgents[subAgent].meter.report.lastArrival, subAgents[subAgent].meter.reported)
            let due = previous - Int64(max(0, delay)) * 1_000_000
            subAgents[subAgent].meter.report.lateSince = min(subAgents[subAgent].meter.report.lateSince, due)
        }
        subAgents[subAgent].meter.add(traffic, verdict, weight: max(1, Int(datagram.weight)), at: arrival)
        subAgents[subAgent].meter.report.droppedPackets += instanceTable.drops.takePackets()
        if !recording.ports.isEmpty { meterPolls(of: subAgent, at: arrival, recording) }
        if isEstablished, isReportDue(subAgent, at: arrival) { report(subAgent, at: arrival, to: recording) }
    }

    private func isReportDue(_ subAgent: Int, at arrival: Int64) -> Bool {
        arrival - subAgents[subAgent].meter.reported >= SubAgentReport.period
    }

    /// A port's counters are compared with the sub-agent that samples it, which need not be the one that polls it.
    @inline(never)
    private func meterPolls(of subAgent: Int, at arrival: Int64, _ recording: Recording) {
        for port in recording.ports where port.interval > 0 {
            subAgents[subAgent].meter.report.note(poll: port)
            if let (sampler, series) = sampler(of: port.ifIndex) {
                let rate = instanceTable.series[series].sampling.declared
                subAgents[sampler].meter.samplesByPort = true
                subAgents[sampler].meter.report.samplingRate = max(subAgents[sampler].meter.report.samplingRate, rate)
                let isBusy = subAgents[sampler].meter.traffic(of: port).x >= Double(max(1, rate))
                let samples = instanceTable.series[series].samples
                let isExpected = instanceTable.sampledPorts.notePoll(
                    of: series, samples: samples, busy: isBusy ? port.interval : 0)
                if isExpected || facesHosts(source: instanceTable.source(of: series)) {
                    subAgents[sampler].meter.count(port, share: 1, at: arrival)
                }
                if sampler != subAgent, isReportDue(sampler, at: arrival) {
                    report(sampler, at: arrival, to: recording)
                }
            } else if maySample(port.ifIndex, subAgent: subAgent) {
                subAgents[subAgent].meter.count(port, share: 1 / SubAgentMeter.countsPerPacketMax, at: arrival)
            }
        }
    }

    /// Whether any sub-agent has sampled in each direction since its start.
    var sampledDirections: (ingress: Bool, egress: Bool) {
        (subAgents.contains { $0.meter.samplesIngress }, subAgents.contains { $0.meter.samplesEgress })
    }

    /// Whether a lack of samples of a series would count as loss.
    func expectsSamples(ofSeries series: Int) -> Bool {
        instanceTable.sampledPorts.isExpected(series) || facesHosts(source: instanceTable.source(of: series))
    }

    /// Totals lack the packets of such a port even if its sampling was disabled on purpose.
    private func facesHosts(source: Int) -> Bool {
        source < fabric.frames.count && fabric.frames[source].initialTTLScore > 0
            && !fabric.frames[source].receivesRoutedPackets
    }

    /// For a port that is not a data source of samples.
    private func maySample(_ ifIndex: UInt32, subAgent: Int) -> Bool {
        guard !subAgents[subAgent].meter.samplesByPort else { return false }
        let hasSampled = subAgents[subAgent].meter.samplesIngress || subAgents[subAgent].meter.samplesEgress
        guard hasSampled, let source = self.source(ofInterface: ifIndex) else { return true }
        return instanceTable.sampledPorts.mayInclude(source: source)
    }

    /// The index in `sources` of the port at which a device-wide data source has taken a sample.
    func openSampledPort(_ ifIndex: UInt32) -> Int? {
        guard let source = openPort(ifIndex) else { return nil }
        instanceTable.sampledPorts.insert(source: source)
        return source
    }

    /// The sub-agent that has sampled a port since its start. A collision of hints only leaves the port unchecked.
    private func sampler(of ifIndex: UInt32) -> (subAgent: Int, series: Int)? {
        let source = DataSource(classNumber: 0, index: ifIndex)
        let index = instanceTable.hint(.flow, source).place
        guard let series = instanceTable.series[ifThere: index], series.key.dataSource == source
        else { return nil }
        let subAgent = subAgents.indices.first {
            subAgents[$0].number == series.key.subAgent && subAgents[$0].run == series.run
        }
        return subAgent.map { ($0, index) }
    }

    @inline(never)
    private func report(_ subAgent: Int, at time: Int64, to recording: Recording) {
        let report = subAgents[subAgent].meter.takeReport(at: time)
        recording.recorder.record(report, of: address, subAgent: subAgents[subAgent].number)
    }
}

extension SubAgentReport {
    fileprivate mutating func note(poll: PortReading) {
        pollingInterval = max(pollingInterval, poll.interval)
        firstPort = min(firstPort, poll.ifIndex)
    }
}

/// The samples that an agent could not send. Many agents repeat one counter in the samples of all ports, so only the
/// growth of the highest one is certain.
struct DroppedSamples: BitwiseCopyable {
    private var highestTotal: UInt32 = 0
    private var packets: Float = 0
    /// The gaps in datagram sequence numbers since those of the samples last allowed for a loss.
    private var unconfirmedGaps: UInt8 = 0

    /// A loss shows only in the next sample of the same data source, which may be several datagrams later.
    private static var unconfirmedGapsMax: UInt8 { 8 }

    /// Whether a gap stands for lost samples. Some agents share one sequence among collectors or sub-agents.
    fileprivate mutating func acceptDatagramGap() -> Bool {
        guard unconfirmedGaps < DroppedSamples.unconfirmedGapsMax else { return false }
        unconfirmedGaps += 1
        return true
    }

    mutating func note(_ sample: FlowSample, increase: UInt32, after verdict: SequenceVerdict) {
        if verdict != .inOrder || sample.sequenceNumber == 0 { unconfirmedGaps = 0 }
        if case .restart = verdict { highestTotal = 0 }
        let growth = sample.drops - min(sample.drops, highestTotal)
        highestTotal += growth
        packets += Float(min(increase, growth)) * Float(sample.samplingRate)
    }

    fileprivate mutating func takePackets() -> Double { Double(exchange(&packets, with: 0)) }
}

/// The ports of an agent at which sampling is enabled, as far as its samples show.
struct SampledPorts {
    private struct Progress {
        /// The low bits of the number of samples at the last poll.
        var samples: UInt16 = 0
        /// For how long samples have been due since the last one.
        var overdueSeconds: UInt16 = 0
    }

    /// For device-wide data sources, by the index in the agent's `sources`.
    private var wasSampled: [Bool] = []
    /// For ports that are data sources, by the index of the series.
    private var progress: [Progress] = []

    /// After this time, sampling is assumed to have been disabled on purpose.
    private static var overdueSecondsMax: UInt16 { 900 }

    fileprivate mutating func insert(source: Int) {
        while wasSampled.count <= source { wasSampled.append(false) }
        wasSampled[source] = true
    }

    func includes(source: Int) -> Bool { source < wasSampled.count && wasSampled[source] }

    fileprivate func mayInclude(source: Int) -> Bool { wasSampled.isEmpty || includes(source: source) }

    fileprivate func isExpected(_ series: Int) -> Bool {
        series >= progress.count || progress[series].overdueSeconds < SampledPorts.overdueSecondsMax
    }

    /// - Parameter busy: the time since the last poll if a sample was due in it, or 0. Unit: nanoseconds.
    /// - Returns: whether samples are still expected.
    fileprivate mutating func notePoll(of series: Int, samples: UInt64, busy: Int64) -> Bool {
        while progress.count <= series { progress.append(Progress()) }
        let samples = UInt16(truncatingIfNeeded: samples)
        let last = progress[series]
        let overdue = samples == last.samples ? Int64(last.overdueSeconds) + (busy + 500_000_000) / 1_000_000_000 : 0
        progress[series] = Progress(samples: samples, overdueSeconds: UInt16(clamping: overdue))
        return isExpected(series)
    }
}
