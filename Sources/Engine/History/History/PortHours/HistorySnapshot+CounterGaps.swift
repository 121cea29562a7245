// What the filling of counter gaps reads besides checkpoints, and the layer in which it stores its results. The history
// does not interpret their payloads.

package import Bytes

extension HistorySnapshot {
    /// The stored time up to which gaps have been filled.
    package var gapsFilledUntil: Int64 { metadata.gapsFilledUntil }

    /// The times that lack their checkpoints, or even the coarsest rollups of their polls.
    package var timesWithoutCounters: Intervals {
        missing(of: Layer.checkpoints).union(missing(of: Layer.ports.upperBound - 1))
    }

    package func clockTime(ofStored time: Int64) -> Int64 { time - metadata.timeline.span(at: time).offset }

    /// Calls `body` with each of the finest polls or rollups that has both rates. Unit: bytes per second.
    /// - Returns: the times that could not be read.
    package func readOctetRates(
        in arrivals: Range<Int64>, agents: Set<IPAddress>, isCancelled: () -> Bool,
        _ body: (PortID, _ times: Range<Int64>, _ rates: OctetCounts) -> Void
    ) -> Intervals {
        HistorySnapshot(self).readPorts(
            portParts(in: arrivals, tier: 0), metrics: [0, 1], agents: agents, hashRange: nil, isCancelled: isCancelled
        ) { columns, part in
            for group in columns.groups {
                for row in group.rows {
                    let rates = OctetCounts(Double(columns.means[0][row]), Double(columns.means[1][row]))
                    guard rates.sum().isFinite else { continue }
                    let port = PortID(agent: group.agent, ifIndex: columns.ifIndexes[row])
                    body(port, columns.interval(row, of: group).clamped(to: part.interval), rates)
                }
            }
        }
    }

    /// Calls `body` with each readable payload that was stored from `start` on. The snapshot cannot be used afterwards.
    package func readCounterGaps(
        from start: Int64, agents: Set<IPAddress>?, in partition: AgentPartition, isCancelled: () -> Bool,
        _ body: (IPAddress, _ payload: [UInt8]) -> Void
    ) {
        let parts = [Part(layer: Layer.counterGaps, interval: start..<historyTimeMax)]
        _ = read(parts, agents: agents, hashRange: partition.hashes, isCancelled: isCancelled) { entry, payload, _ in
            // The bytes are copied at once.
            body(entry.agent, unsafe payload.withUnsafeBytes { unsafe Array($0) })
        }
    }
}

extension HistoryStore {
    /// - Parameter searched: the stored times whose gaps these are.
    /// - Returns: whether they continue those that were searched before, without which nothing changes.
    package func addCounterGaps(_ payloads: [IPAddress: [UInt8]], searched: Range<Int64>) -> Bool {
        guard let now = seen?.upperBound else { return false }
        return add(chunk(of: payloads, at: now - 1), to: Layer.counterGaps) {
            $0.gapsFilledUntil == searched.lowerBound
        } update: {
            $0.gapsFilledUntil = min(searched.upperBound, now)
        }
    }

    private func chunk(of payloads: [IPAddress: [UInt8]], at arrival: Int64) -> EncodedChunk? {
        guard !payloads.isEmpty else { return nil }
        let block = Block(capacity: payloads.values.reduce(0) { $0 + Entry.headerBytes + $1.count }, in: memory)
        for (agent, payload) in payloads {
            // Any bytes are valid values.
            block.append(Entry(arrival: arrival, agent: agent, payloadBytes: payload.count)) {
                $0.put(unsafe payload.span.bytes)
            }
        }
        return ChunkEncoder().encode([BlockSlice(block, from: 0)], as: .counters)
    }
}
