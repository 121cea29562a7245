// The table of the key function `hostaddress:`. The leader updates it while flow definitions stay compiled.

package import Bytes
internal import Synchronization

package final class PrimaryAddresses: Sendable {
    /// One version of the table, which all threads of all scans read without a lock.
    struct Snapshot: Sendable {
        let table: [IPAddress: IPAddress]
        /// For each 16-bit number: whether an address in the table ends with it.
        let suffixes: [Bool]
    }

    private struct State {
        var version: UInt64 = 0
        var table: [IPAddress: IPAddress] = [:]
        /// nil until a scan needs them.
        var suffixes: [Bool]?
    }

    private let state = Mutex(State())

    /// The primary address of the host that has this address, or else the address itself.
    func primary(of address: IPAddress) -> IPAddress { state.withLock { $0.table[address] } ?? address }

    var snapshot: Snapshot {
        state.withLock { state in
            if let suffixes = state.suffixes { return Snapshot(table: state.table, suffixes: suffixes) }
            var suffixes = [Bool](repeating: false, count: 1 << 16)
            for address in state.table.keys { suffixes[Int(address.low & 0xFFFF)] = true }
            state.suffixes = suffixes
            return Snapshot(table: state.table, suffixes: suffixes)
        }
    }

    /// - Parameters:
    ///   - changes: an address that maps to itself is removed.
    ///   - base: the version to which they apply; nil if they replace the table.
    /// - Returns: false if the table has another version, and is unchanged.
    package func apply(_ changes: [IPAddress: IPAddress], to base: UInt64?, giving version: UInt64) -> Bool {
        state.withLock { state in
            guard base == nil || base == state.version else { return false }
            if base == nil { state.table = [:] }
            if base == nil || !changes.isEmpty { state.suffixes = nil }
            for (address, primary) in changes { state.table[address] = address == primary ? nil : primary }
            state.version = version
            return true
        }
    }
}
