// Sessions of the console. A cookie is `NAME.RANDOM`, and the store has only its hash, so reading the store gives no
// session. The hash also covers the user's password hash, so a new password ends all sessions.

internal import Bytes
internal import Transport

enum SessionCookie {
    /// A working day with overtime.
    static let lifetimeSeconds = 12 * 3600
    private static let prefix = "weir_session="
    /// Browsers send one cookie for each matching path.
    private static let countMax = 4

    static func newValue(for user: Credential) -> String {
        "\(user.name.utf8.map { "%" + [$0].hexadecimal }.joined()).\(Cryptography.randomBytes(32).hexadecimal)"
    }

    /// The user whom a cookie claims to be of.
    static func userName(in value: String) -> String? { PercentCoding.decode(value.prefix { $0 != "." }) }

    /// The key of the session in the store.
    static func identifier(of value: String, user: Credential) -> String {
        Cryptography.sha256("\(user.hash):\(value)").hexadecimal
    }

    /// HTTP/2 may split the cookies over several fields (RFC 9113, section 8.2.3).
    static func values(in headers: HTTPHeaderFields) -> [String] {
        let cookies = headers.values("cookie").joined(separator: ";").unicodeScalars.split { $0 == ";" || $0 == " " }
            .map(Substring.init)
        return cookies.filter { $0.hasPrefix(prefix) }.prefix(countMax).map { String($0.dropFirst(prefix.count)) }
    }

    /// Without `Path` the cookie applies to the directory of `/login`, which is correct behind any path prefix.
    /// - Parameter value: nil deletes the cookie.
    static func header(_ value: String?, isSecure: Bool) -> String {
        "\(prefix)\(value ?? ""); Max-Age=\(value == nil ? 0 : lifetimeSeconds); HttpOnly; SameSite=Lax"
            + (isSecure ? "; Secure" : "")
    }
}
