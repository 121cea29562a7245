// The settings for which an empty value is an error. Their defaults protect less than the values that users give them,
// and an empty value is usually an unset variable in a script or a manifest.

extension Setting {
    var rejectsEmptyValue: Bool { Self.protectiveNames.contains(name) }

    static let protectiveNames: Set<String> = [
        // A file may have any of the others.
        "config",
        // Authentication and authorization
        "users.file", "admin.token.file", "anonymous.write", "http.readonly", "apps.bgp",
        "auth.proxy", "auth.proxy.user.header", "auth.proxy.groups.header", "auth.proxy.roles",
        "auth.proxy.default.role", "credentials.kubernetes", "cluster.secret.file", "cluster.secret.kubernetes",
        // Credentials for other servers
        "token.file", "netbox.token.file", "workloads.kubernetes.token.file", "history.bucket.credentials.file",
        "snmp.credentials", "snmp.authpasswd", "snmp.privpasswd",
        // TLS
        "http.tls.cert", "http.tls.key", "cluster.tls.cert", "cluster.tls.key", "cluster.tls.ca",
        "notify.cert", "notify.key", "notify.ca", "server.ca", "netbox.ca.file", "workloads.kubernetes.ca.file",
        // Allow lists
        "sflow.allow", "sflow.allow.agents", "snmp.allow", "apps.hosts",
        // Listening addresses
        "sflow.address", "http.hostname", "cluster.hostname", "bgp.address",
    ]
}
