// An agent's sub-agents in a snapshot.

internal import AgentRecords
internal import Bytes
internal import Wire

extension Agent {
    func writeSubAgents(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(subAgents.count))
        for index in subAgents.indices { subAgents[index].write(into: &writer) }
        writer.write(unsigned: countersOfOthers)
    }

    func readSubAgents(_ reader: inout WireReader) throws(WireError) {
        let count = try reader.count(minimumBytes: 130, limit: Limits.subAgentsPerAgent)
        for _ in 0..<count {
            let new = try SubAgent(from: &reader, lastArrival: lastArrival)
            guard !subAgents.contains(where: { $0.number == new.number && $0.source == new.source }) else {
                throw reader.fault(.badValue)
            }
            subAgents.append(new)
        }
        countersOfOthers = try reader.unsigned()
    }
}

extension SubAgent {
    fileprivate func write(into writer: inout WireWriter) {
        writer.write(number)
        writer.write(run)
        writer.write(sequence.last)
        writer.write(sequence.uptimeMilliseconds)
        writer.write(sequence.isRunning)
        for index in sequence.recent.seen.indices { writer.write(word: sequence.recent.seen[index]) }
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

    /// - Parameter lastArrival: that of the agent.
    fileprivate init(from reader: inout WireReader, lastArrival: Int64) throws(WireError) {
        number = try reader.integer()
        run = try reader.integer()
        sequence.last = try reader.integer()
        sequence.uptimeMilliseconds = try reader.integer()
        sequence.isRunning = try reader.value()
        for index in sequence.recent.seen.indices { sequence.recent.seen[index] = try reader.word() }
        source = try reader.value()
        firstArrival = try reader.time(until: lastArrival)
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
