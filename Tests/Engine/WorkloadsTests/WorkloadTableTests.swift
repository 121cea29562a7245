// The table's lookups, compared with a search of all assignments, and its replication.
import Bytes
import SeededRandom
import Testing
import Wire
import Workloads

struct WorkloadTableTests {
    private let prefixes = ["10.0.0.1", "10.0.0.0", "10.0.0.0/24", "0.0.0.0/0", "::a00:1", "::/64"].compactMap {
        AddressPrefix($0)
    }

    private func expectedOwner(of address: IPAddress, at time: Int64, among all: [Workload]) -> Workload? {
        for prefix in prefixes where AddressPrefix(address, length: prefix.length) == prefix {
            let started = all.filter { $0.addresses.contains(prefix) && $0.start <= time }.sorted {
                ($0.start, $0.name) < ($1.start, $1.name)
            }
            if let owner = started.last(where: { one in
                one.end.map { time < $0 } ?? (one.isShared || one === started.last)
            }) {
                return owner
            }
        }
        return nil
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>)
    func randomChanges(_ seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var table = WorkloadTable()
        var replica = WorkloadTable()
        var all: [String: Workload] = [:]
        func time() -> Int64 { Int64.random(in: 1...8, using: &random) * Workload.millisecond }
        for _ in 0..<200 {
            let old = table
            let start = time()
            let end = Bool.random(using: &random) ? start + time() : nil
            let addresses = Array(prefixes.shuffled(using: &random).prefix(2))
            let workload = Workload(
                name: Bool.random(using: &random) ? "a" : "b", start: start, end: end, addresses: addresses,
                isShared: Int.random(in: 0..<4, using: &random) == 0)
            all[workload.id] = Bool.random(using: &random) ? workload : nil
            if all[workload.id] == nil { table.remove(workload.id) } else { table.insert(workload) }
            for message in WorkloadUpdate.messages(from: old, to: table) {
                try WorkloadUpdate(wireBytes: message.wireBytes).apply(to: &replica)
            }
            for address in prefixes.map(\.address) {
                let at = time() + time()
                let expected = expectedOwner(of: address, at: at, among: Array(all.values))
                #expect(table.owner(of: address, at: at) == expected)
                #expect(replica.owner(of: address, at: at) == expected)
            }
        }
        for id in all.keys { table.remove(id) }
        #expect(table.byteCount == 0)
    }

    @Test func anyNumberOfNestedAssignments() {
        var random = SeededGenerator(seed: 1)
        var table = WorkloadTable()
        let unit = Workload.millisecond
        let jobs = (0..<Int64(300)).map {
            Workload(name: "\($0)", start: $0 * unit, end: (1000 - $0) * unit, hosts: ["n"])
        }
        for job in jobs.shuffled(using: &random) { table.insert(job) }
        for job in jobs.shuffled(using: &random).prefix(50) { table.remove(job.id) }
        let remaining = jobs.filter { table[$0.id] != nil }
        for time in stride(from: 700 * unit, through: 1000 * unit, by: Int(unit)) {
            let expected = remaining.last { $0.overlaps(time..<time + 1) }
            #expect(table.owner(ofHost: "n", at: time) == expected)
        }
    }

    @Test func hostNames() {
        var table = WorkloadTable()
        table.insert(Workload(name: "job", start: 0, hosts: ["GPU1", "gpu2.a.example."]))
        for host in ["gpu1", "gpu1.b.example", "gpu2", "GPU2.a.example"] {
            #expect(table.owner(ofHost: host, at: 0)?.name == "job")
        }
        for host in ["gpu2.b.example", "gpu", "."] { #expect(table.owner(ofHost: host, at: 0) == nil) }
    }
}
