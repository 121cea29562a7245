// An alert as an Adaptive Card, for the webhook of a Microsoft Teams workflow.

internal import Definitions
internal import JSON

extension Incident {
    /// Teams limits a message to about 28 kB of UTF-16, and a card has up to eleven lines.
    private static let cardLineBytesMax = 512

    func teamsMessage(_ status: AlertStatus) -> JSONValue {
        let heading = Incident.paragraph(title(status), style: ["weight": "Bolder", "color": cardColor(status)])
        let lines = ([summary] + details(status)).map { Incident.paragraph($0) }
        let link = JSONObject(["type": "Action.OpenUrl", "title": "Open in Weir", "url": url])
        let card = JSONObject([
            "$schema": .string("http://adaptivecards.io/schemas/adaptive-card.json"),
            "type": .string("AdaptiveCard"),
            "version": .string("1.2"),
            "body": .array([heading] + lines),
            "actions": .array([.object(link)]),
            "msteams": .object(JSONObject(["width": "Full"])),
        ])
        let attachment = JSONObject([
            "contentType": .string("application/vnd.microsoft.card.adaptive"),
            "contentUrl": .null,
            "content": .object(card),
        ])
        return .object(JSONObject(["type": .string("message"), "attachments": .array([.object(attachment)])]))
    }

    private func cardColor(_ status: AlertStatus) -> String {
        guard status != .resolved else { return "Good" }
        return switch severity {
        case .info: "Default"
        case .warning: "Warning"
        case .critical: "Attention"
        }
    }

    /// Unlike a `TextBlock`, a `TextRun` is not Markdown, so a port's name cannot become a link. A zero-width space
    /// after the opening character also disables `{{DATE(…)}}` and the `<at>` of a mention.
    private static func paragraph(_ text: String, style: [String: String] = [:]) -> JSONValue {
        let inert = text.singleLine.unicodeScalars.map { "{<".unicodeScalars.contains($0) ? "\($0)\u{200B}" : "\($0)" }
        var run = JSONObject(style)
        run.set("type", .string("TextRun"))
        run.set("text", .string(inert.joined().shortened(to: cardLineBytesMax)))
        return .object(JSONObject(["type": .string("RichTextBlock"), "inlines": .array([.object(run)])]))
    }
}
