// `weir definitions`: exports, compares and applies the definitions of a running server.

internal import DataFiles
internal import Glibc
internal import JSON
internal import NetworkModel
internal import OutboundHTTP
internal import Settings
internal import YAML

struct DefinitionsCommand {
    let settings: Settings

    /// As with diff(1), a comparison exits with 1 for a difference and with 2 for a failure.
    func run() async -> Int32 {
        guard let action = settings.definitionsAction, (action == .export) == file.isEmpty else {
            complain("expected weir definitions export > FILE, diff FILE or apply FILE")
            return Weir.ExitStatus.usage
        }
        do {
            switch action {
            case .export: try await export()
            case .diff: if try await submit("POST", "/definitions/diff/json") > 0 { return Weir.ExitStatus.failed }
            case .apply:
                let count = try await submit("PUT", "/definitions/json")
                say(count == 0 ? "No changes\n" : "Applied \(count) change\(count == 1 ? "" : "s")\n")
            }
            return Weir.ExitStatus.done
        } catch {
            complain("\(error)")
            return action == .diff ? Weir.ExitStatus.usage : Weir.ExitStatus.failed
        }
    }

    private func export() async throws {
        let document = JSONValue.object(try await request("GET", "/definitions/json"))
        let text = settings.format == .json ? document.text(indent: 2) + "\n" : YAMLWriter.text(document)
        // Half of a YAML file is still valid, and would prune the other half.
        guard write(text, to: STDOUT_FILENO) else {
            throw CommandError("cannot write the export: \(SystemError.last.text)")
        }
    }

    /// Prints the changes, and returns their number.
    private func submit(_ method: String, _ path: String) async throws -> Int {
        let parameters = "prune=\(settings.prune)&resumeMitigation=\(settings.resumeMitigation)\(fromParameter)"
        let response = try await request(method, "\(path)?\(parameters)", body: contentsOfFile())
        guard case .array(let changes)? = response["changes"] else {
            throw CommandError("\(settings.server) has sent an unexpected response")
        }
        for change in changes.compactMap(\.object) {
            let (old, new) = (change["previous"] ?? .null, change["value"] ?? .null)
            let title = [change["kind"]?.text, change["name"]?.text].compactMap(\.self).joined(separator: " ")
            let verb = old == .null ? "create" : new == .null ? "delete" : "update"
            let details = old == new ? ["  a secret or the owner differs"] : Self.differences(old, new)
            say((["\(verb) \(title)"] + details).map { escapingControlCharacters($0) + "\n" }.joined())
        }
        reportPastLabels(in: response)
        return changes.count
    }

    private static func differences(_ old: JSONValue, _ new: JSONValue, at path: [String] = []) -> [String] {
        guard old != new else { return [] }
        let (before, after) = (old.object ?? JSONObject(), new.object ?? JSONObject())
        guard path.isEmpty || !before.isEmpty && !after.isEmpty else {
            let name = path.joined(separator: ".")
            return [("-", old), ("+", new)].filter { $1 != .null }.map { "  \($0) \(name): \($1.text(indent: 0))" }
        }
        let names = before.members.map(\.name) + after.members.map(\.name).filter { before[$0] == nil }
        return names.flatMap { differences(before[$0] ?? .null, after[$0] ?? .null, at: path + [$0]) }
    }

    private var file: String { settings.definitionsFile.map { $0 == "-" ? "/dev/stdin" : $0 } ?? "" }

    private func contentsOfFile() throws -> [UInt8] {
        do throws(SystemError) {
            return try Descriptor.file(path: file).readAll(sizeMax: ServerClient.documentBytesMax)
        } catch {
            throw CommandError("cannot read \(file): \(error.text)")
        }
    }

    private func request(_ method: String, _ path: String, body: [UInt8] = []) async throws -> JSONObject {
        let client = try ServerClient(settings)
        let response = try await client.send(method, path, body: body)
        if let refusal = client.refusal(of: response) { throw CommandError(refusal) }
        for header in response.headers where header.name.lowercased() == "warning" {
            let quoted = header.value.drop { $0 != "\"" }
            warn((try? RelaxedJSON.parse(Array(quoted.utf8), sizeMax: .max))?.text ?? header.value)
        }
        let json = (try? RelaxedJSON.parse(response.body, sizeMax: .max, valuesMax: .max))?.object
        if response.status == 200, let json { return json }
        let message = json?["error"]?.object?["message"]?.text ?? "unexpected response with status \(response.status)"
        switch response.status {
        case 400: throw CommandError("\(file): \(message)")
        case 404: throw CommandError("\(settings.server) has no /definitions endpoint; check --server")
        default: throw CommandError("\(settings.server): \(message)")
        }
    }
}
