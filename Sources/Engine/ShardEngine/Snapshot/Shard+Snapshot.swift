// Serialises a shard's whole state, to move it to another process: everything that later answers, events and records depend on,
// and nothing else. Two shards that received the same datagrams produce the same bytes in any process, so a hash tells whether
// a move has succeeded.
//
//     header   0, digests of catalogue and definitions, the shard's counts, last arrivals of keys, the number of agents
//     agent    1, one agent's state; in the order of their addresses
//     resting  2, an agent's resting counters; in the same order
//
// Everything that can be derived is left out: indices in memory, hashes (seeded per process), sums and bounds that only save
// time. Reports that have not been collected yet (`takeOutbox`) stay behind: the old process delivers them.

package import Bytes
internal import Wire

extension Shard {
    /// Ends flows and removes values that have expired. Call it with the same times before comparing the states of two shards:
    /// they do this at different moments, and what is not removed yet would count as a difference.
    /// - Parameters:
    ///   - advanced: the time for ending flows; no later datagram arrives before it. Unit: nanoseconds since the Unix epoch.
    ///   - swept: the time for removing expired values. Unit: the same.
    package func settle(advanced: Int64, swept: Int64) {
        advance(to: advanced)
        removeExpired(asOf: swept)
    }

    /// A hash of the whole state.
    package var stateHash: UInt64 { ShardSnapshot(of: self).hash }
}

/// A snapshot in progress: the shard must not receive datagrams between its pieces.
package struct ShardSnapshot {
    private let shard: Shard
    private let definitions: SnapshotDefinitions
    /// The agents in the order of their pieces.
    package let agents: [IPAddress]
    private let resting: [IPAddress]

    /// Increase it in a release that derives a different state from the same datagrams without adding a tag.
    private static let countingRevision: UInt32 = 2

    /// Equal for builds that know the same tagged fields and count alike. Only their hashes are comparable.
    package static let revision: UInt64 = SnapshotDigest(([countingRevision] + WireTag.allCases.map(\.rawValue)).wireBytes).value

    package init(of shard: Shard) {
        self.shard = shard
        definitions = SnapshotDefinitions(shard)
        agents = shard.agents.keys.ordered()
        resting = shard.resting.agents.keys.ordered()
    }

    /// All pieces, the header first.
    package var pieces: [[UInt8]] {
        [header] + agents.compactMap { piece(of: $0) } + resting.map { piece(ofResting: $0) }
    }

    private func piece(ofResting address: IPAddress) -> [UInt8] {
        var writer = WireWriter(.tagged)
        writer.write(SnapshotPiece.resting)
        shard.resting.write(of: address, into: &writer)
        return writer.bytes
    }

    package var header: [UInt8] {
        var writer = WireWriter(.tagged)
        writer.write(SnapshotPiece.header)
        writer.write(unsigned: UInt64(definitions.digests.count))
        for digest in definitions.digests { writer.write(word: digest) }
        writer.write(shard.counters)
        writer.write(shard.standardKeyArrivals)
        writer.write(shard.customKeyArrivals)
        writer.write(unsigned: UInt64(agents.count))
        writer.write(unsigned: UInt64(resting.count))
        return writer.bytes
    }

    /// An agent's piece; nil if the agent is not in the shard.
    package func piece(of address: IPAddress) -> [UInt8]? {
        guard let agent = shard.agents[address] else { return nil }
        var writer = WireWriter(.tagged, reservingBytes: 1 << 14)
        writer.write(SnapshotPiece.agent)
        agent.write(into: &writer, of: shard, definitions)
        return writer.bytes
    }

    /// 64-bit FNV-1a over all pieces.
    package static func hash(of pieces: [[UInt8]]) -> UInt64 {
        var digest = SnapshotDigest()
        for piece in pieces { digest.add(piece) }
        return digest.value
    }

    /// Hash of the pieces that a snapshot of the current state would have, computed without keeping them.
    package var hash: UInt64 {
        var digest = SnapshotDigest(header)
        for address in agents { if let piece = piece(of: address) { digest.add(piece) } }
        for address in resting { digest.add(piece(ofResting: address)) }
        return digest.value
    }

    /// The hash of one agent's piece; nil if the agent is not in the shard.
    package func hash(of address: IPAddress) -> UInt64? { piece(of: address).map { SnapshotDigest($0).value } }
}

enum SnapshotPiece: UInt8, WireCodable { case header, agent, resting }
