// Processes one datagram: the decoder makes a call for each part in wire order, and each call updates the agent.

internal import AgentRecords
internal import Bytes
internal import FloodSampling
internal import FlowLanguage
internal import SFlow

/// Receives the decoder's calls for one datagram.
struct DatagramIngest: DatagramVisitor, ~Copyable {
    let shard: Shard
    let agent: Agent
    /// Facts about the current sample.
    var facts: Uncounted<SampleFacts>
    let hasFlows: Bool
    let arrival: Int64
    let subAgent: UInt32
    /// Number of datagrams that this one stands for, when others were dropped on purpose.
    let weight: UInt32
    /// Number of restarts of the sub-agent, and whether this datagram arrived after a newer one.
    let run: UInt32
    let isLate: Bool
    /// Index of the device in the agent's `subAgents`; nil beyond the limit.
    let device: Int?
    var time: RecordArrival
    /// The data source of the current sample, as an index into the agent's `sources`. For a flow sample it is the port, if known.
    var source = 0
    var sourceClass: UInt32 = 0, sourceIndex: UInt32 = 0
    /// Whether the source's counters have restarted, so that this sample only sets new start values.
    var countersRestart = false, hasLAGRecord = false
    /// Whether anything looks at the current flow sample, and whether it was taken on ingress.
    var isWanted = false
    var isIngress = false
    /// Whether the sample came in at an edge port, so that its sender is a host there.
    var showsHost = false
    /// Whether DDoS detection looks at flow samples.
    let isTapped: Bool
    /// The current flow sample and the index of its data source, if DDoS detection looks at it.
    var tapped: (sample: FlowSample, source: Int)?
    /// The shard's tap and the agent's meter, once that has seen this datagram.
    var metering: (tap: Uncounted<SampleTap>, meter: Uncounted<AgentMeter>)?
    var traffic = SampledTraffic()
    /// Whether `traffic` still lacks the length of the current sample's packet.
    var awaitsFrameLength = false
    /// Whether the sampling rate of any port is suspected or corrected. The agent's samples then take the general path.
    let checksRates: Bool
    /// Whether that of the current sample is suspected.
    var isRateSuspected = false
    /// What it counts with in DDoS detection, which labels must not affect; nil if that is the sample's own rate.
    private var detectionRate: (rate: UInt32, isCorrected: Bool)?
    /// Where the current sample is tallied once its length is known.
    private var tallied: (slot: RateSlot, reportedRate: UInt32, dataSource: Int, isUndirected: Bool)?

    init(
        shard: Shard, agent: Agent, _ header: DatagramHeader, _ place: SequenceCheck, arrival: Int64, weight: UInt8
    ) {
        self.shard = shard
        self.agent = agent
        hasFlows = !shard.flows.isEmpty
        isTapped = shard.floodTap != nil
        self.arrival = arrival
        run = place.run
        isLate = place.verdict == .late
        device = place.device
        subAgent = header.subAgent
        time = RecordArrival(arrival: arrival, uptimeMilliseconds: header.uptimeMilliseconds, elementOffset: 0)
        facts = Uncounted(shard.memory.flows.samples).with { $0.unusedFacts }
        self.weight = UInt32(weight)
        checksRates = agent.rateChecks.affectsSamples
    }

    // Stored references would be counted for every datagram.
    var memory: IngestMemory { shard.memory }
    var samples: SampleRows { shard.memory.flows.samples }

    /// The index of the sample's series in the agent's table, added if necessary; nil for a new one beyond the limit.
    mutating func instance(_ kind: SampleKind, _ dataSource: DataSource) -> Int? {
        let key = SampleInstance.Key(subAgent: subAgent, kind: kind, dataSource: dataSource)
        if let index = agent.instanceTable.place(of: key, agent.instanceTable.hint(kind, dataSource)) { return index }
        guard agent.instanceTable.count < Limits.instancesPerAgent else {
            agent.statistics.sourcesRefused &+= 1
            return nil
        }
        return agent.openSource(.numbered(dataSource)).map { agent.instanceTable.add(key, source: $0) }
    }

    // MARK: Flow samples and notifications

    /// Processes samples that were read ahead.
    mutating func take(_ indices: Range<Int>, in datagram: RawSpan, _ memory: IngestMemory) {
        Uncounted(memory.flows).with { batch in
            Uncounted(batch.samples).with { samples in
                for index in indices {
                    memory.laterDatagram.advance()
                    if memory.ahead.samples[index].kind == .plainFlow, takePlain(index, in: datagram, memory, batch, samples) { continue }
                    decodeSample(datagram, at: Int(memory.ahead.samples[index].offset), into: &self)
                }
            }
        }
    }

