// An agent's sub-agents in a snapshot. The first form has only one device for each, with its sequence numbers.

internal import AgentRecords
internal import Bytes
internal import Wire

extension Agent {
    func writeSubAgents(into writer: inout WireWriter, _ form: SnapshotForm) {
        let written =
            form == .first
            ? subAgents.indices.filter { place in !subAgents[..<place].contains { $0.number == subAgents[place].number }
            }
            : Array(subAgents.indices)
        writer.write(unsigned: UInt64(written.count))
        for place in written { subAgents[place].write(into: &writer, form) }
        if form != .first { writer.write(unsigned: countersOfOthers) }
    }

    func readSubAgents(_ reader: inout WireReader, _ form: SnapshotForm) throws(WireError) {
        let count = try reader.count(minimumBytes: 130, limit: Limits.subAgentsPerAgent)
        for _ in 0..<count {
            let new = try SubAgent(from: &reader, form, firstArrival: firstArrival, lastArrival: lastArrival)
            guard !subAgents.contains(where: { $0.number == new.number && (form == .first || $0.source == new.source) })
            else {
                throw reader.fault(.badValue)
            }
            subAgents.append(new)
        }
        if form != .first { countersOfOthers = try reader.unsigned() }
    }
}

extension SubAgent {
    fileprivate func write(into writer: inout WireWriter, _ form: SnapshotForm) {
        writer.write(number)
        writer.write(run)
        writer.write(sequence.last)
        writer.write(sequence.uptimeMilliseconds)
        writer.write(sequence.isRunning)
        for index in sequence.recent.seen.indices { writer.write(word: sequence.recent.seen[index]) }
        guard form != .first else { return }
        writer.write(source)
        writer.write(signed: firstArrival)
        writer.write(signed: lastArrival)
        writer.write(sequence.older)
        writer.write(sequence.newer)
        writer.write(sequence.former)
        writer.write(sequence.needsContents)
        guard sequence.needsContents else { return }
        for index in sequence.contents.indices { writer.write(sequence.contents[index]) }
    }

    /// - Parameters: when the agent was heard; what is not known of the sub-agent is taken from that.
    fileprivate init(
        from reader: inout WireReader, _ form: SnapshotForm, firstArrival: Int64, lastArrival: Int64
    ) throws(WireError) {
        number = try reader.integer()
        run = try reader.integer()
        sequence.last = try reader.integer()
        sequence.uptimeMilliseconds = try reader.integer()
        sequence.isRunning = try reader.value()
        for index in sequence.recent.seen.indices { sequence.recent.seen[index] = try reader.word() }
        guard form != .first else {
            (self.firstArrival, self.lastArrival) = (firstArrival, lastArrival)
            sequence.newer = DatagramSequence.Mark(number: sequence.last, arrival: lastArrival)
            sequence.older = sequence.newer
            return
        }
        source = try reader.value()
        self.firstArrival = try reader.time(until: lastArrival)
        self.lastArrival = try reader.time(until: lastArrival)
        sequence.older = try reader.value()
        sequence.newer = try reader.value()
        sequence.former = try reader.value()
        sequence.needsContents = try reader.value()
        guard sequence.needsContents else { return }
        for index in sequence.contents.indices { sequence.contents[index] = try reader.integer() }
    }
}

extension DatagramSequence.Mark: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(number)
        writer.write(signed: arrival)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        number = try reader.integer()
        arrival = try reader.time()
    }
}
