// The names of the columns that keys become in a table.

internal import FlowLanguage

enum KeyColumnNames {
    /// A name that is taken gets a suffix.
    static func of(_ keys: [String], besides others: [String]) -> [String] {
        var taken = Set(others)
        return keys.map { key in
            var name = EndKey.namesByExpansion[key] ?? key
            while !taken.insert(name).inserted { name += "_key" }
            return name
        }
    }
}
