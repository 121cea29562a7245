// Routes that list and change users and tokens.

internal import Clocks
internal import DataFiles
internal import HTTPRouter
internal import JSON
internal import Supervision
internal import Transport

extension AccessRoutes {
    var accountRoutes: [Route] { [listAccounts, setUser, newToken, removal(of: .user), removal(of: .token)] }

    private static let name = Route.Parameter("name", "Name of the user or token.", example: "alice")
    private static let roleSchema: String = #""role":{"type":"string","enum":["read","write","protect","admin"]}"#
    private static let problems: [Int: String] = [
        400: "invalid name, password or role", 409: "the server has a users file, or too many accounts",
        503: "the store is unavailable",
    ]

    private var listAccounts: Route {
        Route(
            .get, "/users/json", needs: .admin, group: AccessRoutes.group, summary: "List users and tokens",
            details: "Their `name`, `kind` and `role`.", answer: .json(schema: AccessRoutes.objects),
            problems: [503: "the store is unavailable"]
        ) { _ in
            await policy.accounts.catchUp()
            guard let users = policy.users else { throw HTTPProblem(503, "the store cannot be read; see the log") }
            return list(users.credentials) { credential, json in
                json.member("name", credential.name)
                json.member("kind", credential.kind.rawValue)
                json.member("role", credential.role.rawValue)
            }
        }
    }

    private var setUser: Route {
        Route(
            .put, "/users/{name}/json", needs: .admin, group: AccessRoutes.group, summary: "Add or replace a user",
            details: "A password has at least 12 characters. Replacing a user ends their sessions.",
            pathParameters: [AccessRoutes.name],
            requestSchema: """
                {"type":"object","required":["password","role"],"properties":{"password":{"type":"string"},\
                \(AccessRoutes.roleSchema)},"example":{"password":"choose your own password","role":"read"}}
                """,
            answer: .nothing, problems: AccessRoutes.problems, state: state(of: .user)
        ) { request in
            let name: String = request.parameter("name")
            let role: Role = try role(in: request)
            let password: String = AccessRoutes.texts(in: request)["password"] ?? ""
            let user: Credential = try await onFileThread {
                try AccessRoutes.validated { try Credential.user(name, password: password, role: role) }
            }
            try await store(.user, named: name, user)
            return HTTPResponse(status: 204)
        }
    }

    private var newToken: Route {
        Route(
            .post, "/tokens/{name}/json", needs: .admin, group: AccessRoutes.group, summary: "Add or replace a token",
            details: "Only this response shows the `token`.", pathParameters: [AccessRoutes.name],
            requestSchema: """
                {"type":"object","required":["role"],"properties":{\(AccessRoutes.roleSchema)},\
                "example":{"role":"read"}}
                """,
            answer: .json(schema: #"{"type":"object","properties":{"token":{"type":"string"}}}"#),
            problems: AccessRoutes.problems, state: state(of: .token)
        ) { request in
            let name: String = request.parameter("name")
            let role: Role = try role(in: request)
            let (credential, token) = try AccessRoutes.validated { try Credential.newToken(name, role: role) }
            try await store(.token, named: name, credential)
            return .json(indent: indent) { json in json.object { $0.member("token", token) } }
        }
    }

    private func removal(of kind: Credential.Kind) -> Route {
        Route(
            .delete, "/\(kind.rawValue)s/{name}/json", needs: .admin, group: AccessRoutes.group,
            summary: "Remove a \(kind.rawValue)", pathParameters: [AccessRoutes.name], answer: .nothing,
            problems: [404: "not found", 409: "the server has a users file", 503: "the store is unavailable"],
            state: state(of: kind)
        ) { request in
            try await store(kind, named: request.parameter("name"), nil)
            return HTTPResponse(status: 204)
        }
    }

    /// The audit log gets the role.
    private func state(of kind: Credential.Kind) -> Route.State {
        { request in
            let credential: Credential? = policy.users?.credential(kind, named: request.parameter("name"))
            return credential.map { .string($0.role.rawValue) } ?? .null
        }
    }

    private func role(in request: RouteRequest) throws(HTTPProblem) -> Role {
        guard let role = AccessRoutes.texts(in: request)["role"].flatMap(Role.init) else {
            throw .badRequest("expected a JSON object whose role is read, write, protect or admin")
        }
        return role
    }

    private static func validated<Value>(_ make: () throws -> Value) throws -> Value {
        do {
            return try make()
        } catch let invalid as Credential.Invalid {
            throw HTTPProblem.badRequest(invalid.description)
        }
    }

    /// - Parameter credential: nil removes it.
    private func store(_ kind: Credential.Kind, named name: String, _ credential: Credential?) async throws {
        if let path = policy.configuration.usersPath {
            throw HTTPProblem(409, "this server has a users file: run weir \(kind.rawValue) with --users-file \(path)")
        }
        do {
            try await JobClock.machine.withStoreLimit {
                try await policy.accounts.update { try $0.set(kind, named: name, to: credential) }
            }
        } catch {
            let failure: String =
                credential == nil
                ? "failed to remove the \(kind.rawValue), which may still be valid"
                : "failed to store the \(kind.rawValue)"
            throw error as? HTTPProblem ?? HTTPProblem(503, "\(failure): \(error)")
        }
    }
}
