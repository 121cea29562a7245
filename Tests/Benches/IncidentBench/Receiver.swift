// The webhook that gets Weir's messages in the format `json`.

import JSON
import Notifications

struct Message {
    struct Condition {
        let agent: String?, node: String?, ifIndex: UInt32?
        /// Problems of traffic have one, and those of a link's status do not.
        let hasDirection: Bool
    }

    let time: Double
    let isFiring: Bool
    let id: String, name: String, severity: String, summary: String
    /// By Weir's clock. Unit: seconds since the Unix epoch.
    let start: Double
    let conditions: [Condition]
    /// Whether the same text has arrived before.
    let isRepetition: Bool
}

final class Receiver {
    private let events: [ReceiverEvent]
    private var texts: Set<String> = []
    private(set) var messages: [Message] = []

    init(_ events: [ReceiverEvent]) { self.events = events }

    func receive(_ text: String, at time: Double) -> (error: DeliveryError?, delay: Double) {
        let event = events.first { $0.start <= time && time < $0.end }
        let seconds = event?.seconds ?? 0
        if event?.kind == .outage { return (DeliveryError(description: "connection refused"), 0) }
        if event?.kind == .rateLimit {
            return (DeliveryError(description: "HTTP status 429", retryAfterSeconds: Int(seconds)), 0)
        }
        let body = try? RelaxedJSON.parse(Array(text.utf8), sizeMax: 1 << 20).object
        func string(_ value: JSONValue?) -> String? { if case .string(let string)? = value { string } else { nil } }
        var conditions: [Message.Condition] = []
        var start = 0.0
        if case .number(let milliseconds)? = body?["start"] { start = milliseconds / 1_000 }
        if case .array(let listed)? = body?["conditions"] {
            conditions = listed.map { $0.object?["labels"]?.object }.map { labels in
                Message.Condition(
                    agent: string(labels?["agent"]), node: string(labels?["node"]),
                    ifIndex: string(labels?["dataSource"]).flatMap { UInt32($0) },
                    hasDirection: labels?["direction"] != nil)
            }
        }
        messages.append(
            Message(
                time: time, isFiring: string(body?["status"]) != "resolved", id: string(body?["id"]) ?? "",
                name: string(body?["name"]) ?? "",
                severity: string(body?["severity"]) ?? "", summary: string(body?["summary"]) ?? "", start: start,
                conditions: conditions,
                isRepetition: !texts.insert(text).inserted))
        return (event?.kind == .timeout ? DeliveryError(description: "timeout") : nil, seconds)
    }
}
