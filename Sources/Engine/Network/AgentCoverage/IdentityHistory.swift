// Which switch had which agent address and ifIndexes when. The history stores samples and counters as they were sent,
// so each query takes the part of this that it needs to the workers. Times are nanoseconds since the Unix epoch.

package import Bytes
package import Wire

/// The changes of one switch, oldest first.
package struct SwitchPast: Equatable, Sendable {
    package var addresses: [FormerAddress] = []
    package var renumberings: [Renumbering] = []
    /// When it took its current address; nil if that is its first.
    package var arrived: Int64?

    package init(addresses: [FormerAddress] = [], renumberings: [Renumbering] = [], arrived: Int64? = nil) {
        self.addresses = addresses
        self.renumberings = renumberings
        self.arrived = arrived
    }

    /// The number of retained changes of each kind.
    package static let changesMax = 8

    package var isEmpty: Bool { addresses.isEmpty && renumberings.isEmpty }

    package mutating func append(_ address: FormerAddress, arriving time: Int64) {
        addresses = addresses.suffix(Self.changesMax - 1) + [address]
        arrived = time
    }

    package mutating func append(_ renumbering: Renumbering) {
        renumberings = renumberings.suffix(Self.changesMax - 1) + [renumbering]
    }
}

/// A time in which the data of an address is that of one switch.
package struct AddressUse: Equatable, Sendable {
    package let address: IPAddress, currentAddress: IPAddress
    /// It lasts until another agent has the address.
    package fileprivate(set) var interval: Range<Int64>
    /// The last datagram; `Int64.max` while the switch has the address.
    package let left: Int64
    fileprivate let renumberings: [Renumbering]

    package var hasEnded: Bool { left < .max }
    package var hasMoved: Bool { address != currentAddress }
    package var isOnlyAddress: Bool { !hasEnded && interval.lowerBound == 0 }
    package var isReused: Bool { interval.upperBound < .max }

    /// When the switch came, got other ifIndexes, and left.
    package var changeTimes: [Int64] { [interval.lowerBound] + renumberings.map(\.period.upperBound) + [left] }

    /// Whether any data of an interval has another address or ifIndex now.
    package func affects(_ times: Range<Int64>) -> Bool {
        let lastChange = hasEnded ? left : max(interval.lowerBound, renumberings.last?.period.upperBound ?? 0)
        return times.lowerBound <= lastChange && times.upperBound > interval.lowerBound
    }

    /// The changes of ifIndexes that a worker has missed, which has recorded the address until a time.
    package func renumbering(after recorded: Int64) -> PortRenumbering? {
        let missed = renumberings.filter { $0.period.upperBound > left || $0.period.lowerBound > recorded }
        return PortRenumbering(composing: missed.map { PortRenumbering(moves: $0.moves) })
    }
}

