// Where the results of a table of addresses can change. It says nothing about the results themselves.

package import Bytes

/// A prefix around an address, all of whose addresses have the same result. It need not be the largest one.
package struct UniformRange: Sendable {
    /// Unit: bits.
    package let length: Int
    /// Ranges with the same record also have the same result, such as the networks of a country. nil if unknown.
    package let record: Int?

    package init(length: Int, record: Int? = nil) {
        self.length = length
        self.record = record
    }

    /// Only this address.
    init(_ address: IPAddress) { self.init(length: address.isIPv6 ? 128 : 32) }
}

/// A database that knows the extent of its networks. With any other, the history looks up each distinct address.
package protocol RangedAddressDatabase: AddressDatabase {
    func countryRange(around address: IPAddress) -> UniformRange
    func autonomousSystemRange(around address: IPAddress) -> UniformRange
}
