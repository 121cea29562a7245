// The databases for address look-ups in key functions: countries, autonomous systems, vendors. Each file may be missing, appear
// later, or be replaced while the server runs. A file that cannot be used counts as missing and is reported once.

package import AddressDatabases
internal import Bytes
internal import FlowLanguage

package struct AddressFiles: Sendable {
    /// Paths as configured; nil for none.
    package struct Paths: Sendable {
        package var countries: String?
        package var systems: String?
        package var vendors: String?

        package init(countries: String? = nil, systems: String? = nil, vendors: String? = nil) {
            self.countries = countries
            self.systems = systems
            self.vendors = vendors
        }
    }

    private var countries: WatchedFile<CountryDatabase>
    private var systems: WatchedFile<ASNDatabase>
    private var vendors: WatchedFile<OUINames>

    package init(_ paths: Paths) {
        countries = WatchedFile(path: paths.countries)
        systems = WatchedFile(path: paths.systems)
        vendors = WatchedFile(path: paths.vendors)
    }

    /// Opens files that are new or were replaced. Takes long for large files.
    /// - Parameter report: called once for each file that cannot be used.
    /// - Returns: whether look-ups may have other results now.
    mutating func refresh(_ report: (AddressDatabaseError) -> Void) -> Bool {
        // Refresh all three files, even if the first one has changed.
        let changes = [countries.refresh(report), systems.refresh(report), vendors.refresh(report)]
        return changes.contains(true)
    }

    var addresses: any AddressDatabase {
        countries.contents == nil && systems.contents == nil
            ? NothingKnown() : SpreadDirectory(countries: countries.contents, systems: systems.contents)
    }

    /// Those that are not configured, or cannot be used.
    var missingDatabases: DefinitionInputs {
        var missing: DefinitionInputs = []
        if countries.contents == nil { missing.insert(.countries) }
        if systems.contents == nil { missing.insert(.autonomousSystems) }
        return missing
    }

    var vendorNames: any VendorNames { vendors.contents.map(ListedVendors.init) ?? NothingKnown() }
}

/// A file that is reopened after it was replaced.
private struct WatchedFile<Contents: ReplaceableFile>: Sendable {
    let path: String?
    private(set) var contents: Contents?
    /// The last reported error, which is not reported again.
    private var fault: AddressDatabaseError?

    init(path: String?) { self.path = path }

    mutating func refresh(_ report: (AddressDatabaseError) -> Void) -> Bool {
        guard let path else { return false }
        do throws(AddressDatabaseError) {
            if contents != nil { return try reload() }
            contents = try Contents(path: path)
            fault = nil
            return true
        } catch {
            if error != fault { report(error) }
            fault = error
            return false
        }
    }

    private mutating func reload() throws(AddressDatabaseError) -> Bool {
        guard try contents?.reloadIfReplaced() == true else { return false }
        fault = nil
        return true
    }
}

private protocol ReplaceableFile: Sendable {
    init(path: String) throws(AddressDatabaseError)
    mutating func reloadIfReplaced() throws(AddressDatabaseError) -> Bool
}

extension CountryDatabase: ReplaceableFile {}
extension ASNDatabase: ReplaceableFile {}
extension OUINames: ReplaceableFile {}

/// Several directories, each for a part of the addresses: concurrent look-ups by different executors rarely wait for the same
/// lock, and each result is cached only once.
private struct SpreadDirectory: AddressDatabase {
    private let parts: [AddressDirectory]
    /// A power of two.
    private static let partCount = 16

    init(countries: CountryDatabase?, systems: ASNDatabase?) {
        parts = (0..<SpreadDirectory.partCount).map { _ in AddressDirectory(countries: countries, systems: systems) }
    }

    func country(of address: IPAddress) -> (code: String, name: String)? { part(address).country(of: address) }

    func autonomousSystem(of address: IPAddress) -> (number: UInt32, description: String)? {
        part(address).autonomousSystem(of: address)
    }

    private func part(_ address: IPAddress) -> AddressDirectory {
        parts[Int(truncatingIfNeeded: address.stableHash) & (SpreadDirectory.partCount - 1)]
    }
}

private struct ListedVendors: VendorNames {
    let names: OUINames

    func name(ofVendor oui: UInt32) -> String? { names.name(ofVendor: oui) }
}
