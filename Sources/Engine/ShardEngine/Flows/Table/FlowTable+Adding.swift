// Adding samples to a flow table: the path of every sample of every definition.

internal import Bytes
internal import FlowLanguage

extension FlowTable {
    /// Adds a sample's value to its flow.
    /// - Parameter bytes: see `isKey`.
    /// - Returns: the index of the flow; `isNew` when it was not there or had expired.
    @inline(always)
    mutating func add(
        _ key: FlowKeyHead, _ bytes: RawSpan, source: Int, value: Double, isIngress: Bool, at moment: inout Moment
    ) -> (place: Int, isNew: Bool) {
        let arrival = moment.arrival
        if !moment.isValid(since: start, shape) || arrival &- newest > shape.lifetime { moment = begin(arrival) }
        newest = max(newest, arrival)
        var first = advance(source, to: moment) ?? open(source, at: moment)
        let gained = min(max(0, value), FlowTable.valueMax) * growth(at: moment, since: first.lines.head.period)
        let found = find(key, bytes, first), flow = found ?? insert(key, bytes, &first, at: arrival)
        let (lines, place) = (flow.lines, flow.place)
        let isNew = found == nil || arrival &- lines[entry: place].arrival > shape.lifetime
        if isNew, found != nil { clear(flow, first) }
        let weight = lines[entry: place].weight + gained
        lines[entry: place].weight = weight
        lines[estimate: place] = min(lines[estimate: place] + Float(gained), .greatestFiniteMagnitude)
        if !isIngress { addOutward(gained, place) }
        if arrival >= lines[entry: place].arrival { note(arrival, of: flow, first) }
        promote(place, weight, first.lines)
        return (place, isNew)
    }

    /// Whether all rates of a data source are certainly below a level.
    /// - Parameter moment: as `add` has left it.
    @inline(__always)
    mutating func areRates(of source: Int, below level: Double, at moment: Moment) -> Bool {
        guard let head = self[source]?.lines.head else { return false }
        // The margin exceeds all rounding errors.
        return Double(head.topWeight.nextUp) < 0.999 * level * growth(at: moment, since: head.period) * shape.smoothing * 1e-9
    }

    /// Prepares the table for a sample, and computes its moment.
    @inline(never)
    private mutating func begin(_ arrival: Int64) -> Moment {
        // If all flows have expired, clear the table, exactly as if it were new. Also clear it if time has gone back so far, by
        // decades, that periods cannot be counted.
        let isCountable = start <= arrival || (start - arrival) / shape.landmarkStep < Int64(Int32.max) - Shape.periodsAtOnce
        if arrival - newest > shape.lifetime || !isCountable {
            for source in possibleSources { remove(source) }
            (start, newest) = (arrival, arrival)
        }
        return Moment(arrival, since: start, shape)
    }

    /// The weight of a sample, relative to one at the landmark.
    @inline(__always)
    private mutating func growth(at moment: Moment, since period: Int32) -> Double {
        moment.period == period ? moment.growth : growthOfLate(moment.arrival, since: period)
    }

    /// Mutating for the same reason as `findFurther`.
    @inline(never)
    private mutating func growthOfLate(_ arrival: Int64, since period: Int32) -> Double {
        exponential(Double(arrival &- landmark(period)) / shape.smoothing)
    }

    /// The time at which a period begins. Unit: nanoseconds since the Unix epoch.
    @inline(__always)
    func landmark(_ period: Int32) -> Int64 { shape.landmark(period, since: start) }

    @inline(never)
    mutating func addOutward(_ gained: Double, _ place: Int) {
        let missing = chunks.allPlaces.count - outward.count
        if missing > 0 { outward.append(repeating: 0, count: missing) }
        outward[place] += gained
    }

    /// Resets an expired flow, which then begins anew at the same place.
    @inline(never)
    private mutating func clear(_ flow: PlaceAtHand, _ first: ChunkAtHand) {
        let place = flow.place
        flow.lines[estimate: place] = 0
        flow.lines[entry: place].weight = 0
        if place < outward.count { outward[place] = 0 }
        if Int(first.lines.head.top) == place { findTop(first) }
    }

