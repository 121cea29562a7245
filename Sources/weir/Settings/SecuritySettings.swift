// Settings for authentication, TLS, the cluster secret and the sFlow allow lists.

package import Bytes

/// The roles of the API, as settings name them.
package enum RoleName: String, CaseIterable, Sendable {
    case read, write, protect, admin
}

/// What `weir user` and `weir token` do.
package enum CredentialAction: String, CaseIterable, Sendable {
    case add, list, remove
}

/// Read like the members of `SettingKeys`: `settings.usersFile`.
package final class SecurityKeys: Sendable {
    package static let shared = SecurityKeys()

    package let usersFile = SettingKey<String?>(
        "users.file", .optional(.file), default: nil, for: [.serve, .coordinator, .user, .token],
        help: "File that replaces the stored users and tokens, reloaded when it changes; everyone then logs in")
    package let anonymousRead = SettingKey<Bool>(
        "anonymous.read", .boolean, default: false, for: [.serve, .coordinator],
        help: "Give requests without credentials the role read, as a demo does by default")
    package let anonymousWrite = SettingKey<[AddressPrefix]>(
        "anonymous.write", .list(of: .addressPrefix), default: [], for: [.serve, .coordinator],
        help: "Networks whose requests have the role write without credentials, for scripts that cannot send a token")
    package let credentialsKubernetes = SettingKey<String?>(
        "credentials.kubernetes", .optional(.text), default: nil, for: [.serve, .coordinator],
        help: "Kubernetes Secret with the keys admin-password and read-token, which are generated if they are missing")
    package let adminTokenFile = SettingKey<String?>(
        "admin.token.file", .optional(.file), default: nil, for: [.serve, .coordinator],
        help: "File with a token that has the role admin")
    package let authProxy = SettingKey<[AddressPrefix]>(
        "auth.proxy", .list(of: .addressPrefix), default: [], for: [.serve, .coordinator],
        help: "Addresses of single sign-on proxies whose user and group headers are trusted")
    package let authProxyUserHeader = SettingKey<String>(
        "auth.proxy.user.header", .text, default: "X-Forwarded-User", for: [.serve, .coordinator],
        help: "Header with the user name")
    package let authProxyGroupsHeader = SettingKey<String>(
        "auth.proxy.groups.header", .text, default: "X-Forwarded-Groups", for: [.serve, .coordinator],
        help: "Header with the user's groups")
    package let authProxyGroupsSeparator = SettingKey<Unicode.Scalar?>(
        "auth.proxy.groups.separator", .optional(.separator), default: nil, for: [.serve, .coordinator],
        help: "Character between the groups; defaults to a vertical bar for X-authentik-groups, and otherwise a comma")
    package let authProxyRoles = SettingKey<[String]>(
        "auth.proxy.roles", .list(of: .groupRole), default: [], for: [.serve, .coordinator],
        help: "Roles of the proxy's groups, such as noc=protect,dev=write; the highest applies")
    package let authProxyDefaultRole = SettingKey<String>(
        "auth.proxy.default.role", .roleOrNone, default: "read", for: [.serve, .coordinator],
        help: "Role of the proxy's users who are in none of these groups")
    package let httpTLSCert = SettingKey<String?>(
        "http.tls.cert", .optional(.file), default: nil, for: [.serve, .coordinator],
        help: "Certificate chain (PEM), reloaded when it changes; the HTTP port then serves only HTTPS")
    package let httpTLSKey = SettingKey<String?>(
        "http.tls.key", .optional(.file), default: nil, for: [.serve, .coordinator],
        help: "Private key (PEM) of the HTTPS certificate")
    package let clusterSecretFile = SettingKey<String?>(
        "cluster.secret.file", .optional(.file), default: nil, for: [.coordinator, .worker, .ingest],
        help:
            """
            File with the secret that authenticates all nodes and encrypts their traffic; further lines are accepted \
            too, for rotation
            """
    )
    package let clusterSecretKubernetes = SettingKey<String?>(
        "cluster.secret.kubernetes", .optional(.text), default: nil, for: [.coordinator],
        help: "Kubernetes Secret whose key `secret` is generated if it is missing, and copied to cluster.secret.file")
    package let sflowAllow = SettingKey<[AddressPrefix]>(
        "sflow.allow", .list(of: .addressPrefix), default: [], for: [.serve, .ingest],
        help: "Accept sFlow only from these UDP source addresses")
    package let sflowAllowAgents = SettingKey<[AddressPrefix]>(
        "sflow.allow.agents", .list(of: .addressPrefix), default: [], for: [.serve, .ingest],
        help: "Accept only datagrams with these agent addresses; also works where NAT or a NodePort rewrites the source"
    )

    package let credentialAction = SettingKey<CredentialAction?>(
        "action", .optional(.choice), default: nil, for: [.user, .token], scope: .commandLineOnly,
        help: "Action to perform; usually given as the first argument")
    package let credentialName = SettingKey<String?>(
        "account", .optional(.text), default: nil, for: [.user, .token], scope: .commandLineOnly,
        help: "Name of the user or token; usually given as the second argument")
    package let role = SettingKey<RoleName?>(
        "role", .optional(.choice), default: nil, for: [.user, .token], scope: .commandLineOnly,
        help: "Role to grant; each includes those before it")
    package let passwordStdin = SettingKey<Bool>(
        "password.stdin", .boolean, default: false, for: [.user], scope: .commandLineOnly,
        help: "Read the password from standard input instead of prompting for it")
    package let tokenFile = SettingKey<String?>(
        "token.file", .optional(.file), default: nil,
        for: [.doctor, .app, .user, .token, .definitions, .backup, .promote],
        help: "File with an API token for the server")
    package let serverCA = SettingKey<String?>(
        "server.ca", .optional(.file), default: nil,
        for: [.doctor, .app, .user, .token, .definitions, .backup, .promote],
        help: "CA certificates (PEM) for an HTTPS server; defaults to the system trust store")

    var group: SettingGroup {
        SettingGroup(
            "Security", credentialAction, credentialName, role, passwordStdin, usersFile, anonymousRead, anonymousWrite,
            credentialsKubernetes, adminTokenFile, httpTLSCert,
            httpTLSKey, authProxy, authProxyUserHeader, authProxyGroupsHeader, authProxyGroupsSeparator,
            authProxyRoles, authProxyDefaultRole, clusterSecretFile,
            clusterSecretKubernetes, sflowAllow, sflowAllowAgents, tokenFile, serverCA)
    }
}

