// Users, tokens and sessions as they are stored: one JSON document that has hashes and no secret.

internal import Bytes
internal import HTTPRouter
internal import JSON
internal import ResponseCodes

struct Accounts: Sendable {
    struct Session: Equatable, Sendable {
        let user: String
        /// Unit: seconds since the Unix epoch.
        let expiry: Int
    }

    /// With the longest names, these limits keep the document within one value of any store.
    static let credentialsMax: Int = 1000, sessionsMax: Int = 1500
    /// So that one user's logins do not end the sessions of others.
    static let sessionsPerUserMax: Int = 50
    private static let supersededMax: Int = 16
    private static let bytesMax: Int = 1 << 20

    private(set) var users = UsersFile()
    /// By `SessionCookie.identifier`.
    private(set) var sessions: [String: Session] = [:]
    /// What each `InitialCredential` was when it was last applied. Only another value is applied again, so a changed
    /// password stays changed and a removed account stays removed.
    private(set) var initial: [InitialCredential: Credential] = [:]
    /// Earlier values of `initial`. They may have leaked, and another coordinator may still have their files.
    private(set) var superseded: [Credential] = []

    mutating func setInitial(_ kind: InitialCredential, to credential: Credential) {
        guard let previous = initial.updateValue(credential, forKey: kind) else { return }
        superseded = Array((superseded + [previous]).suffix(Accounts.supersededMax))
    }

    /// - Parameter credential: nil removes it.
    mutating func set(_ kind: Credential.Kind, named name: String, to credential: Credential?) throws {
        let exists: Bool = users.contains(kind, named: name)
        guard exists || credential != nil else {
            throw HTTPProblem.notFound("there is no \(kind.rawValue) named \(name)")
        }
        guard exists || users.credentials.count < Accounts.credentialsMax else {
            throw HTTPProblem(
                409, "the limit of \(Accounts.credentialsMax) users and tokens is reached; remove one",
                code: .limitReached, parameters: ["limit": Accounts.credentialsMax])
        }
        users = try UsersFile(users.bytes(replacing: kind, named: name, with: credential))
    }

    /// Beyond a limit, the oldest session ends.
    mutating func setSession(_ identifier: String, to session: Session?) {
        sessions[identifier] = nil
        guard let session else { return }
        let start: Int = session.expiry - SessionCookie.lifetimeSeconds
        sessions = sessions.filter { $0.value.expiry > start }
        makeRoom(among: sessions.filter { $0.value.user == session.user }, limit: Accounts.sessionsPerUserMax)
        makeRoom(among: sessions, limit: Accounts.sessionsMax)
        sessions[identifier] = session
    }

    private mutating func makeRoom(among candidates: [String: Session], limit: Int) {
        guard candidates.count >= limit else { return }
        if let oldest = candidates.min(by: { $0.value.expiry < $1.value.expiry }) { sessions[oldest.key] = nil }
    }
}

// MARK: The stored form

extension Accounts {
    /// Throws rather than skip anything, because the next change would delete it.
    init(stored bytes: [UInt8]) throws {
        let damage = Credential.Invalid(
            description: "the stored accounts are damaged; restore them, or delete `accounts` from the store")
        guard let document = (try? RelaxedJSON.parse(bytes, sizeMax: Accounts.bytesMax))?.object,
            document["version"] == .number(1), case .string(let lines)? = document["credentials"],
            let storedInitial = document["initial"]?.object, let storedSessions = document["sessions"]?.object
        else { throw damage }
        users = try UsersFile(Array(lines.utf8))
        guard users.problems.isEmpty else { throw damage }
        for member in storedInitial.members {
            guard let kind = InitialCredential(rawValue: member.name), case .string(let line) = member.value
            else { throw damage }
            initial[kind] = try Credential(line: line)
        }
        guard case .string(let supersededLines)? = document["superseded"] else { throw damage }
        superseded = try supersededLines.split(separator: "\n").map { try Credential(line: String($0)) }
        for member in storedSessions.members {
            guard case .string(let user)? = member.value.object?["user"],
                case .number(let number)? = member.value.object?["expiry"], let expiry = Int(exactly: number)
            else { throw damage }
            sessions[member.name] = Session(user: user, expiry: expiry)
        }
    }

    var stored: [UInt8] {
        var storedInitial = JSONObject()
        for kind in InitialCredential.allCases {
            if let credential = initial[kind] { storedInitial.set(kind.rawValue, .string(credential.line)) }
        }
        var storedSessions = JSONObject()
        for (identifier, session) in Array(sessions).ordered(by: { $0.key < $1.key }) {
            var object = JSONObject()
            object.set("user", .string(session.user))
            object.set("expiry", .number(Double(session.expiry)))
            storedSessions.set(identifier, .object(object))
        }
        var document = JSONObject()
        document.set("version", .number(1))
        document.set("credentials", .string(users.credentials.map { $0.line + "\n" }.joined()))
        document.set("initial", .object(storedInitial))
        document.set("superseded", .string(superseded.map { $0.line + "\n" }.joined()))
        document.set("sessions", .object(storedSessions))
        return JSONValue.object(document).bytes(indent: 0)
    }
}