    /// Most samples come this way, and are counted without their facts.
    /// - Returns: false, and nothing is counted, when the sample has to be decoded.
    private mutating func takePlain(
        _ index: Int, in datagram: RawSpan, _ memory: IngestMemory, _ batch: FlowBatch, _ samples: SampleRows
    ) -> Bool {
        let sample = memory.ahead.samples.flow(index)
        guard sample.samplingRate != 0, !checksRates else { return false }
        if sample.omitsDataSource, showsEgress(sample.flowSample) { return false }
        let isWatched = hasFlows || shard.hasTopology || isTapped || agent.keySampling.isDue(at: arrival)
        var contents = SampleContents()
        if isWatched {
            contents = samples.prepare(sample, at: memory.ahead.samples[index].offset, in: datagram)
            if contents.isEmpty { return false }
        }
        shard.counters.flowSamples &+= 1
        traffic.add(samplingRate: sample.samplingRate, isIngress: sample.direction == .ingress)
        traffic.add(frameLength: sample.frameLength)
        guard let place = countPlain(sample, memory.ahead.hints[index]) else { return true }
        source = sample.dataSource.isInterface ? place : agent.openSampledPort(sample.input) ?? place
        agent.rateChecks.add(
            to: RateSlot(source: source, isEgress: sample.direction == .egress), rate: sample.samplingRate, dataSource: place,
            frameLength: sample.frameLength, isUndirected: sample.omitsDataSource || sample.input == sample.output)
        guard isWatched else { return true }
        isIngress = sample.direction == .ingress
        findHosts(at: sample.dataSource.isInterface ? sample.dataSource.index : sample.input)
        if isTapped {
            tap(sample.flowSample, source: place, in: datagram) { [rows = Uncounted(samples)] in
                rows.with { $0.preparedFloodPacket(datagram.extracting(sample.packetRange)) }
            }
        }
        guard isWanted else { return true }
        if showsHost || agent.keySampling.wants(contents, at: arrival) {
            facts = samples.preparedFacts(in: datagram)
            if showsHost { noteHost(datagram) }
            noteKeys(datagram)
        }
        guard hasFlows else { return true }
        samples.appendPrepared(in: datagram)
        batch.add(shard, agent, source: source, isIngress: isIngress)
        return true
    }

    /// Counts a plain flow sample for its data source.
    /// - Returns: the index of the data source; nil for a new one beyond the limit.
    @inline(__always)
    private mutating func countPlain(_ sample: FastPathSample, _ hint: SeriesHint) -> Int? {
        if let source = agent.instanceTable.observe(sample, subAgent: subAgent, hint, subAgentRun: run, datagramIsLate: isLate) {
            return source
        }
        guard let series = instance(.flow, sample.dataSource) else { return nil }
        agent.instanceTable.observe(sample.flowSample, at: series, subAgentRun: run, datagramIsLate: isLate)
        return agent.instanceTable.source(of: series)
    }

    mutating func beginFlowSample(_ sample: FlowSample) -> Bool {
        var sample = sample
        book(&sample)
        awaitsFrameLength = !sample.isACLTriggered
        if awaitsFrameLength { traffic.add(samplingRate: sample.samplingRate, isIngress: sample.direction == .ingress) }
        if isWanted || tapped != nil { beginFacts { $0.beginPacketSample(sample) } }
        return true
    }

    /// Records a flow sample in its series, finds its port, and adds the sampling rate and direction if it lacks them.
    /// - Returns: the index of its data source; nil for a new one beyond the limit.
    private mutating func complete(_ sample: inout FlowSample) -> Int? {
        guard let series = instance(.flow, sample.dataSource) else { return nil }
        agent.instanceTable.observe(sample, at: series, subAgentRun: run, datagramIsLate: isLate)
        let lacksRate = sample.samplingRate == 0
        if lacksRate { sample.samplingRate = agent.instanceTable.samplingRate(of: series) }
        if sample.omitsDataSource { sample.isInferredEgress = showsEgress(sample) }
        let dataSource = agent.instanceTable.source(of: series)
        source = sample.dataSource.isInterface ? dataSource : agent.openSampledPort(sample.port ?? 0) ?? dataSource
        if !sample.isACLTriggered, sample.direction != .unknown { checkRate(of: &sample, dataSource: dataSource) }
        if checksRates || lacksRate || sample.isInferredEgress { memory.recording?.note(inferred: sample, isOneOfAll: checksRates) }
        return dataSource
    }

    /// Gives the sample the true sampling rate of its port, if that is known to be another.
    private mutating func checkRate(of sample: inout FlowSample, dataSource: Int) {
        let slot = RateSlot(source: source, isEgress: sample.direction == .egress)
        tallied = (slot, sample.samplingRate, dataSource, sample.omitsDataSource || sample.input == sample.output)
        guard checksRates else { return }
        let known: PortRate? = agent.rateChecks.rates[slot.index].flatMap { $0.reportedRate == sample.samplingRate ? $0 : nil }
        let measuredRate: UInt32 = known?.trueRate ?? sample.samplingRate
        isRateSuspected = known?.isSuspected(at: arrival) == true
        detectionRate = (measuredRate, known?.trueRate != nil)
        sample.samplingRate = agent.rateChecks.statedRates[slot.index]?.trueRate ?? measuredRate
    }

