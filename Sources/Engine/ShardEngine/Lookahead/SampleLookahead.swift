// Reads the next few datagrams and prefetches their accounting, before the first of them is processed. An agent's sample series and
// counters are rarely in the processor's caches when its next datagram arrives; without this each sample would wait for each of its
// cache lines in turn.

internal import Bytes
internal import FloodSampling
internal import SFlow

struct SampleLookahead: ~Copyable {
    /// Number of datagrams prefetched together. Few enough that their cache lines do not evict each other.
    static let datagramsMax = 8
    /// Number of their samples that are read ahead: several times what Ethernet frames hold.
    private static let samplesMax = 256

    struct Datagram: BitwiseCopyable {
        /// nil if it is invalid.
        fileprivate(set) var header: DatagramHeader?
        /// Its agent in the shard's `recentAgents`.
        fileprivate(set) var recent = RecentAgents.Entry()
        fileprivate var firstSample = 0, sampleCount = 0
        /// False if the samples have to be decoded one by one.
        fileprivate(set) var isRead = false

        /// Indices in the lookahead's `samples`.
        var samples: Range<Int> {
            @inline(__always) get { firstSample..<firstSample &+ sampleCount }
        }
    }

    private(set) var samples = SamplesAhead(count: samplesMax)
    /// For each sample, where its series and its data source most likely are.
    private(set) var hints = Slab(repeating: SeriesHint.none, count: samplesMax)
    private(set) var datagrams = Slab<Datagram>()

    mutating func removeAll() {
        datagrams.removeAll()
        samples.removeAll()
    }

    /// Reads a datagram's samples, and prefetches its agent.
    mutating func read(_ bytes: RawSpan, udpSource: IPAddress, for shard: Shard) {
        guard let header = try? DatagramHeader(bytes, udpSource: udpSource) else { return datagrams.append(Datagram()) }
        shard.recentAgents.prefetch(header.agent)
        let read = samples.read(bytes, header), recent = shard.recentAgents.find(header.agent)
        recent.agent?.prefetch(byteCount: Agent.sampledBytes)
        let indices = read ?? 0..<0
        datagrams.append(
            Datagram(header: header, recent: recent, firstSample: indices.lowerBound, sampleCount: indices.count, isRead: read != nil))
    }

    /// Prefetches in rounds over all datagrams: each round fetches what the next one reads. No agent may have been removed since `read`.
    mutating func prefetch() {
        for place in datagrams.indices {
            let datagram = datagrams[place]
            datagram.recent.agent?.with { agent in
                agent.prefetchBooks()
                for index in datagram.samples {
                    agent.instanceTable.prefetchHint(samples[index].dataSource)
                    if samples[index].kind == .counter { agent.prefetchTables() }
                }
            }
        }
        for place in datagrams.indices {
            let datagram = datagrams[place]
            datagram.recent.agent?.with { agent in
                for index in datagram.samples {
                    let sample = samples[index], isCounter = sample.kind == .counter
                    let hint = agent.instanceTable.hint(isCounter ? .counter : .flow, sample.dataSource)
                    hints[index] = hint
                    agent.instanceTable.prefetchSeries(hint)
                    agent.rateChecks.tallies.prefetch(RateSlot(source: hint.source, isEgress: false).index)
                    if isCounter { agent.prefetchPlacesOfRows(hint.source) } else { agent.flowDirectory.prefetch(hint.source) }
                }
            }
        }
        for place in datagrams.indices {
            let datagram = datagrams[place]
            datagram.recent.agent?.with { agent in
                agent.prefetchFlowTables()
                agent.floodMeter.map(Uncounted.init)?.with { for index in datagram.samples { $0.prefetch(source: hints[index].source) } }
                for index in datagram.samples where samples[index].kind == .counter { agent.prefetchRows(hints[index].source) }
            }
        }
    }
}
