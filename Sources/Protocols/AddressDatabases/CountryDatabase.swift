// Countries of addresses, from a file in MaxMind's format.

package import Bytes

/// The country of an address.
package struct Country: Hashable, Sendable {
    /// Two letters of ISO 3166-1.
    package let isoCode: String
    /// Name in English; the code where the database gives none.
    package let name: String

    package init(isoCode: String, name: String) {
        self.isoCode = isoCode
        self.name = name
    }
}

/// Countries by address: the property `geo.country`, behind the key function `country:`.
///
/// Reads MaxMind's layout, a map `country` in each record, which country and city databases of other makers have too, and those of
/// IPinfo, all text: `country_code` with the name in `country`, or `country` with the name in `country_name`. Where a record knows
/// only the country of registration, there is no answer.
package struct CountryDatabase: AddressLookup {
    private var file: ReloadableFile<MaxMindFile>

    package init(path: String) throws(AddressDatabaseError) {
        file = try ReloadableFile(
            maxMindPath: path, kinds: ["country", "city", "enterprise"], answers: { CountryDatabase.country($0, $1) != nil },
            purpose: "a country database such as GeoLite2-Country")
    }

    package var version: DatabaseVersion { file.version }
    package var generation: Int { file.generation }

    package func answer(for address: IPAddress) -> Country? {
        let contents = file.contents
        return contents.record(for: address).flatMap { CountryDatabase.country(contents, $0) }
    }

    package func network(around address: IPAddress) -> DatabaseNetwork { file.contents.network(around: address) }

    private static func country(_ contents: MaxMindFile, _ record: MaxMindFile.Record) -> Country? {
        func text(_ path: StaticString...) -> String? {
            contents.text(path, of: record).flatMap { $0.isEmpty ? nil : $0 }
        }
        if let code = text("country", "iso_code") { return Country(isoCode: code, name: text("country", "names", "en") ?? code) }
        if let code = text("country_code") { return Country(isoCode: code, name: text("country") ?? code) }
        // A longer text is a name, and then the record has no code.
        guard let code = text("country"), code.utf8.count == 2 else { return nil }
        return Country(isoCode: code, name: text("country_name") ?? code)
    }

    /// Reopens the file if it was replaced; true when it was. Throws once for each replacement that cannot be used, and keeps
    /// the current data.
    @discardableResult
    package mutating func reloadIfReplaced() throws(AddressDatabaseError) -> Bool { try file.reloadIfReplaced() }
}
