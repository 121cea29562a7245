// Numbers the ports of one agent. They mostly come in order, so the next one is found without a search or a hash.

internal import Vectors

package struct PortSequence: Sendable {
    struct Port: BitwiseCopyable {
        let key: UInt64, number: Int
    }

    /// By key.
    private(set) var ports: [Port] = []
    /// That of the last port.
    private var position = 0

    package init() {}

    /// - Parameter makeNumber: is called for a new port; nil if there is no room for it.
    @inline(__always)
    package mutating func number(of key: UInt64, makeNumber: () -> Int?) -> Int? {
        let isNext = position + 1 < ports.count && ports[position + 1].key == key
        position = isNext ? position + 1 : ports.partitionPoint { $0.key < key }
        if position < ports.count, ports[position].key == key { return ports[position].number }
        guard let number = makeNumber() else { return nil }
        ports.insert(Port(key: key, number: number), at: position)
        return number
    }
}
