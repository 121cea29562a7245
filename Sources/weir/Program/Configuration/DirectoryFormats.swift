// The format versions of the directories of a single server or a worker.

internal import DataFiles
internal import Settings

/// Call it before either directory is opened: the history's is often inside the other, and opening it changes files.
func checkDirectoryFormats(_ settings: Settings) throws(StoreError) {
    if let path = settings.dataDir { try FormatVersion.check(directory: path) }
    if historyMemory(settings) > 0, let path = historyDirectory(settings) { try FormatVersion.check(directory: path) }
}
