// Answers from the databases that make-databases.py writes.

import AddressDatabases
import Bytes
import Testing

@Suite struct LookupTests {
    @Test(arguments: [
        ("192.0.2.1", "NL", "Netherlands"),
        ("192.0.2.127", "NL", "Netherlands"),
        ("192.0.2.128", "BE", "Belgium"),
        ("::ffff:192.0.2.200", "BE", "Belgium"),
        ("198.51.100.255", "CH", "Switzerland"),
        ("2001:db8:1::1", "SE", "Sweden"),
        ("2001:db8:1:ffff:ffff:ffff:ffff:ffff", "SE", "Sweden"),
        // Without a name, the code replaces it.
        ("2001:db8:2::1", "XK", "XK"),
    ])
    func country(address: String, code: String, name: String) throws {
        let database = try CountryDatabase(path: Fixture.country.path)
        let answer = try database.answer(for: #require(IPAddress(address)))
        #expect(answer == Country(isoCode: code, name: name))
    }

    @Test(arguments: ["203.0.113.1", "192.0.3.0", "0.0.0.0", "255.255.255.255", "2001:db8:3::", "::", "::1"])
    func noCountry(address: String) throws {
        let database = try CountryDatabase(path: Fixture.country.path)
        let answer = try database.answer(for: #require(IPAddress(address)))
        #expect(answer == nil)
    }

    @Test(
        arguments: [
            ("192.0.2.1", 64496, "Example Transit"),
            ("198.51.100.127", 4_200_000_000, "Réseau d'exemple"),
            ("2001:db8:ffff::1", 64511, "Example Six"),
            ("203.0.113.9", 64500, ""),
        ] as [(String, UInt32, String)])
    func autonomousSystem(address: String, number: UInt32, organisation: String) throws {
        for file in [Fixture.asn, .asnNarrow] {
            let database = try ASNDatabase(path: file.path)
            let answer = try database.answer(for: #require(IPAddress(address)))
            #expect(answer == AutonomousSystem(number: number, organisation: organisation), "\(file)")
        }
    }

    @Test(arguments: [Fixture.asn, .asnNarrow, .combined])
    func namesByNumber(file: Fixture) throws {
        let names = ASNames(try ASNDatabase(path: file.path))
        #expect(names.names(of: [64496, 64511, 64500, 0]) == [64496: "Example Transit", 64511: "Example Six"])
    }

    @Test func filesOfGeoIPUpdate() {
        let standard = GeoIPUpdateFiles(environment: ["GEOIPUPDATE_DB_DIR": ""])
        for directory in ["/var/lib/GeoIP", "/usr/share/GeoIP", "/usr/local/share/GeoIP"] {
            #expect(standard.systems.contains("\(directory)/GeoLite2-ASN.mmdb"))
            #expect(standard.countries.contains("\(directory)/GeoLite2-Country.mmdb"))
        }
        let chosen = GeoIPUpdateFiles(environment: ["GEOIPUPDATE_DB_DIR": "/data"])
        #expect(chosen.systems == ["/data/GeoLite2-ASN.mmdb", "/data/GeoIP2-ISP.mmdb"])
    }

    /// Every integer type of the format, with all its bytes or only the necessary ones.
    @Test(
        arguments: [
            [0xA2, 0xFB, 0xF4], [0xC2, 0xFB, 0xF4], [0xC4, 0, 0, 0xFB, 0xF4], [0x04, 1, 0, 0, 0xFB, 0xF4],
            [0x08, 2, 0, 0, 0, 0, 0, 0, 0xFB, 0xF4], [0x10, 3] + [UInt8](repeating: 0, count: 14) + [0xFB, 0xF4],
            [0x47] + Array("AS64500".utf8), [0x45] + Array("64500".utf8),
        ] as [[UInt8]])
    func numbersOfEveryWidth(encoded: [UInt8]) throws {
        let folder = ScratchFolder()
        for key in ["asn", "autonomous_system_number"] where key == "asn" || encoded[0] >> 5 != 2 {
            let database = HandMadeDatabase(type: "Anything", data: HandMadeDatabase.map([(key, encoded)]))
            let answer = try ASNDatabase(path: folder.write(database.bytes, to: "a")).answer(for: IPAddress(v4: 1))
            #expect(answer == AutonomousSystem(number: 64500, organisation: ""))
        }
    }

    /// A number that is negative, exceeds 32 bits, or has another type yields no answer.
    @Test(
        arguments: [
            [0x04, 1, 0xFF, 0xFF, 0xFB, 0xF4], [0x08, 2, 0, 0, 0, 1, 0, 0, 0xFB, 0xF4], [0x42, 0x41, 0x53], [0x40], [0xE0],
            [0x44] + Array("AS-1".utf8),
        ] as [[UInt8]])
    func whatIsNoSystem(encoded: [UInt8]) throws {
        let folder = ScratchFolder()
        let database = HandMadeDatabase(type: "Hand-ASN", data: HandMadeDatabase.map([("asn", encoded)]))
        let answer = try ASNDatabase(path: folder.write(database.bytes, to: "a")).answer(for: IPAddress(v4: 1))
        #expect(answer == nil)
    }

    @Test func combinedDatabaseInText() throws {
        let directory = AddressDirectory(
            countries: try CountryDatabase(path: Fixture.combined.path), systems: try ASNDatabase(path: Fixture.combined.path))
        let answers: [(address: String, country: (code: String, name: String)?, system: (number: UInt32, description: String)?)] = [
            ("192.0.2.1", ("NL", "Netherlands"), (64496, "Example Transit")),
            ("198.51.100.1", ("CH", "CH"), (4_200_000_000, "exemple.example")),
            ("2001:db8::1", ("SE", "Sweden"), (64511, "Example Six")),
            ("203.0.113.1", nil, nil),
        ]
        for (text, country, system) in answers {
            let address = try #require(IPAddress(text))
            let (foundCountry, foundSystem) = (directory.country(of: address), directory.autonomousSystem(of: address))
            #expect(foundCountry?.code == country?.code && foundCountry?.name == country?.name, "\(text)")
            #expect(foundSystem?.number == system?.number && foundSystem?.description == system?.description, "\(text)")
        }
    }

    @Test(arguments: ["198.51.100.128", "10.0.0.1", "2001:db9::"])
    func noAutonomousSystem(address: String) throws {
        let database = try ASNDatabase(path: Fixture.asn.path)
        let answer = try database.answer(for: #require(IPAddress(address)))
        #expect(answer == nil)
    }

    @Test func databaseOfIPv4Only() throws {
        let database = try CountryDatabase(path: Fixture.country4.path)
        let four = try database.answer(for: #require(IPAddress("192.0.2.1")))
        let mapped = try database.answer(for: #require(IPAddress("::FFFF:192.0.2.1")))
        let six = try database.answer(for: #require(IPAddress("2001:db8:1::1")))
        #expect(four?.isoCode == "NL")
        #expect(mapped?.isoCode == "NL")
        #expect(six == nil)
    }

    @Test func versionForDisplay() throws {
        let database = try ASNDatabase(path: Fixture.asn.path)
        #expect(database.version.path == Fixture.asn.path)
        #expect(database.version.type == "Synthetic-ASN")
        #expect(database.version.buildEpochSeconds == 1_750_000_000)
    }

    /// Looks up every network of the fixture in one database from many threads at once.
    @Test func lookupsOnManyThreads() async throws {
        let database = try CountryDatabase(path: Fixture.country.path)
        await withTaskGroup(of: Bool.self) { group in
            for _ in 0..<8 {
                group.addTask {
                    (0..<4096).allSatisfy { index in
                        let address = IPAddress(v4: 0xC000_0200 | UInt32(index & 0xFF))
                        return database.answer(for: address)?.isoCode == (index & 0xFF < 128 ? "NL" : "BE")
                    }
                }
            }
            for await agreed in group { #expect(agreed) }
        }
    }

    @Test func directoryOfBoth() throws {
        let directory = AddressDirectory(
            countries: try CountryDatabase(path: Fixture.country.path), systems: try ASNDatabase(path: Fixture.asn.path)
        )
        let known = try #require(IPAddress("192.0.2.1"))
        for _ in 0..<2 {
            let country = try #require(directory.country(of: known))
            #expect(country == ("NL", "Netherlands"))
            let system = try #require(directory.autonomousSystem(of: known))
            #expect(system == (64496, "Example Transit"))
        }
        let empty = AddressDirectory(countries: nil, systems: nil)
        #expect(empty.country(of: known) == nil)
        #expect(empty.autonomousSystem(of: known) == nil)
    }
}
