// A flow table in a snapshot: the landmark of each data source, and its flows sorted by key. Chunks, tags, the largest flow and
// the earliest arrival are derived from these when it is read.

internal import Bytes
internal import FlowLanguage
internal import Wire

extension FlowTable {
    /// Limit for weights in a snapshot: far above any sum of samples, and low enough that no arithmetic on weights and rates
    /// overflows.
    private static let weightMax = 1e100

    /// - Parameter writeValues: writes the values of a flow that are kept outside the table, given its index.
    func write(into writer: inout WireWriter, _ writeValues: (Int, inout WireWriter) -> Void) {
        let sources = sources
        writer.write(signed: start)
        writer.write(signed: newest)
        writer.write(unsigned: UInt64(sources.count))
        for source in sources {
            let chunk = head(of: source)
            let places = places(of: source).sorted { isKey(of: $0, before: $1) }
            writer.write(unsigned: UInt64(source))
            writer.write(signed: chunk.newest)
            writer.write(signed: Int64(chunk.period))
            writer.write(unsigned: UInt64(places.count))
            for place in places {
                writer.write(bytes: key(of: place))
                let entry = chunks[entry: place], outward = place < outward.count ? outward[place] : 0
                for weight in [entry.weight, Double(chunks[estimate: place]), outward] { writer.write(number: weight) }
                writer.write(signed: entry.arrival)
                writeValues(place, &writer)
            }
        }
    }

    /// Reads a snapshot into an empty table.
    /// - Parameters:
    ///   - flow: the definition, which hashes the keys.
    ///   - scratch: working memory for hashing.
    mutating func read(
        _ reader: inout WireReader, _ bounds: AgentBounds, of flow: CompiledFlow, _ scratch: FlowMatch,
        _ readValues: (Int, inout WireReader) throws(WireError) -> Void
    ) throws(WireError) {
        (start, newest) = (try reader.time(until: bounds.newest), try reader.time(until: bounds.newest))
        guard start <= newest, start / shape.landmarkStep < Int64(Int32.max) else { throw reader.fault(.badValue) }
        let count = try reader.count(minimumBytes: 4, limit: bounds.sourceCount)
        for _ in 0..<count {
            let source = try reader.place(below: bounds.sourceCount)
            guard places(of: source).isEmpty else { throw reader.fault(.badValue) }
            let newestThere = try reader.time(until: newest)
            let period = try reader.signed()
            let flows = try reader.count(minimumBytes: 26, limit: shape.capacity)
            // Accept any landmark before the newest sample: the next sample moves it to the right one.
            guard flows > 0, period <= (newestThere - start) / shape.landmarkStep, let period = Int32(exactly: period),
                period >= shape.period(of: 0, since: start)
            else { throw reader.fault(.badValue) }
            var chunk = open(source, at: Moment(newestThere, since: start, shape))
            chunk.lines.head.period = period
            for _ in 0..<flows {
                flow.fill(scratch, key: try reader.flowKey())
                try readValues(try readFlow(&reader, &chunk, scratch), &reader)
            }
            findTop(chunk)
        }
    }

    /// Reads a flow whose key has been read, and returns its index.
    private mutating func readFlow(
        _ reader: inout WireReader, _ chunk: inout ChunkAtHand, _ match: FlowMatch
    ) throws(WireError) -> Int {
        let weight = try reader.amount(), estimate = try reader.amount(), outward = try reader.amount()
        let arrival = try reader.time(until: chunk.lines.head.newest)
        guard max(weight, outward) <= FlowTable.weightMax, estimate <= Double(Float.greatestFiniteMagnitude) else {
            throw reader.fault(.badValue)
        }
        let key = match.head
        let flow = match.withKey { bytes in
            find(key, bytes, chunk) == nil ? insert(key, bytes, &chunk, at: arrival) : nil
        }
        guard let flow else { throw reader.fault(.badValue) }
        note(arrival, of: flow, chunk)
        let place = flow.place
        chunks[estimate: place] = Float(estimate)
        chunks[entry: place].weight = weight
        if outward > 0 { addOutward(outward, place) }
        return place
    }
}
