// `weir user` and `weir token`: list and change the accounts of a running server, or of a users file.

internal import Access
internal import Bytes
internal import DataFiles
internal import Glibc
internal import HTTPRouter
internal import Settings

struct CredentialCommand {
    private let settings: Settings
    private let kind: Credential.Kind
    private let list: any AccountList
    private let name: String

    init(_ settings: Settings, kind: Credential.Kind) throws {
        self.settings = settings
        self.kind = kind
        name = settings.credentialName ?? ""
        if let path = settings.usersFile {
            list = FileAccounts(location: path)
        } else {
            list = ServerAccounts(location: settings.server, client: try ServerClient(settings))
        }
    }

    func run() async throws {
        switch settings.credentialAction ?? .list {
        case .add: try await add(role: settings.role.flatMap { Role(rawValue: $0.rawValue) } ?? .read)
        case .list: try await show()
        case .remove:
            try await list.remove(kind, named: name)
            say("removed \(kind.rawValue) \(name) from \(list.location)\n")
        }
    }

    private func add(role: Role) async throws {
        let summary: String = "stored \(kind.rawValue) \(name) with the role \(role.rawValue) in \(list.location)"
        switch kind {
        case .user:
            try await list.setUser(name, password: try password(), role: role)
            say(summary + "\n")
        case .token:
            // A file that only its group may read is meant for a service, such as Prometheus.
            guard restrictStandardOutput(forbidden: S_IRWXO) else {
                throw CommandError(
                    "other users could read the token in the output file; run chmod 600 on that file, and try again")
            }
            let token: String = try await list.newToken(name, role: role)
            // Standard output gets the token and nothing else, so that it can be redirected into a file.
            complain(summary + "; the token is shown only this once")
            say(token + "\n")
        }
    }

    private func show() async throws {
        let rows: [(name: String, role: String)] = [("NAME", "ROLE")] + (try await list.accounts(kind))
        let width: Int = rows.map(\.name.count).max() ?? 0
        for (name, role) in rows {
            let row: String = name + String(repeating: " ", count: width - name.count + 2) + role
            say(escapingControlCharacters(row) + "\n")
        }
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
