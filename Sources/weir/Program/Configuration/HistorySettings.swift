// The history of a single server or a worker, from the settings.

internal import Glibc
internal import HistoryStorage
internal import Logging
internal import Settings

/// 0 if the history is disabled. Unit: bytes.
func historyMemory(_ settings: Settings) -> Int { settings.historyMemory ?? min(256 << 20, memoryMax(settings) / 4) }

func checkHistory(_ settings: Settings) throws {
    let bytes = historyMemory(settings)
    guard bytes > 0 || settings.historyDir == nil else { throw CommandError("--history-dir requires a --history-memory above 0") }
    guard bytes == 0 || bytes >= 256 << 10 else { throw CommandError("--history-memory must be 0 or at least 256K") }
    // Near the memory limit agents are evicted, and the history is not.
    guard bytes <= memoryMax(settings) / 4 * 3 else {
        throw CommandError("--history-memory must not exceed three quarters of --memory-max (\(memoryMax(settings) >> 20)M)")
    }
}

/// nil if the history is disabled.
func historyService(_ settings: Settings, logger: Logger) throws -> HistoryService? {
    try checkHistory(settings)
    guard historyMemory(settings) > 0 else { return nil }
    // A limit on the size of files must fail the write, not end the process.
    if settings.historyDir != nil { signal(SIGXFSZ, SIG_IGN) }
    var configuration = HistoryService.Configuration(
        memoryMax: historyMemory(settings), directory: settings.historyDir, diskMax: settings.historyDiskMax,
        executors: executorCount(settings))
    configuration.processMemoryMax = memoryMax(settings)
    return try HistoryService(configuration, logger: logger)
}
