// Findings about the sFlow allow lists and about access to the API.

internal import JSON
internal import ResponseCodes

/// An element of `/warnings/json?codes=true`.
struct ServerWarning: Sendable {
    /// nil for a code that this program does not know.
    let code: WarningCode?
    let text: String
    let member: String?

    init?(_ json: JSONValue) {
        guard let text = json["text"]?.text else { return nil }
        self.text = harmless(text, lengthMax: 400)
        member = json["member"]?.text
        code = json["code"]?.text.flatMap(WarningCode.init(rawValue:))
    }
}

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
        return rejections + now.warnings.map(finding(of:))
    }

    /// A real recovery that stays silent misses every incident.
    private static func finding(of warning: ServerWarning) -> Finding {
        if warning.code == .suspectDefinition {
            // A rule that lacks `force` is not advertised.
            return Finding(
                weight: warning.member == "force" ? .fault : .hint, what: warning.text,
                advice: "Check the rule in /bgp/flow/json. Releases up to 0.7 left out an address that was null.")
        }
        return warning.code == .unpromotedCopy
            ? .fault(
                warning.text, advice: "During a restore drill this is intended. See the backup page of the manual.")
            : .hint(warning.text, advice: "See the security page of the manual.")
    }
}

extension Finding {
    package static func denied(_ server: String, hasToken: Bool) -> Finding {
        .fault(
            hasToken ? "\(server) rejects the token." : "\(server) requires authentication.",
            advice: "Run it as the server's user (for a packaged service, `sudo -u weir weir doctor`), or with "
                + "--token-file and the file read-token from the server's data directory. With a users file, create a "
                + "token with `weir token add doctor --role read --users-file FILE`.")
    }

    package static func untrusted(_ server: String, why: String) -> Finding {
        .fault(
            "The TLS handshake with \(server) failed: \(why).",
            advice: "Use a host name from the server's certificate, and --server-ca FILE if a private CA has signed it."
        )
    }
}
