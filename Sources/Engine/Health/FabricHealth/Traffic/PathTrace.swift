// Follows traffic hop by hop. A scan of all switches may be so downsampled that it misses hops, whereas a few switches
// can be read completely. Their samples name the ports at which the path continues.

package import Bytes

package struct PathTrace {
    package private(set) var samples: [PathSamples]
    /// The switches to read next; empty at the end.
    package private(set) var frontier: Set<IPAddress> = []
    package private(set) var visited: Set<IPAddress> = []
    /// Whether switches on the path were left out.
    package private(set) var isTruncated = false
    private var roundCount = 0
    private let neighbor: (IPAddress, UInt32) -> IPAddress?

    /// Traffic at more switches is no single path.
    static let switchesMax = 256
    private static let roundsMax = 16

    /// - Parameters:
    ///   - samples: of the downsampled scan.
    ///   - ends: the switches at which the source and the destination are attached.
    ///   - neighbor: the switch at the other end of a port's link.
    package init(_ samples: [PathSamples], ends: [IPAddress], neighbor: @escaping (IPAddress, UInt32) -> IPAddress?) {
        self.samples = samples
        self.neighbor = neighbor
        advance(to: ends + samples.map(\.agent) + neighbors(of: samples))
    }

    /// - Parameter found: the samples of the frontier, which replace its downsampled ones.
    package mutating func add(_ found: [PathSamples]) {
        let read = Set(found.map(\.agent))
        samples = samples.filter { !read.contains($0.agent) } + found
        roundCount += 1
        advance(to: neighbors(of: found))
    }

    private func neighbors(of samples: [PathSamples]) -> [IPAddress] {
        samples.flatMap { one in [one.input, one.output].compactMap { neighbor(one.agent, $0) } }
    }

    private mutating func advance(to switches: [IPAddress]) {
        frontier = []
        for agent in switches where !visited.contains(agent) {
            guard visited.count < Self.switchesMax, roundCount < Self.roundsMax else {
                isTruncated = true
                return
            }
            visited.insert(agent)
            frontier.insert(agent)
        }
    }
}
