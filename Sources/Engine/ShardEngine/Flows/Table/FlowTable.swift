// The flows of one definition at one agent: the largest ones of each data source, with exponentially smoothed rates.
//
// A table keeps a bounded number of flows per data source by the Space-Saving algorithm (Metwally, Agrawal, El Abbadi,
// "Efficient computation of frequent and top-k elements in data streams", ICDT 2005): when a data source is full, a new flow
// replaces the smallest and inherits its estimate, since it may have been there before. So every flow with more than
// 1/`capacity` of the data source's traffic is in the table. Rates decay, but all by the same factor, so decay never changes
// their order. Therefore weights are stored as of a landmark in the past (Cormode, Shkapenyuk, Srivastava, Xu, "Forward decay",
// ICDE 2009), and a sample after the landmark weighs more by the decay since then.
//
//     rate at q = weight · e^−(q − landmark)/t ÷ t
//
// A data source has a chunk of sixteen places, or a chain of chunks when it keeps more flows. Its address is known before a
// sample has been decoded, so the chunk can be prefetched.
//
// ```
// FlowDirectory ─▶ chunk 3 ─▶ chunk 9      each has a header (state of the data source), tags (part of the key's
//                                          hash), estimates (to find the smallest flow) and entries (the rest)
// ```

internal import Bytes
internal import FlowLanguage

struct FlowTable: ~Copyable {
    /// Parameters that follow from the definition.
    struct Shape: Sendable, Hashable, BitwiseCopyable {
        /// Time constant of the smoothing. Unit: nanoseconds.
        let smoothing: Double
        /// Number of flows per data source that answers show.
        let shownCount: Int
        /// Largest number of chunks per data source.
        let chunkCount: Int
        /// Largest number of flows per data source.
        var capacity: Int { chunkCount * FlowChunks.places }
        /// Time that a flow stays visible after its last sample, and a tenth of it, the unit of `FlowAges`. Unit: nanoseconds.
        let lifetime: Int64, epoch: Int64
        /// Length of a period. A data source's landmark is the beginning of a period whose number is a multiple of
        /// `periodsAtOnce`, so that it moves rarely. Unit: nanoseconds.
        let landmarkStep: Int64
        static let periodsAtOnce: Int64 = 3

        /// - Parameters:
        ///   - seconds: time constant `t` of the definition.
        ///   - shownCount: `n` of the definition.
        init(seconds: Double, shownCount: Int) {
            smoothing = seconds * 1e9
            self.shownCount = shownCount
            chunkCount = (max(FlowChunks.places, 3 * shownCount) + FlowChunks.places - 1) / FlowChunks.places
            epoch = Int64((max(seconds, 0.2) * 1e9).rounded())
            lifetime = FlowAges.lifetime * epoch
            // Single-precision estimates can hold the weight of a sample three periods after the landmark, for the largest values
            // that packets can have.
            landmarkStep = Int64(14 * seconds * 1e9)
        }

        /// The number of the period whose beginning is the landmark for a sample at `time`.
        /// - Parameter start: the beginning of period 0, close enough to `time` for a 32-bit period number.
        func period(of time: Int64, since start: Int64) -> Int32 {
            let passed = time - start, length = landmarkStep * Shape.periodsAtOnce, whole = passed / length
            return Int32(truncatingIfNeeded: Shape.periodsAtOnce * (passed < whole * length ? whole - 1 : whole))
        }

        /// The time at which a period begins. Unit: nanoseconds since the Unix epoch.
        @inline(__always)
        func landmark(_ period: Int32, since start: Int64) -> Int64 { max(0, start &+ Int64(period) &* landmarkStep) }
    }

    /// The arrival of a sample, with everything that tables derive from it. Most tables of an agent began at the same time and have the
    /// same time constant, so they share one for each datagram.
    struct Moment: Sendable, BitwiseCopyable {
        /// Unit: nanoseconds since the Unix epoch.
        let arrival: Int64
        /// The `start` and the `smoothing` of the tables for which the rest is valid.
        private var start: Int64 = -1, smoothing = 0.0
        /// The number of its landmark's period, and the weight of the sample relative to one at the landmark. A late sample may be
        /// older than period 0.
        private(set) var period: Int32 = 0, growth = 0.0
        /// The beginning of its epoch (see `FlowAges`).
        private(set) var epochStart: Int64 = 0

