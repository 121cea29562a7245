// Sorts datagrams into one message per worker.

internal import Bytes
internal import Datagrams
internal import Membership

/// A shard map with its links; always replaced as a whole.
final class WorkerRouting: Sendable {
    /// Indices in `links` of a shard's primary, its replica and the worker that it moves to; negative where there is
    /// none.
    fileprivate typealias Owners = InlineArray<3, Int16>

    let map: ShardMap
    /// Links to the workers, in the order of the map's workers.
    let links: [WorkerLink]
    /// By shard. A tenth of the size of the map's table, which would not stay in the cache.
    fileprivate let owners: [Owners]

    init(map: ShardMap, links: [WorkerLink]) {
        (self.map, self.links) = (map, links)
        owners = map.owners.map { owners in Owners { Int16(owners.places[$0] ?? -1) } }
    }

    /// For each worker, the upper limit of its message's size.
    fileprivate func byteCounts(of batches: [DatagramBatch]) -> [Int] {
        var byteCounts = Array(repeating: EnvelopeMessage.headerBytes, count: links.count)
        for batch in batches {
            for envelope in batch.envelopes {
                let owners = owners[envelope.shard]
                let byteCount = EnvelopeMessage.byteCount(of: envelope)
                for role in owners.indices where owners[role] >= 0 { byteCounts[Int(owners[role])] += byteCount }
            }
        }
        return byteCounts
    }
}

struct WorkerMessages {
    /// In the order of the workers.
    var messages: [ForwardMessage]
    private(set) var noOwner: UInt64 = 0, thinned: UInt64 = 0
    /// For each worker, given by its index, the shards whose datagrams it does not receive like the other owners.
    private(set) var short: [Int: ShardSet] = [:]
    private var oldest = Int64.max, newest: Int64 = 0

    /// Of all datagrams, whether or not they are sent; nil if there are none.
    var arrivals: Range<Int64>? { oldest <= newest ? oldest..<min(newest, .max - 1) + 1 : nil }

    init(_ batches: [DatagramBatch], by routing: WorkerRouting) {
        let byteCounts = routing.byteCounts(of: batches)
        messages = byteCounts.map(ForwardMessage.init)
        let weights = routing.links.indices.map { worker in
            routing.links[worker].weights(of: batches, byteCount: byteCounts[worker], workers: routing.links.count) {
                routing.map.owners[$0].places.contains(worker)
            }
        }
        var number = 0
        for batch in batches {
            for index in batch.envelopes.indices {
                // Collected datagrams have left the cache.
                if index + 2 < batch.envelopes.count {
                    batch.withBytes(of: batch.envelopes[index + 2]) { $0.prefetch() }
                }
                var envelope = batch.envelopes[index]
                oldest = min(oldest, envelope.arrival)
                newest = max(newest, envelope.arrival)
                let owners = routing.owners[envelope.shard]
                if owners[0] < 0 { noOwner += 1 }
                for role in owners.indices where owners[role] >= 0 {
                    let worker = Int(owners[role])
                    envelope.weight = weights[worker]?[number] ?? 1
                    if envelope.weight != 1 { short[worker, default: ShardSet()].insert(envelope.shard) }
                    if envelope.weight == 0 {
                        thinned += 1
                    } else {
                        batch.withBytes(of: envelope) { messages[worker].add($0, envelope) }
                    }
                }
                number += 1
            }
        }
    }

    /// Records that a worker receives none of these datagrams.
    mutating func noteShort(of batches: [DatagramBatch], at worker: Int, by routing: WorkerRouting) {
        for envelope in batches.flatMap(\.envelopes) where routing.map.owners[envelope.shard].places.contains(worker) {
            short[worker, default: ShardSet()].insert(envelope.shard)
        }
    }
}
