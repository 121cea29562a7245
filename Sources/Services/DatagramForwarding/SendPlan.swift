// Combines datagrams into messages for UDP segmentation offload. A pass through the network stack costs several
// microseconds, and one pass can carry many datagrams if they have the same size; only the last one may be shorter.

internal import Bytes

struct SendPlan {
    /// Indices of the datagrams in the order of sending, and the number of datagrams in each message.
    private(set) var order: [Int] = [], counts: [Int] = []

    /// Smaller batches show that there is time to spare, and are sent one by one.
    static let segmentedBatchMin = 16
    /// From this batch size, datagrams of different agents may overtake each other to share a message.
    static let reorderedBatchMin = 256
    /// Fits into an Ethernet frame, also with IPv6: segments cannot be fragmented.
    static let segmentBytesMax = 1452
    /// That many stay below the size limit of a message, 64 KiB.
    static let segmentsMax = 44

    init(_ datagrams: [DatagramList.Entry], canSegment: Bool) {
        let isSegmented = canSegment && datagrams.count >= SendPlan.segmentedBatchMin
        if isSegmented, datagrams.count >= SendPlan.reorderedBatchMin {
            groupBySize(datagrams)
        } else {
            groupRuns(datagrams, isSegmented)
        }
    }

    private mutating func groupRuns(_ datagrams: [DatagramList.Entry], _ isSegmented: Bool) {
        order = Array(datagrams.indices)
        // The segment size of the last message; 0 if it takes no more datagrams.
        var openSize = 0
        for datagram in datagrams {
            let size = datagram.byteCount
            if size > 0, size <= openSize, counts[counts.count - 1] < SendPlan.segmentsMax {
                counts[counts.count - 1] += 1
                if size < openSize { openSize = 0 }
            } else {
                counts.append(1)
                openSize = isSegmented && size <= SendPlan.segmentBytesMax ? size : 0
            }
        }
    }

    /// A datagram joins the latest message of its size, unless that precedes the message with its agent's previous
    /// datagram.
    private mutating func groupBySize(_ datagrams: [DatagramList.Entry]) {
        var latestOfSize = [Int](repeating: -1, count: SendPlan.segmentBytesMax + 1)
        // Agents that share a slot merely keep their mutual order too.
        var latestOfAgent = [Int](repeating: 0, count: 4096)
        var messages: [Int] = []
        messages.reserveCapacity(datagrams.count)
        for datagram in datagrams {
            let size = datagram.byteCount
            let agent = Int(truncatingIfNeeded: datagram.agent.stableHash) & (latestOfAgent.count - 1)
            let isSegment = size > 0 && size <= SendPlan.segmentBytesMax
            var message = isSegment ? latestOfSize[size] : -1
            if message < latestOfAgent[agent] || counts[message] == SendPlan.segmentsMax {
                message = counts.count
                counts.append(0)
                if isSegment { latestOfSize[size] = message }
            }
            counts[message] += 1
            latestOfAgent[agent] = message
            messages.append(message)
        }
        var next = [Int](repeating: 0, count: counts.count)
        for message in counts.indices.dropFirst() { next[message] = next[message - 1] + counts[message - 1] }
        order = [Int](repeating: 0, count: datagrams.count)
        for (index, message) in messages.enumerated() {
            order[next[message]] = index
            next[message] += 1
        }
    }
}