    /// Counts a flow sample for its data source, and finds out whether anything looks at its contents.
    private mutating func book(_ sample: inout FlowSample) {
        shard.counters.flowSamples &+= 1
        isWanted = false
        tapped = nil
        tallied = nil
        isRateSuspected = false
        detectionRate = nil
        guard let dataSource = complete(&sample) else { return }
        if isTapped {
            var detected = sample
            detected.samplingRate = detectionRate?.rate ?? sample.samplingRate
            // A rate that is taken from the counters already makes up for the samples that the agent has dropped.
            if detectionRate?.isCorrected == true { detected.samplePool = 0 }
            tapped = (detected, dataSource)
        }
        isIngress = sample.direction == .ingress
        findHosts(at: sample.port ?? 0)
    }

    /// Finds out whether the current sample shows a host, and whether anything looks at it at all.
    @inline(__always)
    private mutating func findHosts(at ifIndex: UInt32) {
        // Only ingress samples: for others it is not certain that the sender is behind this port.
        showsHost = shard.hasTopology && isIngress && shard.names.isEdgePort(ifIndex)
        isWanted = hasFlows || showsHost || agent.keySampling.isDue(at: arrival)
    }

    /// - Parameter begin: tells the facts which kind of sample this is.
    @inline(__always)
    mutating func beginFacts(_ begin: (SampleFacts) -> Void) {
        facts = samples.nextFacts
        facts.with(begin)
    }

    mutating func flowRecord(_ layout: FlowLayoutID, at body: Range<Int>, in datagram: RawSpan) {
        if awaitsFrameLength, layout == .sampledHeader {
            let frameLength = (try? SampledHeader.read(datagram.extracting(body)))?.frameLength ?? 0
            traffic.add(frameLength: frameLength)
            if let (slot, rate, dataSource, isUndirected) = tallied.take() {
                agent.rateChecks.add(to: slot, rate: rate, dataSource: dataSource, frameLength: frameLength, isUndirected: isUndirected)
            }
            awaitsFrameLength = false
        }
        if isWanted || tapped != nil { facts.with { $0.record(layout, at: body) } }
    }

    mutating func endFlowSample(in datagram: RawSpan) {
        if let (sample, source) = tapped.take() {
            tap(sample, source: source, in: datagram) { [facts] in
                facts.with { $0.floodPacket(in: datagram) }
            } tunneled: { [facts] in
                facts.with { $0.tunneledFloodPacket(in: datagram) }
            }
        }
        guard isWanted else { return }
        if showsHost { noteHost(datagram) }
        keepForFlows(datagram)
    }

    private func noteHost(_ datagram: RawSpan) {
        guard let sender = facts.with({ $0.sender(in: datagram) }) else { return }
        if !agent.hosts.note(sender, source: source, at: arrival) { agent.statistics.hostsRefused &+= 1 }
    }

    func keepForFlows(_ datagram: RawSpan) {
        noteKeys(datagram)
        guard hasFlows else { return }
        samples.appendFacts(in: datagram)
        memory.flows.add(shard, agent, source: source, isIngress: isIngress)
    }

    /// Records which flow keys the sample has, if it was chosen for that.
    private func noteKeys(_ datagram: RawSpan) {
        guard agent.keySampling.takes(facts.with { $0.contents(in: datagram) }, at: arrival) else { return }
        var present = FlowKeySet()
        facts.with { FlowKeys.insertPresent(in: $0, datagram, into: &present, memory.flows.match) }
        present.forEach { shard.keyArrivals[$0] = max(shard.keyArrivals[$0], arrival) }
    }

    mutating func beginDiscardedPacket(_ sample: DiscardedPacket) -> Bool {
        shard.counters.notifications &+= 1
        tapped = nil
        tallied = nil
        isWanted = false
        guard let series = instance(.notification, sample.dataSource) else { return true }
        agent.instanceTable.observe(sample, at: series, subAgentRun: run, datagramIsLate: isLate)
        source = agent.instanceTable.source(of: series)
        isWanted = hasFlows || agent.keySampling.isDue(at: arrival)
        isIngress = false
        if isWanted { beginFacts { $0.beginNotification(sample) } }
        return true
    }

    mutating func endDiscardedPacket(in datagram: RawSpan) { if isWanted { keepForFlows(datagram) } }

    // MARK: Unknown formats and errors

    mutating func unknownSample(_ tag: Tag) { shard.counters.noteUnknown(.sample, tag) }

    mutating func unknownRecord(_ kind: RecordKind, _ tag: Tag) {
        shard.counters.noteUnknown(kind == .flow ? .flow : .counter, tag)
    }

    mutating func fault(_ error: DecodeError) {
        shard.counters.faults[error.reason, default: 0] &+= 1
        agent.statistics.faults[error.reason, default: 0] &+= 1
    }
}
