// Passes accepted datagrams to the history's recorder, together with everything that the shard derived from the agent's
// state. A scan of the history then needs no state, and agrees with the live tables.

internal import AgentRecords
internal import Bytes
internal import SFlow

/// Collects these facts while a datagram is processed.
final class Recording {
    let recorder: any DatagramRecorder
    private var inferred: [InferredSample] = []
    private(set) var ports: [PortReading] = []

    init(_ recorder: any DatagramRecorder) { self.recorder = recorder }

    func note(inferred sample: FlowSample, isOneOfAll: Bool) {
        inferred.append(
            InferredSample(
                dataSource: sample.dataSource, sequenceNumber: sample.sequenceNumber, samplingRate: sample.samplingRate,
                isEgress: sample.isInferredEgress, isOneOfAll: isOneOfAll))
    }

    /// Called after an if_counters record has been stored.
    func note(_ reading: PortReading, of agent: Agent) {
        // A repeated record leaves the row as it is.
        guard ports.last?.ifIndex != reading.ifIndex else { return }
        ports.append(reading)
        // The type of a new port is part of the profile.
        if reading.interval == 0 { agent.nameChanges.isPending = true }
    }

    fileprivate func finish(_ bytes: RawSpan, _ datagram: AcceptedDatagram) {
        recorder.record(bytes, datagram, inferred: inferred, ports: ports)
        if !inferred.isEmpty { inferred.removeAll(keepingCapacity: true) }
        if !ports.isEmpty { ports.removeAll(keepingCapacity: true) }
    }
}

extension Shard {
    /// Called after all samples of a datagram have been processed.
    func record(
        _ bytes: RawSpan, _ header: DatagramHeader, of agent: Agent, _ udpSource: IPAddress, _ arrival: Int64,
        _ weight: UInt8, _ check: SequenceCheck, _ traffic: SampledTraffic,
        hasNotifications: Bool
    ) {
        // Snapshots have this, so it must not depend on the history.
        if check.verdict.isStart { agent.nameChanges.noteRestart(at: arrival) }
        guard let recording = memory.recording else { return }
        let exemptLevels = agent.activity.exemptLevels(at: arrival, hasNotifications: hasNotifications)
        let datagram = AcceptedDatagram(
            header: header, udpSource: udpSource, arrival: arrival, weight: weight, exemptLevels: exemptLevels)
        agent.meter(datagram, check, traffic, recording)
        if agent.isEstablished, agent.nameChanges.takePending(at: arrival) { recordProfile(of: agent, recording) }
        if !recording.ports.isEmpty { recordLAGChanges(of: agent, recording, at: arrival) }
        recording.finish(bytes, datagram)
    }

    @inline(never)
    private func recordProfile(of agent: Agent, _ recording: Recording) {
        let view = AgentView(agent, at: Instant(nanoseconds: agent.lastArrival), of: self)
        recording.recorder.record(view.profile, of: agent.address, since: agent.namesSince)
    }
}
