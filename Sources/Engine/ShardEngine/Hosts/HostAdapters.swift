// Maps MAC addresses to the data source that has the adaptor: the machine itself, or a guest on it, as host_adapters records
// say. The key function `host:` uses this to answer from that data source's host_descr.

internal import AgentRecords
internal import Bytes
internal import SFlow

struct HostAdapters {
    /// Index of the owner in the agent's `sources`. If several data sources report an address, the last one has it.
    var owners = Generations<MACAddress, Int>()

    /// Stores the addresses of a host_adapters record (0:2001; sFlow Host Structures) except all zeros, which loopback
    /// interfaces report. The work is bounded by the record's size, whatever its counts say.
    /// - Parameters:
    ///   - lifetime: how long an address holds. Unit: nanoseconds.
    ///   - refused: incremented for each address without room.
    /// - Throws: when a count exceeds the record's size; the addresses before it are stored.
    mutating func note(
        _ body: RawSpan, source: Int, at arrival: Int64, lifetime: Int64, refused: inout UInt64
    ) throws(DecodeError) {
        var offset = 4
        do {
            for _ in 0..<(try body.uint32(at: 0)) {
                // Skip the ifIndex, which is only meaningful on the machine itself; the number of addresses follows.
                let count = try body.uint32(at: offset + 4)
                offset += 8
                for _ in 0..<count {
                    // Six bytes, padded to a multiple of four.
                    let mac = MACAddress(try body.uint64(at: offset) >> 16)
                    offset += 8
                    guard mac.bits != 0 else { continue }
                    let isTaken = owners.note(
                        mac, source, at: arrival, lifetime: lifetime, limit: Limits.adaptersPerAgent)
                    if !isTaken { refused &+= 1 }
                }
            }
        } catch {
            throw DecodeError(.arrayCountExceedsBytes, at: offset)
        }
    }
}
