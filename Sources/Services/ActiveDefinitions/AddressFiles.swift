// The databases for address look-ups in key functions: countries, autonomous systems, vendors. Each file may be missing, appear
// later, or be replaced while the server runs. A file that cannot be used counts as missing and is reported once.

package import AddressDatabases
internal import Bytes
internal import DataFiles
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
    private var systemNames: ASNames?

    /// - Parameter environment: if given, a database that is not configured is searched where geoipupdate stores it.
    package init(_ paths: Paths, environment: [String: String]? = nil) {
        let installed = environment.map(GeoIPUpdateFiles.init)
        countries = WatchedFile(configured: paths.countries, candidates: installed?.countries ?? [])
        systems = WatchedFile(configured: paths.systems, candidates: installed?.systems ?? [])
        vendors = WatchedFile(configured: paths.vendors, candidates: [])
    }

    /// Opens files that are new or were replaced. Takes long for large files.
    /// - Parameter report: called once for each file that cannot be used.
    /// - Returns: whether look-ups may have other results now.
    mutating func refresh(_ report: (AddressDatabaseError) -> Void) -> Bool {
        // Refresh all three files, even if the first one has changed.
        let changes = (countries: countries.refresh(report), systems: systems.refresh(report), vendors: vendors.refresh(report))
        if changes.systems { systemNames = systems.contents.map(ASNames.init) }
        return changes.countries || changes.systems || changes.vendors
    }

    var loaded: LoadedDatabases {
        LoadedDatabases(countries: countries.contents?.version, systems: systems.contents?.version, names: systemNames)
    }

    var addresses: any AddressDatabase {
        countries.contents == nil && systems.contents == nil
            ? NothingKnown() : SpreadDirectory(countries: countries.contents, systems: systems.contents)
    }

    var vendorNames: any VendorNames { vendors.contents.map(ListedVendors.init) ?? NothingKnown() }
}

/// A file that is reopened after it was replaced.
private struct WatchedFile<Contents: ReplaceableFile>: Sendable {
    private let configured: String?
    /// Without a configured path, the first of these that exists is used. It is no error if none does.
    private let candidates: [String]
    private(set) var contents: Contents?
    private var loadedPath: String?
    /// The last reported error, which is not reported again.
    private var fault: AddressDatabaseError?

    init(configured: String?, candidates: [String]) {
        self.configured = configured
        self.candidates = candidates
    }

    mutating func refresh(_ report: (AddressDatabaseError) -> Void) -> Bool {
        guard let path = configured ?? candidates.first(where: { FileIdentity(path: $0) != nil }) else { return false }
        do throws(AddressDatabaseError) {
            if path == loadedPath { return try reload() }
            contents = try Contents(path: path)
            loadedPath = path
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
private struct SpreadDirectory: RangedAddressDatabase {
    private(set) var loaded: DefinitionInputs = []
    private let parts: [AddressDirectory]
    /// A power of two.
    private static let partCount = 16

    init(countries: CountryDatabase?, systems: ASNDatabase?) {
        parts = (0..<SpreadDirectory.partCount).map { _ in AddressDirectory(countries: countries, systems: systems) }
        if countries != nil { loaded.insert(.countries) }
        if systems != nil { loaded.insert(.autonomousSystems) }
    }

    func country(of address: IPAddress) -> (code: String, name: String)? { part(address).country(of: address) }

    func autonomousSystem(of address: IPAddress) -> (number: UInt32, description: String)? {
        part(address).autonomousSystem(of: address)
    }

    // Networks are not cached, so any part serves.
    func countryRange(around address: IPAddress) -> UniformRange { UniformRange(parts[0].countryNetwork(around: address)) }

    func autonomousSystemRange(around address: IPAddress) -> UniformRange {
        UniformRange(parts[0].autonomousSystemNetwork(around: address))
    }

    private func part(_ address: IPAddress) -> AddressDirectory {
        parts[Int(truncatingIfNeeded: address.stableHash) & (SpreadDirectory.partCount - 1)]
    }
}

extension UniformRange {
    /// All addresses without a record have the same result too.
    fileprivate init(_ network: DatabaseNetwork) { self.init(length: network.length, record: network.record.map { Int($0) } ?? -1) }
}

private struct ListedVendors: VendorNames {
    let names: OUINames

    func name(ofVendor oui: UInt32) -> String? { names.name(ofVendor: oui) }
}