    /// The common case of `open`; nil if the data source is new, must be cleared, or its landmark moved.
    @inline(__always)
    private mutating func advance(_ source: Int, to moment: Moment) -> ChunkAtHand? {
        guard let first = self[source] else { return nil }
        let newest = first.lines.head.newest, arrival = moment.arrival
        // Arrivals are not negative, so their difference cannot overflow.
        guard arrival &- newest <= shape.lifetime, moment.period <= first.lines.head.period else { return nil }
        if newest < moment.epochStart { grow(first, to: moment.epochStart) }
        first.lines.head.newest = max(newest, arrival)
        return first
    }

    /// Stores the arrival of a flow's last sample, which is not later than the data source's.
    @inline(__always)
    mutating func note(_ arrival: Int64, of flow: PlaceAtHand, _ first: ChunkAtHand) {
        flow.lines[entry: flow.place].arrival = arrival
        let newest = first.lines.head.newest
        flow.lines.head.ages[flow.place & 15] = arrival == newest ? FlowAges.youngest : ageOfLate(arrival, newest)
    }

    /// Mutating for the same reason as `findFurther`.
    @inline(never)
    private mutating func ageOfLate(_ arrival: Int64, _ newest: Int64) -> UInt64 {
        min(FlowAges.limit, FlowAges.youngest + UInt64(newest / shape.epoch - arrival / shape.epoch))
    }

    /// Ages all flows of a data source; at least one epoch has begun since its last sample.
    @inline(__always)
    private mutating func grow(_ first: ChunkAtHand, to epochStart: Int64) {
        let passed = UInt64(truncatingIfNeeded: epochStart &- first.lines.head.newest &- 1)
        let epochs = min(FlowAges.limit, passed / UInt64(truncatingIfNeeded: shape.epoch) &+ 1)
        first.lines.head.ages.grow(by: epochs)
        if first.lines.head.next != FlowTable.none { growFurther(first, by: epochs) }
    }

    /// Mutating for the same reason as `findFurther`.
    @inline(never)
    private mutating func growFurther(_ first: ChunkAtHand, by epochs: UInt64) {
        var chunk = first
        while let next = follower(of: chunk) {
            next.lines.head.ages.grow(by: epochs)
            chunk = next
        }
    }

    /// The first chunk of a data source, prepared for a sample at `moment`.
    @inline(never)
    mutating func open(_ source: Int, at moment: Moment) -> ChunkAtHand {
        let (arrival, period) = (moment.arrival, moment.period)
        // If all its flows have expired, clear the data source, exactly as a clean-up would have done.
        if let old = self[source], arrival - old.lines.head.newest > shape.lifetime { remove(source) }
        let first = self[source] ?? takeFirstChunk(source, period)
        if first.lines.head.newest < moment.epochStart { grow(first, to: moment.epochStart) }
        first.lines.head.newest = max(first.lines.head.newest, arrival)
        if period > first.lines.head.period { moveLandmark(first, to: period) }
        return first
    }

    private mutating func takeFirstChunk(_ source: Int, _ period: Int32) -> ChunkAtHand {
        let chunk = takeChunk(source)
        chunk.lines.head.period = period
        self[source] = chunk
        return chunk
    }

    private mutating func moveLandmark(_ first: ChunkAtHand, to period: Int32) {
        let factor = exponential(Double(landmark(first.lines.head.period) - landmark(period)) / shape.smoothing)
        var next: ChunkAtHand? = first
        while let chunk = next {
            chunk.lines.usedPlaces.forEachBit { index in
                let place = PlaceAtHand(index, of: chunk).place
                chunk.lines[estimate: index] *= Float(factor)
                chunk.lines[entry: index].weight *= factor
                if place < outward.count { outward[place] *= factor }
            }
            next = follower(of: chunk)
        }
        first.lines.head.period = period
        // Rounding may swap two flows of almost equal weight, and the metric must equal the first of its top keys.
        findTop(first)
    }

    /// The place of a key's flow; nil when there is none.
    @inline(always)
    mutating func find(_ key: FlowKeyHead, _ bytes: RawSpan, _ first: ChunkAtHand) -> PlaceAtHand? {
        if let place = find(key, bytes, in: first) { return place }
        return first.lines.head.next == FlowTable.none ? nil : findFurther(key, bytes, first)
    }

