// Most flow tables of an agent began at the same time and have the same time constant, so they can share the exponential function
// and the divisions of a datagram's `FlowTable.Moment`.

internal import Bytes

final class MomentCache {
    private struct Slot: BitwiseCopyable {
        let moment: FlowTable.Moment
        /// What the moment depends on beside its arrival.
        let start: Int64, smoothing: Double
    }

    /// Several times the number of datagrams in a `FlowBatch`.
    private static let slotBits: UInt64 = 6

    private var slots = Slab<Slot?>(repeating: nil, count: 1 << Int(slotBits))

    @inline(__always)
    func moment(_ arrival: Int64, since start: Int64, _ shape: FlowTable.Shape, after latest: FlowTable.Moment) -> FlowTable.Moment {
        let hash = (UInt64(bitPattern: arrival &+ start) ^ shape.smoothing.bitPattern) &* 0x9E37_79B9_7F4A_7C15
        let index = Int(truncatingIfNeeded: hash &>> (64 - MomentCache.slotBits))
        if let slot = slots[index], slot.moment.arrival == arrival, slot.start == start, slot.smoothing == shape.smoothing {
            return slot.moment
        }
        let moment = FlowTable.Moment(arrival, since: start, shape, after: latest)
        slots[index] = Slot(moment: moment, start: start, smoothing: shape.smoothing)
        return moment
    }
}
