// Protects secrets on standard output, whose file the shell has created with the umask.

internal import Glibc

/// Gives a regular file the mode 600 if it has any of the `forbidden` permissions.
/// - Returns: false if it retains them, as when it belongs to another user.
func restrictStandardOutput(forbidden: mode_t) -> Bool {
    var status: stat = stat()
    guard fstat(STDOUT_FILENO, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return true }
    return status.st_mode & forbidden == 0 || fchmod(STDOUT_FILENO, 0o600) == 0
}
