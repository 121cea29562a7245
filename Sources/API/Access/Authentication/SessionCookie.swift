// Sessions of the console. The server stores nothing: a cookie is `NAME.EXPIRY.SIGNATURE`. The signature also covers
// the user's password hash, so a new password ends all sessions, and neither the key nor the users file alone is enough
// to forge one.

internal import Bytes
internal import Secrets
internal import Transport

enum SessionCookie {
    /// A working day with overtime.
    static let lifetimeSeconds = 12 * 3600
    private static let prefix = "weir_session="
    /// Browsers send one cookie for each matching path.
    private static let countMax = 4

    static func value(for user: Credential, expiry: Int, key: [UInt8]) -> String {
        let signature = Cryptography.hmac("\(user.name):\(expiry):\(user.hash)", key: key).hexadecimal
        return "\(user.name.utf8.map { "%" + [$0].hexadecimal }.joined()).\(expiry).\(signature)"
    }

    static func user(of value: String, in users: UsersFile, now: Int, key: [UInt8]) -> Credential? {
        let parts = value.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, let user = PercentCoding.decode(parts[0]).flatMap(users.user),
            let expiry = Int(parts[1]), now < expiry
        else { return nil }
        return isEqualInConstantTime(Array(value.utf8), Array(self.value(for: user, expiry: expiry, key: key).utf8))
            ? user : nil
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
