// Findings about the sFlow allow lists and about access to the API and the cluster port.

package import JSON

extension ServerJudgement {
    package static func securityFindings(before: ServerLook, now: ServerLook) -> [Finding] {
        let lists = [
            ("source_not_allowed", "UDP source address", "--sflow-allow"),
            ("agent_not_allowed", "agent address", "--sflow-allow-agents"),
        ]
        let rejections = lists.compactMap { reason, address, option -> Finding? in
            let figure = "ingest.refused.\(reason)"
            let total = now.figure(figure)
            guard total > 0 else { return nil }
            let devices = now.rejected.filter { $0.reason == reason }.sorted { $0.datagrams > $1.datagrams }.map(
                \.description)
            return .fault(
                "Rejected \(counted(total, "datagram")) whose \(address) is not in \(option)"
                    + (total > before.figure(figure) ? ", and more are arriving" : "")
                    + (devices.isEmpty ? "." : ": \(listed(devices, most: 10))."),
                advice:
                    "If these are your devices, add them to \(option) and restart the process that receives sFlow. "
                    + "Otherwise block them in a firewall.")
        }
        return rejections + now.warnings.map { .hint($0, advice: "See the security page of the manual.") }
    }

    /// These are hints, because a firewall or a network policy may protect the port.
    /// - Parameter security: the body of `/cluster/security/json`; nil for a single server.
    package static func clusterPortFindings(security: JSONValue?) -> [Finding] {
        let risk = "anyone who reaches it can join the cluster, and change definitions and BGP announcements."
        switch security?["clusterPort"]?.text {
        case "open":
            let advice =
                "Give all nodes the same --cluster-secret-file, or use cluster TLS. On Kubernetes, add the component "
                + "cluster-secret, or set clusterSecret.generate with Helm. The security page of the manual has the "
                + "steps for a running cluster."
            return [.hint("The cluster port is open: \(risk)", advice: advice)]
        case "optionalSecret":
            let advice = "Once all nodes have the secret, remove cluster.secret.optional from each and restart it."
            return [.hint("The cluster port is open, because its secret is optional: \(risk)", advice: advice)]
        default:
            return []
        }
    }
}

extension Finding {
    package static func denied(_ server: String, hasToken: Bool) -> Finding {
        .fault(
            hasToken ? "\(server) rejects the token." : "\(server) requires authentication.",
            advice: "Create a token with `weir token add doctor --role read --users-file FILE > doctor.token`, and run "
                + "`weir doctor --token-file doctor.token`.")
    }

    package static func untrusted(_ server: String, why: String) -> Finding {
        .fault(
            "The TLS handshake with \(server) failed: \(why).",
            advice: "Use a host name from the server's certificate, and --server-ca FILE if a private CA has signed it."
        )
    }
}
