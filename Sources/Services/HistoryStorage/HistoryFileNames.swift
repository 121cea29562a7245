// Which files of a directory belong to its history. Users may store anything else there.

package enum HistoryFileNames {
    private static let stems: [String] =
        SegmentIndex.fileNames + DetailFile.allCases.map(\.rawValue) + [ClusterIDFile.name, ArchiveClaim.fileName]
    private static let numberedKinds: [Substring] = ["segment", "cached"]
    private static let copySuffixes: [Substring] = ["backup", "new"]

    package static func contains(_ name: String) -> Bool {
        if name.hasPrefix(MergeFile.prefix) { return true }
        var parts: [Substring] = name.split(separator: ".")
        while let last = parts.last, copySuffixes.contains(last) { parts.removeLast() }
        if parts.count == 1 { return stems.contains(String(parts[0])) }
        return parts.count == 2 && UInt64(parts[0]) != nil && numberedKinds.contains(parts[1])
    }
}
