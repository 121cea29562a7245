// The file that says to which cluster a worker's history directory belongs.

internal import DataFiles

package enum ClusterIDFile {
    package static let name = "cluster-id"
    private static let sizeMax = 64

    /// Reads the file without changing or locking the directory.
    /// - Returns: nil if there is no such file.
    package static func read(in directory: String) throws -> String? {
        let path = "\(directory)/\(name)"
        guard FileIdentity(path: path) != nil else { return nil }
        do throws(SystemError) {
            let bytes = try Descriptor.file(path: path, waits: false).readAll(sizeMax: sizeMax)
            return String(decoding: bytes, as: UTF8.self).filter { !$0.isWhitespace }
        } catch {
            throw StoreError(cannot: "read", path: path, error)
        }
    }

    /// Writes the file unless it has this ID already.
    static func write(_ id: String, in directory: DataDirectory) throws(StoreError) {
        let bytes = Array("\(id)\n".utf8)
        if case .bytes(bytes)? = try? directory.read(name, sizeMax: sizeMax) { return }
        try directory.replace(name, with: bytes)
    }
}
