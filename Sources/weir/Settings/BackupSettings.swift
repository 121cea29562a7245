// Settings of `weir backup` and `weir restore`.

/// Read like the members of `SettingKeys`: `settings.backupFile`.
package final class BackupKeys: Sendable {
    package static let shared = BackupKeys()

    package let backupFile = SettingKey<String?>(
        "backup.file", .optional(.file), default: nil, for: [.backup, .restore], scope: .commandLineOnly,
        help: "The backup, or - for standard output or input; usually given as the first argument")
    package let backupSamples = SettingKey<Bool>(
        "samples", .boolean, default: false, for: [.backup], scope: .commandLineOnly,
        help: "Also back up the samples of the history, which are needed for past flows but not for bills")
    package let backupAllowsGaps = SettingKey<Bool>(
        "allow.gaps", .boolean, default: false, for: [.backup], scope: .commandLineOnly,
        help: "Back up a cluster although the history of a former worker is missing")
    /// Unit: seconds.
    package let backupIdleTimeout = SettingKey<Double>(
        "idle.timeout", .seconds(1...3_600), default: 300, for: [.backup], scope: .commandLineOnly,
        help: "Fail if the server sends nothing for this time")
    package let restoreWorker = SettingKey<String?>(
        "worker", .optional(.text), default: nil, for: [.restore], scope: .commandLineOnly,
        help: "Restore the history of this worker of a cluster")
    package let restoreReplace = SettingKey<Bool>(
        "replace", .boolean, default: false, for: [.restore], scope: .commandLineOnly,
        help: "Replace existing data: that of a directory is moved to a folder in it, and that of a store is deleted")
    package let restoreDiscardsHistory = SettingKey<Bool>(
        "discard.history", .boolean, default: false, for: [.restore], scope: .commandLineOnly,
        help: "With --replace, first delete the existing history, for a volume that has no room for both")
    package let restorePromote = SettingKey<Bool>(
        "promote", .boolean, default: false, for: [.restore], scope: .commandLineOnly,
        help: "Send notifications, BGP updates and everything else from the start, without weir promote")

    var group: SettingGroup {
        SettingGroup(
            "Backup", backupFile, backupSamples, backupAllowsGaps, backupIdleTimeout, restoreWorker, restoreReplace,
            restoreDiscardsHistory, restorePromote)
    }
}
