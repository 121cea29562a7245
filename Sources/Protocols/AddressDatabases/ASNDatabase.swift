// Autonomous systems of addresses, from a file in MaxMind's format.

package import Bytes

/// The autonomous system that announces an address.
package struct AutonomousSystem: Hashable, Sendable {
    /// Four bytes wide (RFC 6793).
    package let number: UInt32
    /// Empty where the database gives none.
    package let organisation: String

    package init(number: UInt32, organisation: String) {
        self.number = number
        self.organisation = organisation
    }
}

/// Autonomous systems by address: the property `geo.asn`, behind the key function `asn:`.
///
/// Reads MaxMind's layout, which other makers use too (`autonomous_system_number`, `autonomous_system_organization`), and that of
/// IPinfo (`asn` such as "AS64500", `as_name` or `name`, `as_domain` or `domain`). The ISP files of DB-IP and the
/// Enterprise files of MaxMind have the first layout under `traits`.
package struct ASNDatabase: AddressLookup {
    private var file: ReloadableFile<MaxMindFile>

    package init(path: String) throws(AddressDatabaseError) {
        file = try ReloadableFile(
            maxMindPath: path, kinds: ["asn", "isp"], answers: { ASNDatabase.number($0, $1) != nil },
            purpose: "an ASN database such as GeoLite2-ASN")
    }

    package var version: DatabaseVersion { file.version }
    package var generation: Int { file.generation }

    package func answer(for address: IPAddress) -> AutonomousSystem? {
        let contents = file.contents
        guard let record = contents.record(for: address), let number = ASNDatabase.number(contents, record) else { return nil }
        return AutonomousSystem(number: number, organisation: ASNDatabase.organisation(contents, record) ?? "")
    }

    package func network(around address: IPAddress) -> DatabaseNetwork { file.contents.network(around: address) }

    /// The organisation of each AS number that has one. Reads all records, which takes long for a large file.
    func organisations() -> [UInt32: String] {
        let contents = file.contents
        var organisations: [UInt32: String] = [:]
        contents.forEachRecord { record in
            guard let number = ASNDatabase.number(contents, record), organisations[number] == nil else { return }
            organisations[number] = ASNDatabase.organisation(contents, record)
        }
        return organisations
    }

    private static func organisation(_ contents: MaxMindFile, _ record: MaxMindFile.Record) -> String? {
        let names: [StaticString] = ["autonomous_system_organization", "as_name", "name", "as_domain", "domain"]
        let paths: [[StaticString]] = names.map { [$0] } + [["traits", "autonomous_system_organization"], ["traits", "isp"]]
        return paths.lazy.compactMap { contents.text($0, of: record) }.first { !$0.isEmpty }
    }

    private static func number(_ contents: MaxMindFile, _ record: MaxMindFile.Record) -> UInt32? {
        if let number = contents.number(["autonomous_system_number"], of: record) { return number }
        if let number = contents.number(["traits", "autonomous_system_number"], of: record) { return number }
        if let number = contents.number(["asn"], of: record) { return number }
        guard let text = contents.text(["asn"], of: record) else { return nil }
        return UInt32(text.uppercased().hasPrefix("AS") ? text.dropFirst(2) : text[...])
    }

    /// Reopens the file if it was replaced; true when it was. Throws once for each replacement that cannot be used, and keeps
    /// the current data.
    @discardableResult
    package mutating func reloadIfReplaced() throws(AddressDatabaseError) -> Bool { try file.reloadIfReplaced() }
}
