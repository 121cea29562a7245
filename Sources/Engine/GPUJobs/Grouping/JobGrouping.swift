// Assigns flows to jobs. A workload that owns both ends is the job. Otherwise hosts that exchange data at the same time
// are one.

internal import Bytes

struct JobGrouping {
    /// The data of one queue pair.
    private struct Connection {
        let source: Int, destination: Int
        var samples = 0, first = Int.max, last = Int.min
    }

    /// By flow; negative for none. Workloads have their numbers, and inferred jobs follow.
    private(set) var jobOfFlow: [Int]
    /// By flow: whether its other end is not in the job.
    private(set) var isExternal: [Bool]
    private(set) var count: Int

    init(_ set: FlowSet, isStorage: [Bool]) {
        jobOfFlow = Array(repeating: -1, count: set.flows.count)
        isExternal = Array(repeating: false, count: set.flows.count)
        count = set.workloads.values.count
        var numbering = Numbering<Int>()
        var connections: [Connection] = []
        var inferred: [(flow: Int, connection: Int)] = []
        // A workload that exchanges nothing with itself, such as a single pod, is only a part of a job.
        let jobs = Set(
            set.flows.lazy.map(\.key).filter { $0.isData && $0.sourceOwner == $0.destinationOwner }.map(\.sourceOwner))
        func job(_ owner: Int32) -> Int { owner >= 0 && jobs.contains(owner) ? Int(owner) : -1 }
        for (index, flow) in set.flows.enumerated()
        where flow.key.isData && job(flow.key.sourceOwner) == job(flow.key.destinationOwner) {
            jobOfFlow[index] = job(flow.key.sourceOwner)
            guard jobOfFlow[index] < 0, !isStorage[flow.source], !isStorage[flow.destination] else { continue }
            let number = Int(numbering.number(flow.source << 40 | flow.destination << 16 | Int(flow.key.queuePair)))
            if number == connections.count {
                connections.append(Connection(source: flow.source, destination: flow.destination))
            }
            connections[number].samples += flow.samples
            connections[number].first = min(connections[number].first, flow.first)
            connections[number].last = max(connections[number].last, flow.last)
            inferred.append((index, number))
        }
        var components = JobGrouping.components(of: connections, in: set)
        var roots = Numbering<Int>()
        for (flow, connection) in inferred {
            jobOfFlow[flow] = count + Int(roots.number(components.root(of: connection)))
        }
        count += roots.values.count
        assignOtherFlows(in: set)
    }

    private static func components(of connections: [Connection], in set: FlowSet) -> DisjointSets {
        var hosts = Numbering<IPAddress>()
        var components = DisjointSets(count: connections.count)
        let host = zip(set.hostOfNIC, set.window.addresses.values).map { Int(hosts.number($0 ?? $1)) }
        var byHost = [[Int]](repeating: [], count: hosts.values.count)
        for number in connections.indices.sorted(by: { connections[$0].first < connections[$1].first }) {
            byHost[host[connections[number].source]].append(number)
            byHost[host[connections[number].destination]].append(number)
        }
        for numbers in byHost {
            var samples = 0
            var count = 0
            var last = 0
            for (previous, number) in zip(numbers, numbers.dropFirst()) {
                (samples, count, last) = (
                    samples + connections[previous].samples, count + 1, max(last, connections[previous].last)
                )
                // The next job has new queue pairs. That shows only if the former ones had enough samples to be missed.
                if connections[number].first - last > 2 * binsPerSecond, samples >= max(16, 4 * count) {
                    (samples, count) = (0, 0)
                } else {
                    components.join(previous, number)
                }
            }
        }
        return components
    }

    /// Acknowledgments, CNPs and storage traffic belong to the job that last began on one of their NICs.
    private mutating func assignOtherFlows(in set: FlowSet) {
        var starts = [[Int: Int]](repeating: [:], count: set.nicCount)
        for (flow, job) in zip(set.flows, jobOfFlow) where job >= 0 {
            for nic in [flow.source, flow.destination] { starts[nic][job] = min(starts[nic][job] ?? .max, flow.first) }
        }
        for (index, flow) in set.flows.enumerated() where jobOfFlow[index] < 0 {
            func job(_ nic: Int) -> Int? {
                starts[nic].lazy.filter { $0.value <= flow.last }.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key
            }
            let source = job(flow.source)
            let destination = job(flow.destination)
            jobOfFlow[index] = source ?? destination ?? -1
            isExternal[index] = flow.key.isData || source != destination
        }
    }
}

private struct DisjointSets {
    private var parents: [Int]

    init(count: Int) { parents = Array(0..<count) }

    mutating func root(of element: Int) -> Int {
        var element = element
        while parents[element] != element {
            parents[element] = parents[parents[element]]
            element = parents[element]
        }
        return element
    }

    mutating func join(_ a: Int, _ b: Int) {
        let (first, second) = (root(of: a), root(of: b))
        parents[max(first, second)] = min(first, second)
    }
}