    /// Mutating, though it changes nothing: called from a mutating function, a non-mutating one would make the compiler copy
    /// the table.
    @inline(never)
    private mutating func findFurther(_ key: FlowKeyHead, _ bytes: RawSpan, _ first: ChunkAtHand) -> PlaceAtHand? {
        var chunk = first
        while let next = follower(of: chunk) {
            if let place = find(key, bytes, in: next) { return place }
            chunk = next
        }
        return nil
    }

    @inline(always)
    private func find(_ key: FlowKeyHead, _ bytes: RawSpan, in chunk: ChunkAtHand) -> PlaceAtHand? {
        var places = chunk.lines.places(withTag: FlowTable.tag(key.hash))
        while places != 0 {
            let index = places.trailingZeroBitCount
            if isKey(key, bytes, in: chunk.lines[entry: index]) { return PlaceAtHand(index, of: chunk) }
            places &= places &- 1
        }
        return nil
    }

    @inline(__always)
    func follower(of chunk: ChunkAtHand) -> ChunkAtHand? {
        let next = Int(chunk.lines.head.next)
        return next < 0 ? nil : chunks.atHand(next)
    }

    /// Gives the key a free place, or that of the smallest flow, which is evicted.
    /// - Parameter first: follows the chunk if it moves.
    @inline(always)
    mutating func insert(_ key: FlowKeyHead, _ bytes: RawSpan, _ first: inout ChunkAtHand, at arrival: Int64) -> PlaceAtHand {
        let (room, inherited) = makeRoom(&first)
        let (lines, place) = (room.lines, room.place)
        lines[tag: place] = FlowTable.tag(key.hash)
        lines[estimate: place] = inherited
        if place < outward.count { outward[place] = 0 }
        lines[entry: place] = Entry(arrival: arrival, keyStart: key.start, keyEnd: replaceKey(at: room, by: key, bytes))
        return room
    }

    /// Finds a place for a new flow, and the estimate that it inherits: 0 from an expired flow, so that the result does not
    /// depend on the time of the last clean-up.
    @inline(always)
    private mutating func makeRoom(_ first: inout ChunkAtHand) -> (PlaceAtHand, inherited: Float) {
        let lines = first.lines, least = lines.leastPlaces, index = least.trailingZeroBitCount & 15, room = PlaceAtHand(index, of: first)
        let estimate = lines[estimate: index]
        if estimate < 0 {
            if index == FlowChunks.narrowPlaces { first = widen(first) }
            return (PlaceAtHand(index, of: first), 0)
        }
        guard shape.chunkCount == 1 else { return makeRoom(from: first) }
        if lines.head.ages[index] < FlowAges.limit, least & (least &- 1) != 0 || lines.head.ages.mayHaveExpired(besides: index) {
            return makeRoom(from: first)
        }
        remove(room, first)
        return (room, lines.head.newest &- lines[entry: index].arrival > shape.lifetime ? 0 : estimate)
    }

    /// Makes room when the first chunk alone cannot tell which entry to replace, because it is full.
    @inline(never)
    private mutating func makeRoom(from first: ChunkAtHand) -> (PlaceAtHand, inherited: Float) {
        var chunk = first, chunkCount = 1
        while let next = follower(of: chunk) {
            let free = next.lines.places(withTag: 0)
            if free != 0 { return (PlaceAtHand(free.trailingZeroBitCount, of: next), 0) }
            (chunk, chunkCount) = (next, chunkCount + 1)
        }
        return chunkCount < shape.chunkCount ? (PlaceAtHand(0, of: extend(first)), 0) : evict(first)
    }

    /// Makes sure that the first chunk of a data source has all its entries.
    @inline(never)
    private mutating func widen(_ first: ChunkAtHand) -> ChunkAtHand {
        chunks.widen(first.number)
        let wide = chunks.atHand(first.number)
        self[Int(sourceOfChunk[first.number])] = wide
        return wide
    }

    /// Adds another chunk to a data source.
    private mutating func extend(_ first: ChunkAtHand) -> ChunkAtHand {
        let number = takeChunk(Int(sourceOfChunk[first.number])).number
        chunks.widen(number)
        let new = chunks.atHand(number)
        new.lines.head.next = first.lines.head.next
        first.lines.head.next = Int32(truncatingIfNeeded: new.number)
        return new
    }
}
