// Where `weir user` and `weir token` make their changes: in a users file, or in a running server.

internal import Access
internal import Bytes
internal import HTTPRouter
internal import JSON
internal import NetworkModel
internal import OutboundHTTP

protocol AccountList {
    /// For messages.
    var location: String { get }

    func accounts(_ kind: Credential.Kind) async throws -> [(name: String, role: String)]
    func setUser(_ name: String, password: String, role: Role) async throws
    /// - Returns: the token.
    func newToken(_ name: String, role: Role) async throws -> String
    func remove(_ kind: Credential.Kind, named name: String) async throws
}

/// Running servers notice a change by themselves.
struct FileAccounts: AccountList {
    let location: String

    func accounts(_ kind: Credential.Kind) throws -> [(name: String, role: String)] {
        let users: UsersFile = try UsersFile.read(path: location)
        for problem in users.problems { warn("\(location): \(problem)") }
        return users.credentials.filter { $0.kind == kind }.map { ($0.name, $0.role.rawValue) }
    }

    func setUser(_ name: String, password: String, role: Role) throws {
        try set(Credential.user(name, password: password, role: role))
    }

    func newToken(_ name: String, role: Role) throws -> String {
        let (credential, token) = try Credential.newToken(name, role: role)
        try set(credential)
        return token
    }

    func remove(_ kind: Credential.Kind, named name: String) throws {
        try UsersFile.edit(path: location) { users in
            guard users.contains(kind, named: name) else {
                throw CommandError("\(location) has no \(kind.rawValue) named \(name)")
            }
            return users.bytes(replacing: kind, named: name, with: nil)
        }
        if try UsersFile.read(path: location).credentials.isEmpty {
            warn("\(location) now has no user or token, and no server starts with it until you add one")
        }
    }

    private func set(_ credential: Credential) throws {
        try UsersFile.edit(path: location) {
            $0.bytes(replacing: credential.kind, named: credential.name, with: credential)
        }
    }
}

struct ServerAccounts: AccountList {
    let location: String
    let client: ServerClient

    func accounts(_ kind: Credential.Kind) async throws -> [(name: String, role: String)] {
        try await request("GET", "/users/json").elements.compactMap(\.object)
            .filter { $0["kind"]?.text == kind.rawValue }
            .map { ($0["name"]?.text ?? "", $0["role"]?.text ?? "") }
    }

    func setUser(_ name: String, password: String, role: Role) async throws {
        let user: JSONValue = .members(["password": .string(password), "role": .string(role.rawValue)])
        _ = try await request("PUT", path(.user, name), user)
    }

    func newToken(_ name: String, role: Role) async throws -> String {
        let response: JSONValue = try await request(
            "POST", path(.token, name), .members(["role": .string(role.rawValue)]))
        guard let token = response.object?["token"]?.text else { throw CommandError("\(location) has sent no token") }
        return token
    }

    func remove(_ kind: Credential.Kind, named name: String) async throws {
        _ = try await request("DELETE", path(kind, name))
    }

    private func path(_ kind: Credential.Kind, _ name: String) -> String {
        "/\(kind.rawValue)s/\(PercentCoding.encode(name))/json"
    }

    private func request(_ method: String, _ path: String, _ body: JSONValue? = nil) async throws -> JSONValue {
        let response: OutboundResponse
        do {
            response = try await client.send(method, path, body: body?.bytes(indent: 0) ?? [])
        } catch {
            throw CommandError("\(error); start the server, name it with --server URL, or edit a --users-file FILE")
        }
        if let refusal = client.refusal(of: response) { throw CommandError(refusal) }
        let json: JSONValue = (try? RelaxedJSON.parse(response.body, sizeMax: ServerClient.bodyBytesMax)) ?? .null
        if (200..<300).contains(response.status) { return json }
        let message: String? = json.object?["error"]?.object?["message"]?.text
        throw CommandError("\(location): \(message ?? "unexpected response with status \(response.status)")")
    }
}
