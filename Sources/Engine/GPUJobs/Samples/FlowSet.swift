// The samples of one analysis, summed for each connection and each switch that it crosses.

internal import Bytes
internal import FabricHealth
internal import History
internal import Packets

struct FlowSet {
    struct Key: Hashable, Sendable {
        let source: Int32, destination: Int32, point: Int32
        let output: UInt32
        /// Numbers in `workloads`; negative for none.
        let sourceOwner: Int32, destinationOwner: Int32
        let queuePair: UInt16
        let isData: Bool

        // Fewer calls than the synthesized one.
        func hash(into hasher: inout Hasher) {
            hasher.combine(Int(source) << 40 | Int(destination) << 16 | Int(queuePair))
            hasher.combine(Int(point) << 32 | Int(output))
        }
    }

    struct Flow {
        let key: Key
        var samples = 0, bytes = 0.0
        /// In the requested interval, outside gaps.
        var reportedBytes = 0.0
        /// Bins.
        var first = Int.max, last = Int.min

        var source: Int { Int(key.source) }
        var destination: Int { Int(key.destination) }
    }

    private typealias Ownership = (start: Int, workload: Int32)

    let window: SampleWindow
    /// The start of bin 0, and the end of the analysis.
    let origin: Int64, end: Int64
    /// By address: the agent of its host.
    let hostOfNIC: [IPAddress?]
    /// By bin: whether it is in the requested interval, and not in a gap.
    private(set) var isReported: [Bool] = []
    private(set) var workloads = Numbering<String>()
    private(set) var flows: [Flow] = []
    /// Negative for the samples that are not used.
    private(set) var flowOfSample: [Int32] = []
    /// One sample in so many is used. All-to-all traffic has nearly as many flows as samples.
    private(set) var oneIn = 1

    private let flowsMax: Int

    private static let mixer = 0x1E37_79B9_7F4A_7C15

    /// - Parameter isForRequest: whether a client waits, which lowers the limits.
    init(_ window: SampleWindow, interval: Range<Int64>, _ environment: JobEnvironment, isForRequest: Bool) {
        flowsMax = isForRequest ? 150_000 : environment.flowsMax
        while isForRequest, window.count / oneIn > 500_000 { oneIn *= 2 }
        self.window = window
        end = interval.upperBound
        origin = window.interval.lowerBound / binLength * binLength
        hostOfNIC = window.macs.map { environment.hosts.server(with: $0.mac) }
        isReported = Array(repeating: false, count: binCount)
        for times in Intervals(interval).subtracting(window.gaps).ranges {
            for bin in bin(at: times.lowerBound)...bin(at: times.upperBound - 1) { isReported[bin] = true }
        }
        var owners: [[Ownership]] = []
        for (address, host) in zip(window.addresses.values, hostOfNIC) where environment.hasWorkloads {
            owners.append(ownerships { environment.owner(of: address, host: host, at: $0) })
        }
        while !sum(owners) { oneIn *= 2 }
    }

    var nicCount: Int { hostOfNIC.count }
    var binCount: Int { bin(at: end - 1) + 1 }

    func bin(at time: Int64) -> Int { Int((min(max(time, origin), end) - origin) / binLength) }
    func time(of bin: Int) -> Int64 { origin + Int64(bin) * binLength }
    func point(of flow: Flow) -> SampleWindow.Point { window.points[flow.key.point] }
    func input(of flow: Flow) -> SwitchPort { SwitchPort(point(of: flow).agent, point(of: flow).input) }
    func output(of flow: Flow) -> SwitchPort { SwitchPort(point(of: flow).agent, flow.key.output) }

    /// Finds the changes of an address's owner by bisection. An assignment of a few seconds may be missed.
    private mutating func ownerships(_ owner: (Int64) -> String?) -> [Ownership] {
        var current = owner(origin)
        var low = 0
        var found = [Ownership(0, current.map { workloads.number($0) } ?? -1)]
        while low < binCount - 1 {
            var high = min(low + max(20 * binsPerSecond, binCount / 30), binCount - 1)
            if owner(time(of: high)) != current {
                while high - low > 1 {
                    let middle = (low + high) / 2
                    if owner(time(of: middle)) == current { low = middle } else { high = middle }
                }
                current = owner(time(of: high))
                found.append((high, current.map { workloads.number($0) } ?? -1))
            }
            low = high
        }
        return found
    }

    /// - Returns: false if there are too many flows.
    private mutating func sum(_ owners: [[Ownership]]) -> Bool {
        var numbers: [Key: Int32] = [:]
        // Saves most look-ups in the dictionary, whose hash function takes longer than all else.
        var recent = [Int32](repeating: 0, count: window.count > 200_000 ? 1 << 19 : 1 << 14)
        let bins = 0..<binCount
        let hasOwners = !workloads.values.isEmpty
        flows = []
        flowOfSample = Array(repeating: -1, count: window.count)
        // Not a stride, which could select the same ports in every datagram.
        for (index, sample) in window.samples.enumerated() where (index &* FlowSet.mixer) >> 40 & (oneIn - 1) == 0 {
            let bin = sample.bin(after: origin)
            guard bins.contains(bin) else { continue }
            func owner(_ nic: Int32) -> Int32 {
                hasOwners ? owners[Int(nic)].last { $0.start <= bin }?.workload ?? -1 : -1
            }
            let key = Key(
                source: sample.source, destination: sample.destination, point: sample.point, output: sample.output,
                sourceOwner: owner(sample.source), destinationOwner: owner(sample.destination),
                queuePair: sample.queuePair,
                isData: sample.kind == .data)
            let slot =
                ((Int(key.source) << 40 ^ Int(key.destination) << 20 ^ Int(key.point) ^ Int(key.queuePair) << 10)
                    &* FlowSet.mixer) >> 32
                & (recent.count - 1)
            var number = Int(recent[slot])
            if number >= flows.count || flows[number].key != key { number = numbers[key].map(Int.init) ?? flows.count }
            recent[slot] = Int32(number)
            if number == flows.count {
                guard number < flowsMax else { return false }
                numbers[key] = Int32(number)
                flows.append(Flow(key: key))
            }
            flowOfSample[index] = Int32(number)
            flows[number].samples += 1
            flows[number].bytes += sample.bytes
            if isReported[bin] { flows[number].reportedBytes += sample.bytes }
            flows[number].first = min(flows[number].first, bin)
            flows[number].last = max(flows[number].last, bin)
        }
        return true
    }
}

/// Divides indices among numbered groups, in order. Those with a negative number are left out.
func partition(_ all: Range<Int>, inGroups count: Int, by group: (Int) -> Int) -> [[Int]] {
    var groups = [[Int]](repeating: [], count: count)
    for index in all {
        let number = group(index)
        if number >= 0 { groups[number].append(index) }
    }
    return groups
}
