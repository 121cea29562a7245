// The two accounts that the first start creates.

internal import Bytes
internal import HTTPRouter
internal import Secrets

/// The raw value is the name of its file, and its key in a Kubernetes Secret.
package enum InitialCredential: String, CaseIterable, Sendable {
    case adminPassword = "admin-password"
    case readToken = "read-token"

    var accountName: String { self == .adminPassword ? "admin" : "read" }

    func randomSecret() -> String { self == .adminPassword ? Credential.randomPassword() : Credential.randomToken() }

    func credential(secret: String) throws(Credential.Invalid) -> Credential {
        switch self {
        case .adminPassword: try Credential.user(accountName, password: secret, role: .admin)
        case .readToken: try Credential.token(accountName, secret: secret, role: .read)
        }
    }

    /// The secret in the contents of its file. Errors never quote it.
    package func secret(in file: [UInt8]) throws -> String {
        let found = Array(lines(of: try utf8Text(file))).filter { !$0.isEmpty }
        guard found.count == 1 else { throw Credential.Invalid(description: "expected one line, found \(found.count)") }
        guard self == .adminPassword else { return try Secret.list(in: file)[0].text }
        let password = String(decoding: found[0], as: UTF8.self)
        try Credential.check(password: password)
        return password
    }
}