extension SettingKind where Value == Unicode.Scalar {
    fileprivate static var separator: SettingKind {
        SettingKind(
            expected: "one character", placeholder: "CHAR",
            parse: { $0.utf8.count == 1 ? $0.unicodeScalars.first : nil }, format: { String($0) })
    }
}

extension Command {
    func securityConflicts(in settings: Settings) -> [String] {
        var conflicts: [String] = []
        if (settings.httpTLSCert == nil) != (settings.httpTLSKey == nil) {
            conflicts.append("http.tls.cert and http.tls.key require each other")
        }
        if settings.clusterSecretKubernetes != nil, settings.clusterSecretFile == nil {
            conflicts.append("cluster.secret.kubernetes requires cluster.secret.file, to which the secret is copied")
        }
        if !settings.authProxyRoles.isEmpty, settings.authProxy.isEmpty {
            conflicts.append("auth.proxy.roles requires auth.proxy")
        }
        if [.doctor, .app, .user, .token, .definitions, .backup, .promote].contains(self),
            hasCredentials(settings.server)
        {
            conflicts.append("server: the URL must not contain credentials; use --token-file FILE")
        }
        guard self == .user || self == .token else { return conflicts }
        let action = settings.credentialAction ?? .list
        let command = "weir \(rawValue) \(action.rawValue)"
        if action != .list, settings.credentialName == nil { conflicts.append("\(command): expected a name") }
        if action == .add, settings.role == nil {
            conflicts.append("\(command): expected --role read, write, protect or admin")
        }
        return conflicts
    }
}

extension SettingKind where Value == String {
    fileprivate static var roleOrNone: SettingKind {
        let words = ["none"] + RoleName.allCases.map(\.rawValue)
        return SettingKind(
            expected: enumeration(of: words), placeholder: "ROLE", parse: { words.contains($0) ? $0 : nil },
            format: { $0 })
    }

    fileprivate static var groupRole: SettingKind {
        SettingKind(
            expected: "GROUP=ROLE with the role read, write, protect or admin", placeholder: "GROUP=ROLE",
            parse: { text in
                guard let equals = text.lastIndex(of: "="), equals > text.startIndex else { return nil }
                return RoleName(rawValue: String(text[equals...].dropFirst())) == nil ? nil : text
            }, format: { $0 })
    }
}

extension SettingKind where Value == AddressPrefix {
    static var addressPrefix: SettingKind {
        SettingKind(
            expected: "an address or a prefix such as 192.0.2.0/24 or 2001:db8::/32", placeholder: "PREFIX",
            parse: { AddressPrefix(exactly: $0) },
            format: { $0.description }
        ).explaining { AddressPrefix.hostBitsProblem(in: $0) }
    }
}
