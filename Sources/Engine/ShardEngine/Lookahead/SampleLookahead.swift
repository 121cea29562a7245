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

    private struct Datagram: BitwiseCopyable {
        /// nil if unknown.
        var agent: Uncounted<Agent>?
        var firstSample = 0, sampleCount = 0
        /// False if the samples have to be decoded one by one.
        var isRead = false

        var samples: Range<Int> {
            @inline(__always) get { firstSample..<firstSample &+ sampleCount }
        }
    }

    private(set) var samples = SamplesAhead(count: samplesMax)
    /// For each sample, where its series and its data source most likely are.
    private(set) var hints = Slab(repeating: SeriesHint.none, count: samplesMax)
    private var datagrams = Slab<Datagram>()

    mutating func removeAll() {
        datagrams.removeAll()
        samples.removeAll()
    }

    /// Reads a datagram's samples, and prefetches its agent.
    mutating func read(_ bytes: RawSpan, udpSource: IPAddress, for shard: Shard) {
        guard let header = try? DatagramHeader(bytes, udpSource: udpSource) else { return datagrams.append(Datagram()) }
        shard.recentAgents.prefetch(header.agent)
        let read = samples.read(bytes, header), agent = shard.recentAgents.find(header.agent)
        agent?.prefetch(byteCount: Agent.sampledBytes)
        datagrams.append(Datagram(agent: agent, firstSample: read?.lowerBound ?? 0, sampleCount: read?.count ?? 0, isRead: read != nil))
    }

    /// The indices in `samples`; nil if the samples have to be decoded one by one.
    func samples(ofDatagram index: Int) -> Range<Int>? { datagrams[index].isRead ? datagrams[index].samples : nil }

    /// Prefetches in rounds over all datagrams: each round fetches what the next one reads. No agent may have been removed since `read`.
    mutating func prefetch() {
        for place in datagrams.indices {
            let datagram = datagrams[place]
            datagram.agent?.with { agent in
                agent.prefetchBooks()
                for index in datagram.samples {
                    agent.instanceTable.prefetchHint(samples[index].dataSource)
                    if samples[index].kind == .counter { agent.prefetchTables() }
                }
            }
        }
        for place in datagrams.indices {
            let datagram = datagrams[place]
            datagram.agent?.with { agent in
                for index in datagram.samples {
                    let sample = samples[index], isCounter = sample.kind == .counter
                    let hint = agent.instanceTable.hint(isCounter ? .counter : .flow, sample.dataSource)
                    hints[index] = hint
                    agent.instanceTable.prefetchSeries(hint)
                    if isCounter { agent.prefetchPlacesOfRows(hint.source) } else { agent.flowDirectory.prefetch(hint.source) }
                }
            }
        }
        for place in datagrams.indices {
            let datagram = datagrams[place]
            datagram.agent?.with { agent in
                agent.prefetchFlowTables()
                agent.floodMeter.map(Uncounted.init)?.with { for index in datagram.samples { $0.prefetch(source: hints[index].source) } }
                for index in datagram.samples where samples[index].kind == .counter { agent.prefetchRows(hints[index].source) }
            }
        }
    }
}
