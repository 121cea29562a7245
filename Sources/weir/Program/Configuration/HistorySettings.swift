// The history of a single server or a worker, from the settings.

internal import Clocks
internal import DataFiles
internal import Glibc
internal import HistoryStorage
internal import Logging
internal import ObjectStorage
internal import Settings
internal import Supervision

/// 0 if the history is disabled. Unit: bytes.
func historyMemory(_ settings: Settings) -> Int { settings.historyMemory ?? min(256 << 20, memoryMax(settings) / 4) }

func checkHistory(_ settings: Settings) throws {
    let bytes = historyMemory(settings)
    guard bytes > 0 || settings.historyDir == nil else {
        throw CommandError("--history-dir requires a --history-memory above 0")
    }
    guard bytes == 0 || bytes >= 256 << 10 else { throw CommandError("--history-memory must be 0 or at least 256K") }
    guard settings.historyDiskMax == 0 || settings.historyDiskMax >= 1 << 20 else {
        throw CommandError("--history-disk-max must be 0 or at least 1M")
    }
    try checkDirectoriesDiffer(settings)
    if settings.historyBucket != nil {
        guard bytes > 0, historyDirectory(settings) != nil else {
            throw CommandError(
                "--history-bucket requires a history directory: set --history-dir, or --data-dir and --history-disk-max"
            )
        }
        guard settings.historyPayload || !settings.historyBucketPayload else {
            throw CommandError("--history-bucket-payload requires --history-payload")
        }
        _ = try historyBucket(settings) { _ in }
    }
    // Near the memory limit agents are evicted, and the history is not.
    guard bytes <= memoryMax(settings) / 4 * 3 else {
        throw CommandError(
            "--history-memory must not exceed three quarters of --memory-max (\(memoryMax(settings) >> 20)M)")
    }
}

/// A server locks both directories, and would find the second one in use. A worker stores no definitions.
private func checkDirectoriesDiffer(_ settings: Settings) throws {
    guard settings.command == .serve, let data = dataDirectory(settings), let history = historyDirectory(settings)
    else {
        return
    }
    guard canonicalPath(data) == canonicalPath(history) else { return }
    throw CommandError("--history-dir and --data-dir are the same directory; use --history-dir \(data)/history")
}

/// The components of a path that need not exist yet, without symbolic links.
func canonicalPath(_ path: String) -> [Substring] {
    let root: String = path.hasPrefix("/") ? "/" : "./"
    let parts: [Substring] = path.split(separator: "/").filter { $0 != "." }
    for existingCount in (0...parts.count).reversed() {
        guard let real = realpath(root + parts.prefix(existingCount).joined(separator: "/"), nil) else { continue }
        defer { free(real) }
        return String(cString: real).split(separator: "/") + parts.dropFirst(existingCount)
    }
    return parts
}

/// nil if the history is not persisted.
func historyDirectory(_ settings: Settings) -> String? {
    guard settings.historyDiskMax > 0 else { return nil }
    guard settings.historyDir == nil, let data = dataDirectory(settings) else { return settings.historyDir }
    let hasUnknownRoom: Bool = settings.origin(of: \.historyDiskMax) == .default && isEphemeralStorageOfPod(data)
    return hasUnknownRoom ? nil : data + "/history"
}

/// nil without a bucket. It sends no request.
private func historyBucket(_ settings: Settings, onReload: @escaping @Sendable ((any Error)?) -> Void) throws
    -> HistoryBucket.Configuration?
{
    guard let url = settings.historyBucket else { return nil }
    let variables = Weir.environment().filter { !$0.value.isEmpty }
    let region =
        settings.historyBucketRegion ?? variables["AWS_REGION"] ?? variables["AWS_DEFAULT_REGION"] ?? "us-east-1"
    do {
        let address = try BucketAddress(url)
        let credentials: CredentialProvider
        if let path = settings.historyBucketCredentialsFile {
            let file = try WatchedFile(
                path: path, sizeMax: 64 << 10, parse: S3Credentials.init(file:), onReload: onReload)
            credentials = { file.value }
        } else {
            credentials = try credentialProvider(variables: variables, region: region, onRefresh: onReload)
        }
        var bucket = HistoryBucket.Configuration(
            try S3Bucket(address, region: region, credentials: credentials))
        bucket.uploadsPayload = settings.historyBucketPayload
        bucket.retentionOverride = settings.historyBucketRetention
        bucket.cacheBytes = settings.historyBucketCache
        bucket.uploadInterval = .seconds(settings.historyBucketInterval)
        return bucket
    } catch {
        throw CommandError("cannot use --history-bucket: \(error)")
    }
}

/// nil if the history is disabled.
func historyService(
    _ settings: Settings, clock: StateClock = StateClock(.machine), outbound: OutboundGate, logger: Logger
) throws -> HistoryService? {
    try checkHistory(settings)
    guard historyMemory(settings) > 0 else {
        logger.notice("The history is disabled, so loops, storms and black holes at ports are not detected")
        return nil
    }
    let directory = historyDirectory(settings)
    if let directory {
        logger.info("Storing the history", metadata: ["directory": "\(directory)"])
    } else if settings.historyDiskMax > 0, let data = dataDirectory(settings) {
        logger.warning("The history is in memory only; mount a persistent volume", metadata: ["directory": "\(data)"])
    }
    // A limit on the size of files must fail the write, not end the process.
    if directory != nil { signal(SIGXFSZ, SIG_IGN) }
    var configuration = HistoryService.Configuration(
        memoryMax: historyMemory(settings), directory: directory, diskMax: settings.historyDiskMax,
        executors: executorCount(settings))
    configuration.processMemoryMax = memoryMax(settings)
    configuration.rdmaMemoryMax = settings.rdmaMemory ?? memoryMax(settings) / 4
    configuration.writesPayload = settings.historyPayload
    configuration.bucket = try historyBucket(settings) { failure in
        guard let failure else { return logger.notice("Reloaded the credentials of the history bucket") }
        logger.error("Failed to reload the credentials of the history bucket", metadata: ["error": "\(failure)"])
    }
    configuration.bucket?.mayWrite = { outbound.isOpen }
    configuration.retention = settings.historyRetention
    configuration.clock = clock
    // A full disk must not prevent the start for a directory that was not requested.
    configuration.requiresDirectory = settings.historyDir != nil || settings.historyBucket != nil
    return try HistoryService(configuration, logger: logger)
}
