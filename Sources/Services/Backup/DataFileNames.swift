// What a backup has of a server's data directory, besides its history. The directory may also contain those of other
// roles, earlier backups, or anything else.

internal import Supervision

enum DataFileNames {
    /// Applications, and the values of their scripts.
    static let folders: [String] = ["apps", "store"]
    static let promotion: String = PromotionRecord.key + ".json"

    static let credentials: [String] = ["admin-password", "read-token"]

    /// Definitions, pages of records, and the generated credentials.
    static func isState(_ name: String) -> Bool {
        name.hasSuffix(".json") && name != promotion || credentials.contains(name)
    }

    /// What must not remain beside a restored state. A start would apply the staged files.
    static func isReplaced(_ name: String) -> Bool {
        isState(name) || folders.contains(name) || [promotion, "staged-files"].contains(name)
    }
}