package struct IdentityHistory: Equatable, Sendable {
    /// In the order of their ends. Those of one address do not overlap.
    package private(set) var uses: [AddressUse] = []

    /// Stored times are rounded down to this.
    package static let timeResolution: Int64 = 1_000_000

    package init(_ pasts: [IPAddress: SwitchPast] = [:]) {
        let vacated = Set(pasts.values.flatMap(\.addresses).map(\.address))
        for (agent, past) in pasts {
            func add(_ address: IPAddress, from start: Int64, to end: Int64, left: Int64) {
                uses.append(
                    AddressUse(
                        address: address, currentAddress: agent, interval: min(start, end)..<end, left: left,
                        renumberings: past.renumberings.filter { $0.period.upperBound >= start }))
            }
            for former in past.addresses {
                let end = max(former.until + Self.timeResolution, former.reused ?? .max)
                add(former.address, from: former.since, to: end, left: former.until)
            }
            add(agent, from: past.arrived ?? 0, to: .max, left: .max)
            // While the switch was elsewhere, a device that is no longer known may have had its address.
            guard !vacated.contains(agent), let departure = past.addresses.last?.until else { continue }
            let end = max(0, min(departure, past.arrived ?? 0))
            uses.append(
                AddressUse(
                    address: agent, currentAddress: agent.placeholder(), interval: 0..<end,
                    left: end - Self.timeResolution, renumberings: []))
        }
        uses = uses.ordered { ($0.left, $0.address, $0.currentAddress) < ($1.left, $1.address, $1.currentAddress) }
        var previous: [IPAddress: Int] = [:]
        for (index, use) in uses.enumerated() {
            guard let earlier = previous.updateValue(index, forKey: use.address), uses[earlier].hasEnded else {
                continue
            }
            let change = max(use.interval.lowerBound, uses[earlier].left + Self.timeResolution)
            uses[earlier].interval = uses[earlier].interval.clamped(to: 0..<change)
            uses[index].interval = use.interval.clamped(to: change..<Int64.max)
        }
    }

    package func filter(_ isIncluded: (AddressUse) -> Bool) -> IdentityHistory {
        var part = IdentityHistory()
        part.uses = uses.filter(isIncluded)
        return part
    }

    /// The addresses under which some switches have data.
    package func recordedAddresses(of agents: Set<IPAddress>) -> Set<IPAddress> {
        agents.union(uses.filter { agents.contains($0.currentAddress) }.map(\.address))
    }

    /// The current address for those that switches had at a time.
    package func currentAddresses(at time: Int64) -> [IPAddress: IPAddress] {
        let begun = uses.filter { $0.interval.lowerBound <= time }
        let latest = Dictionary(begun.map { ($0.currentAddress, $0) }) { _, later in later }
        let moved = latest.values.filter { $0.hasMoved && $0.interval.contains(time) }
        return Dictionary(moved.map { ($0.address, $0.currentAddress) }, uniquingKeysWith: min)
    }

    /// The switches that have had other ifIndexes since a time.
    package func renumbered(since time: Int64) -> Set<IPAddress> {
        Set(uses.filter { $0.renumbering(after: time) != nil && time <= $0.left }.map(\.currentAddress))
    }
}

extension IPAddress {
    /// For a device that has lost this address, and has no other. No agent is in 100::/64 (RFC 6666).
    package func placeholder(number: UInt64 = 0) -> IPAddress {
        IPAddress(v6High: 0x0100 << 48, low: low &+ number << 32)
    }
}

extension IdentityHistory: WireCodable {
    package func encode(into writer: inout WireWriter) { writer.write(uses) }
    package init(from reader: inout WireReader) throws(WireError) { uses = try reader.value() }
}

extension AddressUse: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(address)
        writer.write(currentAddress)
        for time in [interval.lowerBound, interval.upperBound, left] { writer.write(time) }
        writer.write(renumberings)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        address = try reader.value()
        currentAddress = try reader.value()
        let start = max(0, try reader.signed())
        interval = start..<max(start, try reader.signed())
        left = try reader.signed()
        renumberings = try reader.value()
        guard renumberings.count <= SwitchPast.changesMax else { throw reader.fault(.badValue) }
    }
}

extension Renumbering: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(period.lowerBound)
        writer.write(period.upperBound)
        writer.write(moves)
    }

    package init(from reader: inout WireReader) throws(WireError) {
        let start = max(0, try reader.signed())
        self.init(period: start...max(start, try reader.signed()), moves: try reader.value())
    }
}

/// A change of a switch's ifIndexes.
package struct Renumbering: Equatable, Sendable {
    /// The period from the first to the last poll that showed the change. Unit: nanoseconds since the Unix epoch.
    package let period: ClosedRange<Int64>
    /// The new ifIndex for each old one.
    package let moves: [UInt32: UInt32]

    package init(period: ClosedRange<Int64>, moves: [UInt32: UInt32]) {
        self.period = period
        self.moves = moves
    }
}

package struct FormerAddress: Equatable, Sendable {
    package let address: IPAddress
    /// Unit: nanoseconds since the Unix epoch.
    package let since: Int64, until: Int64
    /// From when another agent may have had the address.
    package var reused: Int64?

    package init(address: IPAddress, since: Int64, until: Int64, reused: Int64? = nil) {
        self.address = address
        self.since = since
        self.until = until
        self.reused = reused
    }
}
