// An event of an attack for the syslog servers and web hooks of `--notify`.

internal import Alerts
internal import JSON
internal import Packets
internal import Protection

struct AttackMessage: Sendable {
    /// The members of the default body for web hooks.
    private static let defaultMembers = """
        "event":"${event}","name":"${name}","target":"${target}","kind":"${kind}","group":"${group}","packets":${packets},"bits":${bits},\
        "sources":${sources},"began":${began},"action":"${action}"
        """

    /// By the names that a template has for them.
    private let values: [(name: String, text: String)]
    private let isEnd: Bool
    private let hasWarning: Bool

    /// The name of the attack if this message asks the receiver to mitigate it.
    let hookRequest: String?

    init(_ event: Detector.Event) {
        let attack = event.attack
        let load = event.load
        if case .ended = event { isEnd = true } else { isEnd = false }
        if case .grew = event {
            hookRequest = nil
        } else {
            hookRequest = attack.action == .hook ? attack.key.name : nil
        }
        hasWarning = attack.warning != nil
        values = [
            ("event", event.name), ("name", attack.key.name), ("target", "\(attack.key.target)"),
            ("kind", attack.key.kind.name),
            ("group", attack.group), ("packets", AttackMessage.integer(load.packets)),
            ("bits", AttackMessage.integer(load.bits)),
            ("sources", AttackMessage.integer(load.sources)), ("began", AttackMessage.integer(attack.began * 1000)),
            ("action", attack.action?.rawValue ?? "none"), ("warning", attack.warning ?? ""),
        ]
    }

    var defaultTemplate: String { "{" + Self.defaultMembers + (hasWarning ? #","warning":"${warning}"}"# : "}") }

    /// Forged samples can exceed every integer.
    static func integer(_ value: Double) -> String { String(Int64(exactly: value.rounded()) ?? 0) }

    /// Replaces `${target}` and so on; texts are written as inside of a JSON text.
    func filled(_ template: String) -> String {
        var text = ""
        var rest = template.unicodeScalars[...]
        while let start = rest.firstRange(of: "${".unicodeScalars) {
            text.unicodeScalars += rest[..<start.lowerBound]
            rest = rest[start.upperBound...]
            guard let end = rest.firstIndex(of: "}"),
                let value = values.first(where: { $0.name == String(rest[..<end]) })
            else {
                text += "${"
                continue
            }
            text.unicodeScalars += JSONValue.string(value.text).text(indent: 0).unicodeScalars.dropFirst().dropLast()
            rest = rest[rest.index(after: end)...]
        }
        return text + String(rest)
    }

    /// Its severity is alert while there is an attack, and notice at the end.
    var syslog: AlertMessage {
        let shown = values.filter { hasWarning || $0.name != "warning" }
        let text = shown.map { "\($0.name)=\(AlertMessage.field($0.text))" }.joined(separator: " ")
        return AlertMessage(text: text, severity: isEnd ? 5 : 1, identifier: "attack")
    }
}
