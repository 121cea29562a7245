// Adds up a sub-agent's datagrams to reports. Like the history, meters are not part of snapshots.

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

struct StreamMeter: Sendable, BitwiseCopyable {
    fileprivate var report = StreamReport()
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
        if case .late = verdict { report.lostDatagrams &-= 1 }
        report.sampled += Double(weight) * StreamReport.Traffic(Double(traffic.packets), Double(traffic.bytes))
        report.samplingRate = max(report.samplingRate, traffic.samplingRate)
        if traffic.ingressPackets > 0 { samplesIngress = true }
        if traffic.ingressPackets < traffic.packets { samplesEgress = true }
    }

    fileprivate mutating func count(_ port: PortReading, share: Double, at arrival: Int64) {
        var rate = samplesEgress ? port.output : port.input
        // With samples of both directions, each port may still have only one.
        if samplesIngress { rate = pointwiseMin(rate, port.input) }
        report.counted += rate * (share * Double(port.interval) / 1e9)
        report.countedSince = min(report.countedSince, arrival - port.interval)
    }

    fileprivate mutating func takeReport(at time: Int64) -> StreamReport {
        var taken = exchange(&report, with: StreamReport())
        taken.lostDatagrams &-= Int(StreamMeter.sheddingMargin * sheddingVariance.squareRoot())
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
        guard let stream = check.device else { return }
        let arrival = datagram.arrival
        let isStart = check.verdict.isStart
        let followsPause = arrival - subAgents[stream].meter.report.lastArrival >= StreamReport.period
        // No report spans a pause or a restart, so that their times are exact.
        if isStart || followsPause, subAgents[stream].meter.report.datagrams > 0 {
            report(stream, at: subAgents[stream].meter.report.lastArrival, to: recording)
        }
        if isStart {
            subAgents[stream].meter = StreamMeter()
            subAgents[stream].meter.report.continuity = .unknown(uptimeMilliseconds: datagram.header.uptimeMilliseconds)
        }
        subAgents[stream].meter.add(traffic, check.verdict, weight: max(1, Int(datagram.weight)), at: arrival)
        subAgents[stream].meter.report.droppedPackets += instanceTable.drops.takePackets()
        if !recording.ports.isEmpty { meterPolls(of: stream, at: arrival, recording) }
        if isEstablished, isReportDue(stream, at: arrival) { report(stream, at: arrival, to: recording) }
    }

    private func isReportDue(_ stream: Int, at arrival: Int64) -> Bool {
        arrival - subAgents[stream].meter.reported >= StreamReport.period
    }

    /// A port's counters are compared with the sub-agent that samples it, which need not be the one that polls it.
    @inline(never)
    private func meterPolls(of stream: Int, at arrival: Int64, _ recording: Recording) {
        for port in recording.ports where port.interval > 0 {
            subAgents[stream].meter.report.note(poll: port)
            if let (sampler, rate) = sampler(of: port.ifIndex) {
                subAgents[sampler].meter.samplesByPort = true
                subAgents[sampler].meter.report.samplingRate = max(subAgents[sampler].meter.report.samplingRate, rate)
                subAgents[sampler].meter.count(port, share: 1, at: arrival)
                if sampler != stream, isReportDue(sampler, at: arrival) { report(sampler, at: arrival, to: recording) }
            } else if !subAgents[stream].meter.samplesByPort {
                subAgents[stream].meter.count(port, share: 1 / StreamMeter.countsPerPacketMax, at: arrival)
            }
        }
    }

    /// The sub-agent that has sampled a port since its start. A collision of hints only leaves the port unchecked.
    private func sampler(of ifIndex: UInt32) -> (stream: Int, samplingRate: UInt32)? {
        let source = DataSource(classNumber: 0, index: ifIndex)
        guard let series = instanceTable.series[ifThere: instanceTable.hint(.flow, source).place],
            series.key.dataSource == source
        else { return nil }
        let stream = subAgents.indices.first {
            subAgents[$0].number == series.key.subAgent && subAgents[$0].run == series.run
        }
        return stream.map { ($0, series.sampling.declared) }
    }

    @inline(never)
    private func report(_ stream: Int, at time: Int64, to recording: Recording) {
        let report = subAgents[stream].meter.takeReport(at: time)
        recording.recorder.record(report, of: address, subAgent: subAgents[stream].number)
    }
}

extension StreamReport {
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

    mutating func note(_ sample: FlowSample, increase: UInt32, after verdict: SequenceVerdict) {
        if case .restart = verdict { highestTotal = 0 }
        let growth = sample.drops - min(sample.drops, highestTotal)
        highestTotal += growth
        packets += Float(min(increase, growth)) * Float(sample.samplingRate)
    }

    fileprivate mutating func takePackets() -> Double { Double(exchange(&packets, with: 0)) }
}
