// What `weir definitions` sends and prints about the labels of the past.

internal import Bytes
internal import JSON
internal import NetworkModel
internal import Settings
internal import Timestamps

extension DefinitionsCommand {
    var fromParameter: String { settings.rulesFrom.map { "&from=" + PercentCoding.encode($0) } ?? "" }

    func reportPastLabels(in response: JSONObject) {
        guard case .array(let effects)? = response["past"] else { return }
        say("effects on the past\n")
        for effect in effects.compactMap(\.object) {
            say("  " + escapingControlCharacters(Self.text(of: effect)) + "\n")
        }
    }

    private static func text(of effect: JSONObject) -> String {
        func text(_ member: String) -> String { effect[member]?.text ?? "(none)" }
        func time(_ member: String) -> String? {
            effect[member]?.nanoseconds.flatMap { $0 > 0 ? "\(member) \(Timestamp.text($0))" : nil }
        }
        var places = text("example")
        if case .number(let count)? = effect["count"], count > 1 {
            places += " and \(JSONValue.number(count - 1).text(indent: 0)) more"
        }
        let times = [time("from") ?? "from the oldest data", time("to") ?? ""].joined(separator: " ")
        return "\(text("label")) of \(places): \(text("previous")) -> \(text("value")), \(times)"
    }
}
