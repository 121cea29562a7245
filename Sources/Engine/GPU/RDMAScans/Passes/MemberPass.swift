// Joins the groups of NICs that exchange data, and finds the NICs that take part.

package import Bytes
internal import History
package import Wire

extension RDMAScan {
    /// - Parameter joinable: the highest groups. The lower ones are workloads, which join no others.
    package func members(of groups: [IPAddress: Assignment], joinable: Range<Int>) async throws -> GroupMembers {
        try await run(MemberPass(groups: groups, joinable: joinable))
    }
}

struct MemberPass: RDMAPass {
    let groups: [IPAddress: Assignment]
    let joinable: Range<Int>

    static let number: UInt8 = 34
    private static let groupsMax = 1 << 23

    func run(on window: SampleWindow, _ scope: PassScope) -> GroupMembers {
        let flows = AssignedFlows(groups, in: window, scope.bins)
        var result = GroupMembers()
        var samples = [Int](repeating: 0, count: joinable.upperBound)
        var joined = [[Int]](repeating: [], count: window.addresses.count)
        var latest = [Int](repeating: Assignment.unassigned, count: joined.count)
        func note(_ address: Int, in group: Int) {
            guard latest[address] != group else { return }
            latest[address] = group
            if !joined[address].contains(group) { joined[address].append(group) }
        }
        for one in window.switches {
            flows.forEach(at: one) { flow in
                let areJoinable = joinable.contains(flow.source) && joinable.contains(flow.destination)
                guard areJoinable || flow.source >= 0 && flow.source == flow.destination else { return }
                let count = flow.samples.count {
                    one.samples[$0].isData && scope.bins.bin(absolute: one.samples[$0].bin) != nil
                }
                guard count > 0 else { return }
                result.components.join(flow.source, flow.destination)
                samples[flow.source] += count
                note(flow.first.key.source, in: flow.source)
                note(flow.first.key.destination, in: flow.destination)
            }
        }
        for (group, count) in samples.enumerated() where count > 0 {
            result.samples[result.components.root(of: group), default: 0] += count
        }
        result.groups = window.byAddress(joined) { !$0.isEmpty }
        return result
    }
}

extension MemberPass {
    func encode(into writer: inout WireWriter) {
        writer.write(groups)
        writer.write(joinable.upperBound)
        writer.write(joinable.lowerBound)
    }

    init(from reader: inout WireReader) throws(WireError) {
        groups = try reader.value()
        let count = try reader.integer(in: 0...Self.groupsMax)
        joinable = try reader.integer(in: 0...count)..<count
        guard groups.values.allSatisfy({ $0.isBelow(count) }) else { throw reader.fault(.badValue) }
    }
}

package struct GroupMembers: PassResult {
    package var components = DisjointSets()
    /// The data samples of a component are the sum over its groups.
    package fileprivate(set) var samples: [Int: Int] = [:]
    /// The groups in which each NIC has exchanged data.
    package fileprivate(set) var groups: [IPAddress: [Int]] = [:]

    package init() {}

    package mutating func merge(_ other: GroupMembers) {
        components.merge(other.components)
        samples.merge(other.samples, uniquingKeysWith: +)
        groups.merge(other.groups) { $0 == $1 ? $0 : Set($0 + $1).sorted() }
    }

    package func encode(into writer: inout WireWriter) {
        writer.write(components)
        writer.write(groups)
        writer.write(quantities: samples.count)
        for (group, count) in samples { writer.write(quantities: group, count) }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        (components, groups) = try (reader.value(), reader.value())
        for _ in 0..<(try reader.count(minimumBytes: 2)) {
            let group = try reader.quantity()
            samples[group] = try reader.quantity()
        }
    }
}
