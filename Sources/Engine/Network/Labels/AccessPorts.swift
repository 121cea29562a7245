// The access port of each host. Hosts have neighboring addresses, so blocks of those share an entry, which takes a
// quarter of the memory.

package import Bytes

package struct AccessPorts: Equatable, Sendable {
    private struct Block: Equatable, Sendable {
        /// A bit for each address that has a port.
        var present: UInt64 = 0
        /// In the order of the addresses.
        var ports: [LabelTable.AccessPort] = []

        subscript(offset: UInt64) -> LabelTable.AccessPort? {
            get { present >> offset & 1 == 1 ? ports[position(of: offset)] : nil }
            set {
                let position = position(of: offset)
                if self[offset] != nil { ports.remove(at: position) }
                present &= ~(1 << offset)
                guard let newValue else { return }
                ports.reserveCapacity(ports.count + 1)
                ports.insert(newValue, at: position)
                present |= 1 << offset
            }
        }

        private func position(of offset: UInt64) -> Int { (present & (1 << offset - 1)).nonzeroBitCount }
    }

    /// By their first address.
    private var blocks = PersistentDictionary<IPAddress, Block>()

    private static let blockSize = UInt64(UInt64.bitWidth)

    package init() {}

    package subscript(address: IPAddress) -> LabelTable.AccessPort? {
        get { blocks[Self.address(0, inBlockOf: address)]?[address.low % Self.blockSize] }
        set {
            let first = Self.address(0, inBlockOf: address)
            var block = blocks[first] ?? Block()
            block[address.low % Self.blockSize] = newValue
            blocks[first] = block.ports.isEmpty ? nil : block
        }
    }

    package var count: Int { blocks.values.reduce(0) { $0 + $1.ports.count } }
    package var addresses: [IPAddress] { changedAddresses(since: AccessPorts()) }

    /// The addresses at some ports. It takes time in proportion to all addresses.
    package func addresses(at ports: Set<LabelTable.AccessPort>) -> [LabelTable.AccessPort: [IPAddress]] {
        var found: [LabelTable.AccessPort: [IPAddress]] = [:]
        for (first, block) in blocks where block.ports.contains(where: ports.contains) {
            for offset in 0..<Self.blockSize {
                guard let port = block[offset], ports.contains(port) else { continue }
                found[port, default: []].append(Self.address(offset, inBlockOf: first))
            }
        }
        return found
    }

    package func changedAddresses(since old: AccessPorts) -> [IPAddress] {
        blocks.changedKeys(since: old.blocks).flatMap { first in
            let before = old.blocks[first] ?? Block()
            let after = blocks[first] ?? Block()
            return (0..<Self.blockSize).filter { before[$0] != after[$0] }.map { Self.address($0, inBlockOf: first) }
        }
    }

    private static func address(_ offset: UInt64, inBlockOf other: IPAddress) -> IPAddress {
        let low = other.low / blockSize * blockSize + offset
        return other.isIPv6 ? IPAddress(v6High: other.high, low: low) : IPAddress(v4: UInt32(low))
    }
}
