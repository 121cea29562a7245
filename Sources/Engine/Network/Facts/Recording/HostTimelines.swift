// One attribute of all hosts. Most hosts never change, so only those are decoded whose past differs from the current
// table. The others cost a query nothing.

internal import Bytes
internal import Labels

protocol HostValue: Hashable, Sendable {
    init?(fact: String)
    var fact: String { get }
}

struct HostTimelines<Value: HostValue>: Sendable {
    private let attribute: Attribute
    private var differing: [IPAddress: Dated<Value?>] = [:]
    private var changed: ChangedHosts
    /// The hosts that an earlier leader knew, and that are not in the current table yet.
    private var unconfirmed: Set<IPAddress>
    /// When the first host was recorded.
    private var start: Int64?
    /// When the unconfirmed hosts end.
    private var confirmationDeadline: Int64?

    /// A host with little traffic is sampled this long after it has appeared.
    private static var samplingDelay: Int64 { 15 * minute }

    init(_ attribute: Attribute, in log: FactLog) {
        self.attribute = attribute
        start = log[.network][attribute].start
        for partition in IPAddress.hostPartitions {
            for (item, facts) in log[partition][attribute].items {
                guard let address = IPAddress(item) else { continue }
                differing[address] = facts.recorded.map { $0.flatMap(Value.init(fact:)) }
            }
        }
        changed = ChangedHosts(differing.lazy.flatMap { host in host.value.changes.map { ($0.time, host.key) } })
        unconfirmed = Set(differing.lazy.filter { $0.value.last != nil }.map(\.key))
    }

    /// All hosts that can differ from the current table after a time.
    func candidates(since time: Int64) -> Set<IPAddress> { changed.addresses(since: time).union(unconfirmed) }

    func hasChanges(before time: Int64) -> Bool { changed.hasAny(before: time) }

    /// The hosts that differ from the current table at any time of an interval.
    func differences(during interval: Range<Int64>, from current: (IPAddress) -> Value?) -> [IPAddress: Dated<Value?>] {
        let settled = max(interval.lowerBound, (start ?? 0) + inferenceTime)
        let times = settled..<max(settled, interval.upperBound)
        return candidates(since: settled).reduce(into: [:]) { found, address in
            guard let timeline = differing[address]?.clamped(to: times) else { return }
            if !timeline.isConstant || timeline.first != current(address) { found[address] = timeline }
        }
    }

    mutating func expire(before horizon: Int64, current: (IPAddress) -> Value?) {
        differing = differing.mapValues { $0.clamped(to: horizon..<Int64.max) }.filter {
            $0.value != Dated(current($0.key))
        }
        changed.removeAll(before: horizon)
    }

    /// - Returns: the new facts.
    mutating func record(
        _ addresses: [IPAddress], from old: (IPAddress) -> Value?, to new: (IPAddress) -> Value?, at now: Int64
    ) -> FactLog {
        var added: [IPAddress: Series] = [:]
        if start == nil, !addresses.isEmpty {
            start = now
            added[.network] = Series(items: [Item.source: [Fact(since: now, value: "known")]])
        }
        for address in Set(addresses + overdueHosts(at: now)) {
            let facts = change(address, from: old(address), to: new(address), at: now)
            if !facts.isEmpty { added[address.hostPartition, default: Series()].items["\(address)"] = facts }
        }
        return added.reduce(into: FactLog()) { $0.append($1.value.bytes, to: attribute.rawValue, of: $1.key) }
    }

    private mutating func overdueHosts(at now: Int64) -> [IPAddress] {
        let deadline = confirmationDeadline ?? now + Self.samplingDelay
        confirmationDeadline = deadline
        return now < deadline ? [] : Array(exchange(&unconfirmed, with: []))
    }

    private mutating func change(_ address: IPAddress, from old: Value?, to new: Value?, at now: Int64) -> [Fact] {
        unconfirmed.remove(address)
        let isFirst = differing[address] == nil && old == nil
        let start = start ?? now
        // Such a host was probably there all along. Its fact has the oldest time, so that a correction follows it.
        if isFirst, now - start < attribute.discoveryTime {
            return [Fact(since: start - millisecond, value: new?.fact)]
        }

        var timeline = differing[address] ?? Dated(old)
        defer { differing[address] = timeline == Dated(new) ? nil : timeline }
        guard timeline.last != new else { return [] }
        let estimate = timeline.last == nil ? now - Self.samplingDelay : now
        let previous = timeline.changes.last { $0.time <= now + minute }?.time ?? 0
        let fact = Fact(since: max(estimate, previous + millisecond), value: new?.fact)
        timeline.set(new, from: fact.since)
        changed.insert(address, at: fact.since)
        return isFirst ? [Fact(since: start, value: nil), fact] : [fact]
    }
}

extension IPAddress: HostValue {
    init?(fact: String) { self.init(fact) }
    var fact: String { description }
}

extension LabelTable.AccessPort: HostValue {
    init?(fact: String) {
        let fields = fact.fields(separatedBy: "/")
        guard fields.count == 2, let agent = IPAddress(fields[0]), let ifIndex = UInt32(fields[1]) else { return nil }
        self.init(agent: agent, ifIndex: ifIndex)
    }

    var fact: String { "\(agent)/\(ifIndex)" }
}

extension [VLANHost]: HostValue {
    init?(fact: String) {
        self = fact.lines.compactMap { line -> VLANHost? in
            let fields = line.fields(separatedBy: " ")
            guard fields.count == 3, let mac = UInt64(fields[0], radix: 16), let vlan = NetworkSegment(fields[1]),
                let port = LabelTable.AccessPort(fact: fields[2])
            else { return nil }
            return VLANHost(mac: MACAddress(mac), vlan: vlan, port: port)
        }
        if isEmpty { return nil }
    }

    var fact: String { String(lines: map { "\($0.mac) \($0.vlan) \($0.port.fact)" }) }
}
