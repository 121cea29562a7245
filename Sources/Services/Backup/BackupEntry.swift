// The names in a backup. They become paths and keys, so only these forms are accepted.

package struct BackupError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

enum BackupEntry: Hashable, Sendable {
    /// The first entry.
    case manifest
    /// A file of a server's data directory.
    case dataFile(path: [String])
    /// A cluster's definitions, with their secrets in clear text.
    case definitions
    case storeValue(key: String)
    /// A file of one of the manifest's histories.
    case historyFile(history: Int, name: String)
    /// Why the server has abandoned the backup.
    case failure
    case end

    static let nameBytesMax: Int = 1_024

    var name: String {
        switch self {
        case .manifest: "manifest"
        case .dataFile(let path): "data/" + path.joined(separator: "/")
        case .definitions: "definitions"
        case .storeValue(let key): "store/\(key)"
        case .historyFile(let history, let name): "history/\(history)/\(name)"
        case .failure: "failure"
        case .end: "end"
        }
    }

    init?(name bytes: some Collection<UInt8>) {
        let parts: [String] = bytes.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false).map {
            String(decoding: $0, as: UTF8.self)
        }
        guard bytes.count <= Self.nameBytesMax, parts.allSatisfy(Self.isFileName) else { return nil }
        let rest: [String] = Array(parts.dropFirst())
        switch (parts[0], rest.count) {
        case ("manifest", 0): self = .manifest
        case ("data", 1) where DataFileNames.isState(rest[0]): self = .dataFile(path: rest)
        case ("data", 2...) where DataFileNames.folders.contains(rest[0]): self = .dataFile(path: rest)
        case ("definitions", 0): self = .definitions
        case ("store", 1) where Self.isKey(rest[0]): self = .storeValue(key: rest[0])
        case ("history", 2) where Self.isHistoryFile(rest[1]):
            guard let history = UInt16(rest[0]) else { return nil }
            self = .historyFile(history: Int(history), name: rest[1])
        case ("failure", 0): self = .failure
        case ("end", 0): self = .end
        default: return nil
        }
        guard name.utf8.elementsEqual(bytes) else { return nil }
    }

    private static func isFileName(_ name: String) -> Bool {
        (1...255).contains(name.utf8.count) && name.utf8.first != UInt8(ascii: ".") && !name.utf8.contains(0)
    }

    private static func isKey(_ key: String) -> Bool {
        let hasValidEnds: Bool = !key.hasPrefix("-") && !key.hasSuffix("-")
        let characters: String.UTF8View = "abcdefghijklmnopqrstuvwxyz0123456789-".utf8
        return hasValidEnds && key.utf8.count <= 64 && key.utf8.allSatisfy(characters.contains)
    }

    /// The others would tie the directory to the original's cluster or archive.
    private static func isHistoryFile(_ name: String) -> Bool {
        !["cluster-id", "archive", "format-version"].contains(name)
    }
}
