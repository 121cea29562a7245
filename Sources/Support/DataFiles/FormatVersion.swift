// The version of everything that Weir stores. Data directories, history directories and cluster stores each record it
// as a decimal number under one name. Data without it is of release 0.7 or earlier.

package enum FormatVersion {
    /// Raise it when the previous release would misread, or silently lack, anything that this one stores.
    package static let current: Int = 1
    /// Of the file in a directory, and of the key in a cluster store.
    package static let name: String = "format-version"
    package static var bytes: [UInt8] { Array("\(current)\n".utf8) }

    /// Takes the place of the version during a restore, so that no release starts with a part of a backup.
    package static var interruptedRestore: [UInt8] { Array("restoring\n".utf8) }

    private static let sizeMax: Int = 32

    /// Throws unless this release can read data with the stored version.
    /// - Parameter subject: how the message names the directory or the store.
    package static func check(_ stored: [UInt8], of subject: String) throws(StoreError) {
        guard stored != interruptedRestore else {
            throw StoreError(.unusable, "the restore of \(subject) has not finished; repeat it with --replace")
        }
        let words: [Substring] = String(decoding: stored, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        guard stored.count <= sizeMax, words.count == 1, let version = Int(words[0]), version > 0 else {
            throw unreadable(subject, cause: "\(name) is not a positive integer")
        }
        guard version <= current else { throw refusal("\(subject) has format version \(version)") }
    }

    package static func unreadable(_ subject: String, cause: String) -> StoreError {
        refusal("\(subject) has an unreadable format version (\(cause))")
    }

    private static func refusal(_ finding: String) -> StoreError {
        StoreError(
            .unusable,
            "\(finding), but this release supports only versions up to \(current); "
                + "run the newer release that wrote it, or replace it with a backup from before the upgrade")
    }

    /// Checks a directory without creating, locking or changing it. One that is missing or inaccessible passes, and is
    /// reported by the code that opens it.
    package static func check(directory path: String) throws(StoreError) {
        let file: String = "\(path)/\(name)"
        let subject: String = "the directory \(path)"
        guard FileIdentity(path: file) != nil else { return }
        let stored: [UInt8]
        do throws(SystemError) {
            stored = try Descriptor.file(path: file, waits: false).readAll(sizeMax: sizeMax)
        } catch {
            throw unreadable(subject, cause: "cannot read \(name): \(error.text)")
        }
        try check(stored, of: subject)
    }
}

extension DataDirectory {
    /// Writes the version unless the directory has one. A full disk must not prevent the start that makes room, so a
    /// failure is left to the next call.
    package func recordFormatVersion() {
        guard FileIdentity(path: "\(path)/\(FormatVersion.name)") == nil else { return }
        try? replace(FormatVersion.name, with: FormatVersion.bytes)
    }
}
