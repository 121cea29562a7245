// Lists and searches assignments.

internal import Bytes
package import Workloads

extension WorkloadTable {
    /// The users' assignments, the latest first.
    package func listed(isSorted: Bool = true, where matches: (Workload) -> Bool) -> [Workload] {
        let found = all.filter { $0.source != .adapter && matches($0) }
        return isSorted ? found.ordered { ($1.start, $0.name, $0.instance) < ($0.start, $1.name, $1.instance) } : found
    }

    /// Matches the assignments that include an IP address, or that have a text in their name, a host or a label's
    /// value.
    package func matcher(for search: String) -> (Workload) -> Bool {
        if let address = IPAddress(search) {
            let adapters = timeline(ofAdapter: address).starting(in: 0..<Int64.max)
            let owners = Set(adapters.compactMap { owner(of: address, at: $0.start).map(ObjectIdentifier.init) })
            return { workload in
                if workload.addresses.contains(where: { AddressPrefix(address, length: $0.length) == $0 }) {
                    return true
                }
                guard !workload.hosts.isEmpty else { return false }
                return owners.contains(ObjectIdentifier(workload))
                    || owner(of: address, at: workload.start) === workload
            }
        }
        let wanted = Array(search.lowercased().utf8)
        func matches(_ text: String) -> Bool {
            // `lowercased` is slow, and most texts are ASCII in lower case.
            let bytes = (text.utf8.contains { $0 >= 0x80 || $0 &- 0x41 < 26 } ? text.lowercased() : text).utf8
            return bytes.indices.contains { bytes[$0] == wanted.first && bytes[$0...].starts(with: wanted) }
        }
        return { matches($0.name) || $0.hasLabel(where: matches) || $0.hosts.contains(where: matches) }
    }
}
