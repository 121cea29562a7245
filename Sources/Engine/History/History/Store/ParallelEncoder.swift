// Encodes one chunk on several threads. Each makes the frames of consecutive blocks, so they share no work.

internal import Synchronization

/// Used by one thread at a time.
package final class ParallelEncoder {
    private final class Part: Sendable {
        let encoder = Mutex(ChunkEncoder())
    }

    private let threads: any ParallelWork
    private var parts: [Part] = []
    /// The number of parts that keeps up with recording. More would make smaller frames, which compress less well.
    private(set) var neededParts = 1

    /// Less work does not repay waking a thread.
    private static let partBytesMin = 256 << 10
    /// Shares of the time spent encoding. They are so far apart that a change is not undone by its own effect.
    private static let loadMax = 0.6, loadMin = 0.2

    package init(_ threads: any ParallelWork) { self.threads = threads }

    package var partsMax: Int { threads.threadCount }

    /// nil without entries.
    package func encode(_ slices: [BlockSlice], as encoding: FrameEncoding, parts wanted: Int = 1) -> EncodedChunk? {
        let bytes = slices.reduce(0) { $0 + $1.range.count }
        let count = max(1, min(wanted, bytes / Self.partBytesMin))
        while parts.count < count { parts.append(Part()) }
        let chunks = threads.map(count: count) { [parts] index in
            let own = Array(slices[slices.count * index / count..<slices.count * (index + 1) / count])
            return parts[index].encoder.withLock { $0.encode(own, as: encoding) }
        }.compactMap { $0 }
        guard var all = chunks.first else { return nil }
        for chunk in chunks.dropFirst() {
            all.extent = all.extent.adding(chunk.extent)
            all.frames += chunk.frames
        }
        return all
    }

    /// - Parameter load: the bytes that were recorded during a compaction, divided by those that it compacted.
    func adapt(toLoad load: Double) {
        let before = neededParts
        if load > Self.loadMax { neededParts = min(2 * neededParts, partsMax) }
        if load < Self.loadMin { neededParts = (neededParts + 1) / 2 }
        // An encoder retains the memory of its largest frame.
        if neededParts != before { parts = [] }
    }
}
