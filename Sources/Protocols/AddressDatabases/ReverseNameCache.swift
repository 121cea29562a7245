// The cache behind the key function `dns:`: which names are known, and which addresses are to be looked up. The caller
// has the resolver, the clock and the lock.
//
// Anybody who sends packets through the network chooses the addresses, so everything has a limit: cached names, waiting
// addresses, pending lookups. An address that finds no room is looked up when it is seen again.

package import Bytes

package struct ReverseNameCache {
    package struct Limits: Sendable {
        /// Addresses whose result, a name or none, is cached.
        package var cached = 65_536
        /// Addresses that wait for a lookup.
        package var waiting = 4_096
        /// Lookups without a result.
        package var pending = 256
        package init() {}
    }

    package enum Result: Hashable, Sendable {
        /// In lower case, with the trailing dot.
        case name(String)
        /// The address has no usable name.
        case none
        /// No server has responded.
        case failed
    }

    private struct Entry {
        let name: String?
        /// Time from which the name is looked up again; it stays in use until there is a result.
        let until: Int64
    }

    /// How long a result is cached, and the pause after a failure. c-ares 1.18 does not report TTLs. Unit: nanoseconds.
    private static let lifetime: Int64 = 600_000_000_000, retryPause: Int64 = 60_000_000_000

    private let limits: Limits
    /// The cache has two generations. When the young one is full it replaces the old one, whose names are dropped
    /// unless they were used since. O(1) whatever addresses come.
    private var young: [IPAddress: Entry] = [:]
    private var old: [IPAddress: Entry] = [:]
    private var waiting: [IPAddress] = []
    /// The addresses that wait, and those of pending lookups.
    private var unresolved: Set<IPAddress> = []

    package init(limits: Limits = Limits()) { self.limits = limits }

    /// Whether there is nothing to look up and no result is expected.
    package var isIdle: Bool { unresolved.isEmpty }
    package var count: Int { young.count + old.count }

    /// The name of an address if it is known; otherwise it will be looked up.
    package mutating func name(of address: IPAddress, at now: Int64) -> String? {
        let entry = entry(of: address)
        if entry.map({ $0.until <= now }) ?? true, waiting.count < limits.waiting, unresolved.insert(address).inserted {
            waiting.append(address)
        }
        return entry?.name
    }

    /// The addresses to look up now.
    package mutating func takeDue() -> [IPAddress] {
        let due = Array(waiting.prefix(max(0, limits.pending - (unresolved.count - waiting.count))))
        waiting.removeFirst(due.count)
        return due
    }

    package mutating func record(_ result: Result, of address: IPAddress, at now: Int64) {
        unresolved.remove(address)
        switch result {
        case .name(let name): store(Entry(name: name, until: now + ReverseNameCache.lifetime), address)
        case .none: store(Entry(name: nil, until: now + ReverseNameCache.lifetime), address)
        case .failed: store(Entry(name: entry(of: address)?.name, until: now + ReverseNameCache.retryPause), address)
        }
    }

    private mutating func entry(of address: IPAddress) -> Entry? {
        if let entry = young[address] { return entry }
        guard let entry = old[address] else { return nil }
        store(entry, address)
        return entry
    }

    private mutating func store(_ entry: Entry, _ address: IPAddress) {
        if young[address] == nil, young.count >= limits.cached / 2 { (old, young) = (young, [:]) }
        young[address] = entry
    }
}
