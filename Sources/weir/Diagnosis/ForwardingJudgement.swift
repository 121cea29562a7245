// Findings about forwarding to other collectors, from the member `forwarding` of `/analyzer/json`.

internal import JSON

extension ServerJudgement {
    package static func forwardingFindings(before: ServerLook, now: ServerLook) -> [Finding] {
        loop(before: before, now: now) + collectorFindings(before: before, now: now)
    }

    private static func loop(before: ServerLook, now: ServerLook) -> [Finding] {
        let figure = "ingest.refused.forwarding_loop"
        let count = now.figure(figure)
        guard count > 0 else { return [] }
        let sources = now.rejected.filter { $0.reason == "forwarding_loop" }.map(\.source)
        return [
            Finding(
                weight: count > before.figure(figure) ? .fault : .hint,
                what:
                    """
                    Rejected \(counted(count, "datagram")) from \(listed(sources)) that had just been forwarded: a \
                    forwarding loop.
                    """,
                advice: "Forward in one direction only, and let each agent reach Weir by one path.")
        ]
    }

    private static func collectorFindings(before: ServerLook, now: ServerLook) -> [Finding] {
        now.forwarding.flatMap { collector -> [Finding] in
            let name = harmless(collector["name"]?.text ?? "?")
            let kind = collector["kind"] == .string("tenant") ? "tenant" : "collector"
            let earlier = before.forwarding.first { $0["name"] == collector["name"] && $0["kind"] == collector["kind"] }
            func finding(_ counter: String, _ reason: String, advice: String) -> Finding? {
                let count = collector.number(counter)
                let isOngoing = count > earlier?.number(counter) ?? count
                guard count > 0 else { return nil }
                return Finding(
                    weight: isOngoing ? .fault : .hint,
                    what:
                        """
                        \(counted(count, "datagram")) not forwarded to \(kind) \
                        \(name)\(isOngoing ? ", ongoing" : ""): \(reason).
                        """,
                    advice: advice)
            }
            let failure = collector["error"]?.text.map {
                Finding.fault(
                    "Forwarding to \(kind) \(name) fails: \(harmless($0, lengthMax: 400)).",
                    advice: "Check its address and port, that the collector is running, and the firewalls on the way.")
            }
            return [
                failure,
                kind == "tenant"
                    ? finding("looped", "there is a forwarding loop", advice: "Forward in one direction only.") : nil,
                finding(
                    "dropped", "the forwarding queue was full",
                    advice: "Forward to fewer collectors, give the process more CPU, or add ingest nodes."),
            ].compactMap { $0 }
        }
    }
}
