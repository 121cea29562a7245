// The country and ASN databases with their caches, for flow keys.

package import Bytes
internal import Synchronization

/// Both databases, each with a cache, for the key functions `country:` and `asn:`.
///
/// A snapshot: create another one after a reload. Safe to share, but meant for one owner, such as an executor: then the lock
/// around each cache is free, and costs some 20 ns where a look-up costs hundreds.
package final class AddressDirectory: Sendable {
    private let countries: Remembered<CountryDatabase>?
    private let systems: Remembered<ASNDatabase>?

    /// - Parameter slotCount: size of each cache, see `AddressCache`.
    package init(countries: CountryDatabase?, systems: ASNDatabase?, slotCount: Int = 4096) {
        self.countries = countries.map { Remembered($0, slotCount: slotCount) }
        self.systems = systems.map { Remembered($0, slotCount: slotCount) }
    }

    /// ISO 3166-1 alpha-2 code and English name; nil when unknown or without a database.
    package func country(of address: IPAddress) -> (code: String, name: String)? {
        countries?.answer(for: address).map { ($0.isoCode, $0.name) }
    }

    /// Number and organisation; nil when unknown or without a database.
    package func autonomousSystem(of address: IPAddress) -> (number: UInt32, description: String)? {
        systems?.answer(for: address).map { ($0.number, $0.organisation) }
    }

    package func countryNetwork(around address: IPAddress) -> DatabaseNetwork {
        countries?.database.network(around: address) ?? .everything
    }

    package func autonomousSystemNetwork(around address: IPAddress) -> DatabaseNetwork {
        systems?.database.network(around: address) ?? .everything
    }

    private final class Remembered<Database: AddressLookup>: Sendable {
        let database: Database
        private let cache: Mutex<AddressCache<Database>>

        init(_ database: Database, slotCount: Int) {
            self.database = database
            cache = Mutex(AddressCache(slotCount: slotCount))
        }

        func answer(for address: IPAddress) -> Database.Answer? {
            cache.withLock { $0.answer(for: address, in: database) }
        }
    }
}
