// A value that a user gave to a setting, from any source.

internal import Bytes

/// A name and a text as the user gave them, neither looked up nor checked.
struct Assignment: Hashable, Sendable {
    let name: String
    let text: String
    let origin: Origin

    /// The text without surrounding white space, and without quotation marks around it in files and variables; in a command,
    /// the shell has removed those already.
    var value: String {
        let text = trimmed(text)
        return origin.isCommandLine ? text : unquoted(text)
    }

    /// Whether the value includes what was probably meant as a comment. The environment files of systemd and Docker
    /// have no trailing comments.
    var includesComment: Bool { !origin.isCommandLine && !origin.isFile && value == trimmed(text) && resemblesComment(value) }
}

/// Whether the text has a `#` after a blank, or begins with one before a blank. `#noc` is a channel or a colour.
private func resemblesComment(_ text: String) -> Bool { [" #", "\t#"].contains { text.contains($0) } || text.hasPrefix("# ") }
