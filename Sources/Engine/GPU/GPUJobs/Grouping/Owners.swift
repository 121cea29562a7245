// The workload of each NIC over time.

internal import Bytes
internal import RDMAScans

struct Owners {
    private(set) var workloads = Numbering<String>()
    private(set) var byNIC: [IPAddress: Assignment] = [:]

    init(_ scan: RDMAScan, hostOfNIC: [IPAddress: IPAddress], _ environment: JobEnvironment) {
        guard environment.hasWorkloads else { return }
        for nic in scan.addresses.keys {
            let host = hostOfNIC[nic]
            let found = assignment(binCount: scan.bins.count) {
                environment.owner(of: nic, host: host, at: scan.bins.time(of: $0))
            }
            byNIC[nic] = found
        }
    }

    /// Finds the changes of the owner by bisection. An assignment of a few seconds may be missed.
    private mutating func assignment(binCount: Int, owner: (Int) -> String?) -> Assignment {
        var current = owner(0)
        var found = Assignment(number(of: current))
        var low = 0
        while low < binCount - 1 {
            var high = min(low + max(20 * binsPerSecond, binCount / 30), binCount - 1)
            if owner(high) != current {
                while high - low > 1 {
                    let middle = (low + high) / 2
                    if owner(middle) == current { low = middle } else { high = middle }
                }
                current = owner(high)
                found.assign(number(of: current), from: high)
            }
            low = high
        }
        return found
    }

    private mutating func number(of workload: String?) -> Int {
        workload.map { workloads.number($0) } ?? Assignment.unassigned
    }
}
