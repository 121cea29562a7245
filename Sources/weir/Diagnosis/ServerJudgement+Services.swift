// Findings about what the server does with its data: background jobs, the history directory and notifications.

package import JSON

extension ServerJudgement {
    /// Only failures that both looks show, because most jobs succeed when they are retried.
    static func jobFindings(before: ServerLook, now: ServerLook) -> [Finding] {
        (now.jobs?.object?.members ?? []).compactMap { job in
            guard before.jobs?[job.name]?["error"]?.text != nil, let error = message(job.value["error"]) else {
                return nil
            }
            return .fault(
                "The background job \(harmless(job.name)) fails: \(error).",
                advice: "Remove the cause. Weir retries the job, and logs its recovery.")
        }
    }

    /// - Parameters: bodies of `/history/json` and `/notification/json`; nil where a path is not served.
    package static func serviceFindings(history: JSONValue?, destinations: JSONValue?) -> [Finding] {
        var findings: [Finding] = []
        if let error = message(history?["diskError"]) { findings.append(diskFinding(error)) }
        if let error = message(history?["bucketError"]) {
            findings.append(
                .fault(
                    "The history bucket fails: \(error).",
                    advice: "Check its address, credentials, quota and lifecycle rules. "
                        + "Remove no worker until it has recovered."))
        }
        if let warning = message(history?["bucketWarning"]) {
            findings.append(
                .hint(
                    "The history bucket is shared: \(warning).",
                    advice: "Unless one replaces the other, give each its own prefix in --history-bucket."))
        }
        for destination in destinations?.object?.members ?? [] {
            guard let error = message(destination.value["state"]?["lastError"]) else { continue }
            let name = harmless(destination.name)
            findings.append(
                .fault(
                    "The last notification to \(name) failed: \(error).",
                    advice: "Check the receiver, then test it with POST /notification/\(name)/test/json."))
        }
        return findings
    }

    private static func diskFinding(_ error: String) -> Finding {
        let urgency: String = "before a restart, which loses what could not be written."
        guard error.firstRange(of: " needs access to ") != nil else {
            return .fault("The history's disk is failing: \(error).", advice: "Free or repair the disk \(urgency)")
        }
        return .fault(
            "The history cannot be stored: \(error).",
            advice: "Give the directory and its files to that user with chown -R \(urgency)")
    }

    private static func message(_ error: JSONValue?) -> String? { error?.text.map { harmless($0, lengthMax: 400) } }
}
