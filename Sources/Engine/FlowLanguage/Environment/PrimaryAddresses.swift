// The table of the key function `hostaddress:`. The leader updates it while flow definitions stay compiled.

package import Bytes
internal import Synchronization

package final class PrimaryAddresses: Sendable {
    private struct State {
        var version: UInt64 = 0
        var table: [IPAddress: IPAddress] = [:]
    }

    private let state = Mutex(State())

    /// The primary address of the host that has this address, or else the address itself.
    func primary(of address: IPAddress) -> IPAddress { state.withLock { $0.table[address] } ?? address }

    /// The addresses that are not the primary one of their host.
    var aliases: some Sequence<IPAddress> { state.withLock { $0.table }.keys }

    /// - Parameters:
    ///   - changes: an address that maps to itself is removed.
    ///   - base: the version to which they apply; nil if they replace the table.
    /// - Returns: false if the table has another version, and is unchanged.
    package func apply(_ changes: [IPAddress: IPAddress], to base: UInt64?, giving version: UInt64) -> Bool {
        state.withLock { state in
            guard base == nil || base == state.version else { return false }
            if base == nil { state.table = [:] }
            for (address, primary) in changes { state.table[address] = address == primary ? nil : primary }
            state.version = version
            return true
        }
    }
}
