// The network around an address has one answer, and so have all networks with the same record.

import AddressDatabases
import Bytes
import SeededRandom
import Testing

@Suite struct NetworkTests {
    private static let origins: [String] = [
        "192.0.2.128", "198.51.100.0", "203.0.113.255", "2001:db8:1::", "2001:db8:2::", "::ffff:192.0.2.128",
        "::ffff:198.51.100.0",
        "::192.0.2.128", "::fffe:0:0", "::",
    ]

    /// Changes some of the last `bits` at random.
    private func neighbor(of address: IPAddress, bits: Int, _ random: inout SeededGenerator) -> IPAddress {
        let noise: UInt128 = (UInt128(random.next()) << 64 | UInt128(random.next())) >> (128 - bits)
        let low: UInt64 = address.low ^ UInt64(truncatingIfNeeded: noise)
        return address.isIPv6
            ? IPAddress(v6High: address.high ^ UInt64(noise >> 64), low: low) : IPAddress(v4: UInt32(low))
    }

    private func check<Answer: Equatable>(network: (IPAddress) -> DatabaseNetwork, answer: (IPAddress) -> Answer?)
        throws
    {
        var random = SeededGenerator(seed: 1)
        var addresses: [IPAddress] = []
        for text in Self.origins {
            let origin: IPAddress = try #require(IPAddress(text))
            for bits in 0...(origin.isIPv6 ? 128 : 32) { addresses.append(neighbor(of: origin, bits: bits, &random)) }
        }
        let answers: [Answer?] = addresses.map(answer)
        var byRecord: [UInt32?: Answer?] = [:]
        for (address, expected) in zip(addresses, answers) {
            let found: DatabaseNetwork = network(address)
            let prefix: AddressPrefix = try #require(AddressPrefix(address, length: found.length))
            let isUniform: Bool = zip(addresses, answers).allSatisfy {
                $1 == expected || AddressPrefix($0, length: found.length) != prefix
            }
            #expect(isUniform, "\(prefix)")
            if let former = byRecord.updateValue(expected, forKey: found.record) {
                #expect(former == expected, "\(prefix)")
            }
        }
        #expect(byRecord.count > 2)
    }

    @Test(arguments: [Fixture.country, .country4, .combined])
    func countries(file: Fixture) throws {
        let database = try CountryDatabase(path: file.path)
        try check(network: database.network, answer: database.answer)
    }

    @Test(arguments: [Fixture.asn, .asnNarrow, .combined])
    func autonomousSystems(file: Fixture) throws {
        let database = try ASNDatabase(path: file.path)
        try check(network: database.network, answer: database.answer)
    }

    @Test(arguments: [Fixture.country, .country4])
    func lengthsAreThoseOfTheAddressFamily(file: Fixture) throws {
        let database = try CountryDatabase(path: file.path)
        for (text, length) in [("198.51.100.7", 24), ("192.0.2.200", 25), ("::ffff:192.0.2.200", 121)] {
            let address: IPAddress = try #require(IPAddress(text))
            #expect(database.network(around: address).length == length)
        }
    }
}
