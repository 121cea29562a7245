// Prefetches the tracks and series of the next samples. They have left the processor's caches since the previous poll.

internal import Bytes
internal import FloodSampling
internal import Packets

extension Detector {
    /// The hashes of a sample's destination and of its agent's vantage point.
    struct SampleHashes {
        var host = 0, vantage = 0
    }

    /// Calls `body` with each sample in order.
    @inline(always)
    func forEachPrefetched(_ samples: [FloodSample], _ body: (FloodSample, SampleHashes) -> Void) {
        var hashes = InlineArray<16, SampleHashes>(repeating: SampleHashes())
        var hosts = InlineArray<16, Uncounted<Track>?>(repeating: nil)
        for first in stride(from: 0, to: samples.count, by: hashes.count) {
            let group = 0..<min(hashes.count, samples.count - first)
            for index in group {
                let sample = samples[first + index]
                hashes[index] = SampleHashes(sample, .outer)
            }
            // Short loops, so that the cache misses of each overlap.
            for index in group {
                hosts[index] = tracks.find(hashes[index].host)
                hosts[index]?.prefetch(byteCount: Track.countedBytes)
            }
            for index in group { hosts[index]?.with { $0.prefetchSeries(hashes[index].vantage) } }
            for index in group {
                hosts[index]?.with { host in
                    host.total.map(Uncounted.init)?.prefetch(byteCount: Track.countedBytes)
                    for track in host.enclosing ?? [] { track.prefetchSeries(hashes[index].vantage) }
                }
            }
            for index in group { hosts[index]?.with { $0.total?.prefetchSeries(hashes[index].vantage) } }
            for index in group { body(samples[first + index], hashes[index]) }
        }
    }
}

extension Detector.SampleHashes {
    @inline(always)
    init(_ sample: FloodSample, _ header: Track.Header) {
        host = AttackKey(AddressPrefix(host: sample.packet.destination), sample.packet.kind).hashValue
        vantage = Track.Vantage(.agent(sample.agent, sample.viewpoint), header).hashValue
    }
}

extension Track {
    /// About the part of the object that every sample reads.
    fileprivate static var countedBytes: Int { 384 }

    @inline(always)
    fileprivate func prefetchSeries(_ hash: Int) { series.find(hash)?.prefetch(byteCount: Series.countedBytes) }
}

extension Series {
    static var countedBytes: Int { 512 }
}
