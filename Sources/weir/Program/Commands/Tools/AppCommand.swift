// `weir app`: installs, lists and makes applications. A running server notices by itself.

internal import Applications
internal import JSON
internal import NIOCore
internal import OutboundHTTP
internal import Settings
internal import Transport

struct AppCommand {
    private let settings: Settings
    private let directory: String

    init(_ settings: Settings) {
        self.settings = settings
        directory = applicationsDirectory(settings)
    }

    func run() async throws {
        switch settings.appAction ?? .list {
        case .install:
            let folder = try ApplicationInstall(directory: directory).install(settings.appSource ?? "")
            say(
                """
                Installed \(folder.name) \(folder.header["version"].map { $0 + " " } ?? "")in \
                \(folder.path)\n\(whereItIs(folder))
                """
            )
        case .new:
            let folder = try ApplicationInstall(directory: directory).make(settings.appSource ?? "")
            say("Created \(folder.path). A running server reloads its files when you edit them.\n\(whereItIs(folder))")
        case .remove:
            try ApplicationInstall(directory: directory).remove(settings.appSource ?? "")
            say("Removed \(settings.appSource ?? "")\n")
        case .list: try await list()
        }
    }

    private func whereItIs(_ folder: ApplicationFolder) -> String {
        guard folder.hasPages else { return "" }
        return
            """
            A server started with --apps-dir \(directory) serves it at \
            http://localhost:8008/app/\(folder.name)/html/\n
            """
    }

    // MARK: The list

    private func list() async throws {
        let folders = ApplicationFolder.all(in: directory)
        guard !folders.isEmpty else {
            return say("No applications in \(directory). Install one with: weir app install SOURCE\n")
        }
        let states = await scriptStates()
        var rows = [["NAME", "VERSION", "STATE", "LAST ERROR"]]
        for folder in folders {
            let (state, error) = describe(folder, states)
            rows.append([folder.name, folder.header["version"] ?? "-", state, error].map(escapingControlCharacters))
        }
        let widths = (0..<3).map { column in rows.map { $0[column].count }.max() ?? 0 }
        for row in rows {
            var line = ""
            for (column, width) in widths.enumerated() {
                line += row[column] + String(repeating: " ", count: width - row[column].count + 2)
            }
            say(line + row[3] + "\n")
        }
    }

    private func describe(_ folder: ApplicationFolder, _ states: JSONObject?) -> (state: String, error: String) {
        guard let states else { return ("no server", "-") }
        guard !folder.scripts.isEmpty else { return ("pages", "-") }
        let scripts = folder.scripts.compactMap { states["\(folder.name)~\($0)"]?.object }
        guard !scripts.isEmpty else { return ("unknown", "-") }
        let errors = scripts.compactMap { script -> String? in
            if case .string(let text)? = script["error"] ?? script["fault"] { text } else { nil }
        }
        let isRunning = scripts.allSatisfy { $0["alive"] == .bool(true) || $0["gracefulExit"] == .bool(true) }
        return (isRunning ? "running" : "failed", errors.first ?? "-")
    }

    /// What the server says of its scripts; nil without a server.
    private func scriptStates() async -> JSONObject? {
        guard let client = try? ServerClient(settings) else { return nil }
        let answer = try? await client.get("/scripts/json", seconds: 5)
        if let refusal = answer.flatMap(client.refusal) { complain("cannot show the state of scripts: \(refusal)") }
        guard let answer, answer.status == 200 else { return nil }
        return (try? RelaxedJSON.parse(answer.body, sizeMax: 64 << 20))?.object
    }
}