        /// Not valid for any table yet.
        init(_ arrival: Int64) { self.arrival = arrival }

        /// - Parameter start: the beginning of period 0.
        init(_ arrival: Int64, since start: Int64, _ shape: Shape) {
            (self.arrival, self.start, smoothing) = (arrival, start, shape.smoothing)
            period = shape.period(of: arrival, since: start)
            growth = exponential(Double(arrival - shape.landmark(period, since: start)) / shape.smoothing)
            epochStart = arrival - arrival % shape.epoch
        }

        @inline(__always)
        func isValid(since start: Int64, _ shape: Shape) -> Bool {
            self.start == start && smoothing.bitPattern == shape.smoothing.bitPattern
        }
    }

    struct Entry: Sendable, BitwiseCopyable {
        /// Σ value × scale of the flow's samples since it got this place, each weighted by its distance from the landmark.
        var weight = 0.0
        /// Arrival of the last sample. Unit: nanoseconds since the Unix epoch.
        var arrival: Int64 = 0
        /// The first eight bytes of the packed key, the first one highest.
        var keyStart: UInt64 = 0
        /// The remaining bytes, or where they are: see `FlowTable+Keys`.
        var keyEnd: UInt64 = 0
    }

    /// The header of a chunk. The first chunk of a data source holds the state of the data source.
    struct Chunk: Sendable, BitwiseCopyable {
        /// Arrival of the data source's last sample. Unit: nanoseconds since the Unix epoch.
        var newest: Int64 = 0
        /// Ages of the chunk's flows as of that sample.
        var ages = FlowAges()
        /// Weight of the largest flow in single precision.
        var topWeight = FlowTable.noWeight
        /// Index of the largest flow.
        var top: Int32 = FlowTable.none
        /// Index of the next chunk of the same data source.
        var next: Int32 = FlowTable.none
        /// Number of the period whose beginning is the landmark.
        var period: Int32 = 0
    }

    static let none: Int32 = -1
    /// Less than the weight of any flow: marks free places.
    static let noWeight: Float = -1
    /// Limit for the value of a sample, above 2^64 × 2^32. Only fields of named flows can be negative or larger; weights must
    /// never decrease, and sums must stay finite.
    static let valueMax = 1e30

    let shape: Shape
    /// Beginning of period 0, and arrival of the last sample. Unit: nanoseconds since the Unix epoch.
    var start: Int64 = 0, newest: Int64 = 0
    /// Has the first chunk of each data source, in this table's column.
    let directory: FlowDirectory
    let column: Int
    /// For each place, the part of the weight that comes from samples other than ingress ones. Empty until there is such a
    /// sample: most agents sample ingress only.
    var outward = Slab<Double>()
    var keys = KeyArena()
    // Every sample reads the properties up to here.
    var chunks = FlowChunks()
    /// The data source of each chunk, as an index into the agent's `sources`.
    var sourceOfChunk = Slab<UInt16>()
    var freeChunk = FlowTable.none

    /// - Parameter directory: the agent's.
    init(shape: Shape, in directory: FlowDirectory = FlowDirectory()) {
        self.shape = shape
        (self.directory, column) = (directory, directory.addColumn())
    }

    /// The first chunk of a data source, given by its index in the agent's `sources`; nil where it has no flows.
    subscript(source: Int) -> ChunkAtHand? {
        @inline(__always) get { directory[source, column] }
        nonmutating set { directory[source, column] = newValue }
    }

    /// Range of the data sources that may have flows.
    var possibleSources: Range<Int> { directory.sources }

    /// The index of a place with the lines of its chunk, looked up once per sample.
    struct PlaceAtHand {
        let place: Int
        let lines: FlowChunkLines

        @inline(__always)
        init(_ index: Int, of chunk: ChunkAtHand) { (place, lines) = (chunk.number &* FlowChunks.places &+ index, chunk.lines) }
    }

    /// Assigns a free chunk to a data source.
    mutating func takeChunk(_ source: Int) -> ChunkAtHand {
        if freeChunk == FlowTable.none {
            chunks.append()
            sourceOfChunk.append(0)
            freeChunk = Int32(truncatingIfNeeded: chunks.count - 1)
        }
        let chunk = chunks.atHand(Int(freeChunk))
        freeChunk = chunk.lines.head.next
        chunk.lines.head = Chunk()
        sourceOfChunk[chunk.number] = UInt16(truncatingIfNeeded: source)
        return chunk
    }
}
