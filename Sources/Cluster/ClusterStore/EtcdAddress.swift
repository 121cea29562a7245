// The endpoints, credentials and options of an etcd store: `https://[USER:PASSWORD@]HOST:PORT[,…][?NAME=VALUE[&…]]`.
// Error messages never quote text that may be part of a password.

internal import Bytes

/// The PEM files of a client certificate and its private key.
package struct CertificateFiles: Hashable, Sendable {
    let path: String
    let keyPath: String

    package init(path: String, keyPath: String) {
        self.path = path
        self.keyPath = keyPath
    }
}

package struct EtcdAddress: Hashable, Sendable {
    package struct User: Hashable, Sendable {
        package enum Password: Hashable, Sendable {
            case text(String)
            /// Read at each login, so that the password can be rotated without a restart.
            case file(String)
        }

        package let name: String
        package let password: Password
    }

    /// Compaction discards the history of all keys in an etcd, not only Weir's.
    package enum Compaction: String, Sendable {
        /// Only while the etcd has no other keys.
        case auto
        case on, off
    }

    /// `http://HOST:PORT` or `https://HOST:PORT`, at least one.
    package var endpoints: [String]
    /// PEM certificates to check https endpoints against; nil: those of the system.
    package var authoritiesFile: String?
    package var certificate: CertificateFiles?
    package var user: User?
    package var compaction = Compaction.auto

    private static let endpointCountMax = 32
    private static let parameterNames = ["ca", "cert", "key", "user", "password-file", "compact"]

    package init(endpoints: [String], authoritiesFile: String? = nil) {
        self.endpoints = endpoints
        self.authoritiesFile = authoritiesFile
    }

    init(_ text: String) throws(StoreFault) {
        let halves = text.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        let urls = halves[0].split(separator: ",", omittingEmptySubsequences: false)
        guard urls.count <= EtcdAddress.endpointCountMax else {
            throw StoreFault(.rejected, "at most \(EtcdAddress.endpointCountMax) etcd endpoints are allowed")
        }
        self.init(endpoints: [])
        for (index, url) in urls.enumerated() {
            guard let (endpoint, user) = EtcdAddress.endpoint(url) else {
                throw StoreFault(
                    .rejected,
                    "invalid etcd endpoint "
                        + "\(text.unicodeScalars.contains("@") ? "number \(index + 1)" : shown(url)); expected "
                        + "http://HOST:2379 or https://HOST:2379, optionally with a percent-encoded USER:PASSWORD@ "
                        + "before the host")
            }
            endpoints.append(endpoint)
            if let user { try set(user) }
        }
        if halves.count == 2 { try apply(try EtcdAddress.parameters(halves[1])) }
    }

    private mutating func set(_ new: User) throws(StoreFault) {
        guard user == nil || user == new else {
            throw StoreFault(.rejected, "the etcd store has conflicting credentials; specify one user")
        }
        user = new
    }

    private mutating func apply(_ parameters: [String: String]) throws(StoreFault) {
        func pair(_ first: String, _ second: String) throws(StoreFault) -> (String, String)? {
            if let one = parameters[first], let other = parameters[second] { return (one, other) }
            guard parameters[first] == nil, parameters[second] == nil else {
                throw StoreFault(.rejected, "the etcd parameters \(first) and \(second) must be used together")
            }
            return nil
        }
        guard let compaction = Compaction(rawValue: parameters["compact"] ?? "auto") else {
            throw StoreFault(.rejected, "the etcd parameter compact must be auto, on or off")
        }
        self.compaction = compaction
        authoritiesFile = parameters["ca"]
        certificate = try pair("cert", "key").map { CertificateFiles(path: $0, keyPath: $1) }
        if let (name, path) = try pair("user", "password-file") { try set(User(name: name, password: .file(path))) }
    }

    /// Values are taken literally. An `&` that no `NAME=` follows is part of a file name.
    private static func parameters(_ query: Substring) throws(StoreFault) -> [String: String] {
        var parameters: [String: String] = [:]
        var last: String?
        for item in query.split(separator: "&", omittingEmptySubsequences: false) {
            if let last, !item.contains("=") {
                parameters[last]? += "&" + item
                continue
            }
            let name = String(item.prefix { $0 != "=" })
            let value = item.dropFirst(name.count + 1)
            guard parameterNames.contains(name), !value.isEmpty, parameters[name] == nil else {
                throw StoreFault(
                    .rejected,
                    "unknown, empty or repeated etcd "
                        + "parameter\(query.unicodeScalars.contains("@") ? "" : " " + shown(name)); valid parameters: "
                        + "\(parameterNames.joined(separator: ", "))")
            }
            (parameters[name], last) = (String(value), name)
        }
        return parameters
    }

    /// nil unless the URL consists of scheme, optional credentials, host and port only.
    private static func endpoint(_ text: Substring) -> (url: String, user: User?)? {
        guard let scheme = ["http://", "https://"].first(where: { text.hasPrefix($0) }) else { return nil }
        var authority = text.dropFirst(scheme.count).dropLast(text.hasSuffix("/") ? 1 : 0)
        var user: User?
        if let at = authority.lastIndex(of: "@") {
            let parts = authority[..<at].split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(
                PercentCoding.decodeExactly)
            guard parts.count == 2, let name = parts[0], let password = parts[1], !name.isEmpty, !password.isEmpty
            else { return nil }
            user = User(name: name, password: .text(password))
            authority = authority[at...].dropFirst()
        }
        guard let colon = authority.lastIndex(of: ":"), colon > authority.startIndex,
            let port = UInt16(authority[authority.index(after: colon)...]), port > 0
        else { return nil }
        let host = authority[..<colon]
        let isBracketed = host.hasPrefix("[") && host.hasSuffix("]") && host.count > 2
        let isHost = host.utf8.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "-"), UInt8(ascii: "."), UInt8(ascii: "_"):
                true
            case UInt8(ascii: ":"), UInt8(ascii: "["), UInt8(ascii: "]"): isBracketed
            default: false
            }
        }
        return isHost ? (scheme + authority, user) : nil
    }
}
