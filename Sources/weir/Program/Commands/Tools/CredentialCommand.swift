// `weir user` and `weir token`: edit the users file. Running servers notice the change by themselves.

internal import Access
internal import Bytes
internal import DataFiles
internal import Glibc
internal import HTTPRouter
internal import Settings

struct CredentialCommand {
    private let settings: Settings
    private let kind: Credential.Kind
    private let path: String
    private let name: String

    init(_ settings: Settings, kind: Credential.Kind) {
        (self.settings, self.kind) = (settings, kind)
        (path, name) = (settings.usersFile ?? "", settings.credentialName ?? "")
    }

    func run() throws {
        switch settings.credentialAction ?? .list {
        case .add: try add(role: settings.role.flatMap { Role(rawValue: $0.rawValue) } ?? .read)
        case .list: try list()
        case .remove: try remove()
        }
    }

    /// Standard output gets the token and nothing else, so that it can be redirected into a file.
    private func add(role: Role) throws {
        let (credential, token): (Credential, String?) =
            switch kind {
            case .user: (try Credential.user(name, password: try password(), role: role), nil)
            case .token: try Credential.newToken(name, role: role) as (Credential, String?)
            }
        var existed = false
        try UsersFile.edit(path: path) { users in
            existed = users.contains(kind, named: name)
            return users.bytes(replacing: kind, named: name, with: credential)
        }
        let summary =
            "\(existed ? "replaced" : "added") \(kind.rawValue) \(name) with the role \(role.rawValue) in \(path)"
        guard let token else { return say(summary + "\n") }
        complain(summary + "; the token is shown only this once")
        say(token + "\n")
    }

    private func list() throws {
        let users = try UsersFile.read(path: path)
        for problem in users.problems { warn("\(path): \(problem)") }
        let rows = [("NAME", "ROLE")] + users.credentials.filter { $0.kind == kind }.map { ($0.name, $0.role.rawValue) }
        let width = rows.map(\.0.count).max() ?? 0
        for (name, role) in rows { say(name + String(repeating: " ", count: width - name.count + 2) + role + "\n") }
    }

    private func remove() throws {
        try UsersFile.edit(path: path) { users in
            guard users.contains(kind, named: name) else {
                throw CommandError("\(path) has no \(kind.rawValue) named \(name)")
            }
            return users.bytes(replacing: kind, named: name, with: nil)
        }
        say("removed \(kind.rawValue) \(name) from \(path)\n")
    }

    private func password() throws -> String {
        if settings.passwordStdin { return try readPassword() }
        var terminal = termios()
        guard tcgetattr(STDIN_FILENO, &terminal) == 0 else {
            throw CommandError("standard input is not a terminal: use --password-stdin to read the password from it")
        }
        let password = try prompt("Password for \(name): ")
        guard try prompt("Repeat the password: ") == password else { throw CommandError("the passwords differ") }
        return password
    }

    private func prompt(_ text: String) throws -> String {
        guard let typed = getpass(text) else {
            throw CommandError("cannot read the password: \(SystemError.last.text)")
        }
        return String(cString: typed)
    }

    private func readPassword() throws -> String {
        let input = try Descriptor(dup(STDIN_FILENO)).readAll(sizeMax: 4096)
        let found = Array(lines(of: (try? utf8Text(input)) ?? [])).filter { !$0.isEmpty }
        guard found.count == 1 else {
            throw CommandError("expected the password on standard input, as one line of UTF-8 text")
        }
        return String(decoding: found[0], as: UTF8.self)
    }
}
