// The extent of a database's answer, for those who look up many addresses.

internal import Bytes

/// A prefix around an address, all of whose addresses have the same answer.
package struct DatabaseNetwork: Hashable, Sendable {
    /// Unit: bits.
    package let length: Int
    /// Networks with the same record have the same answer; nil without a record.
    package let record: UInt32?

    /// The network of any address without a database.
    static let everything = DatabaseNetwork(length: 0, record: nil)
}

extension DatabaseNetwork {
    /// The length of the prefix of IPv4-mapped addresses, ::ffff:0:0/96.
    static let mappedLength = 96

    /// - Parameter length: in the family of the unmapped address, which is what a database looks up.
    init(around address: IPAddress, unmappedLength length: Int, record: UInt32?) {
        self.record = record
        guard address.unmapped.isIPv6 else {
            self.length = address.isIPv6 ? Self.mappedLength + length : length
            return
        }
        // The network must end before the mapped addresses, which have the answers of IPv4.
        let difference: UInt128 = (UInt128(address.high) << 64 | UInt128(address.low)) ^ (0xFFFF << 32)
        self.length = max(length, difference.leadingZeroBitCount + 1)
    }
}
