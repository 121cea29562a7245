@testable import Settings
import Testing

/// The error for a file that the test does not provide.
struct NoSuchFile: Error, CustomStringConvertible {
    let description = "No such file or directory"
}

func resolve(
    _ arguments: [String], environment: [String: String] = [:], files: [String: String] = [:]
) throws(SettingsErrors) -> Resolution {
    try SettingsTable.weir.resolve(arguments: arguments, environment: environment) { path in
        guard let text = files[path] else { throw NoSuchFile() }
        return Array(text.utf8)
    }
}

func resolve(_ arguments: [String], file bytes: [UInt8]) throws(SettingsErrors) -> Resolution {
    try SettingsTable.weir.resolve(arguments: ["--config", "weir.conf"] + arguments, environment: [:]) { _ in bytes }
}

/// The error messages for invalid settings.
func messages(
    _ arguments: [String], environment: [String: String] = [:], file: String? = nil,
    sourceLocation: SourceLocation = #_sourceLocation
) -> [String] {
    do {
        let arguments = file == nil ? arguments : arguments + ["--config", "weir.conf"]
        let resolution = try resolve(arguments, environment: environment, files: file.map { ["weir.conf": $0] } ?? [:])
        Issue.record("accepted, with \(resolution.warnings)", sourceLocation: sourceLocation)
        return []
    } catch {
        return error.problems.map(\.message)
    }
}

extension Setting {
    /// Arguments with a command that takes the setting, and with the other settings that the command requires.
    var sampleArguments: [String] {
        if commands.contains(.serve) {
            let required = [
                "metrics.timeout.max": "--metrics-timeout-min=1", "http.tls.cert": "--http-tls-key=x.pem",
                "http.tls.key": "--http-tls-cert=x.pem", "auth.proxy.roles": "--auth-proxy=::1",
                "snmp.ifname": "--snmp-allow=::1",
            ]
            return ["serve"] + [required[name]].compactMap { $0 }
        }
        if commands.contains(.simulate) {
            return ["target", "write"].contains(name) ? ["simulate"] : ["simulate", "--target", "collector:6343"]
        }
        if name == "cluster.secret.kubernetes" { return ["coordinator", "--cluster-secret-file=x"] }
        if commands.contains(.coordinator) {
            let together = ["cluster.tls.cert", "cluster.tls.key", "cluster.tls.ca"]
            return ["coordinator"] + (together.contains(name) ? together.filter { $0 != name }.map { "-D\($0)=x.pem" } : [])
        }
        if commands.contains(.ingest) { return ["ingest"] + (name == "coordinator" ? [] : ["--coordinator", "c:7343"]) }
        if commands.contains(.worker) { return ["worker", "--coordinator", "c:7343"] }
        if commands.contains(.doctor) { return ["doctor"] }
        if commands.contains(.app) { return ["app"] + (name == "app.source" ? [] : ["--app-source", "x"]) }
        if commands.contains(.definitions) { return ["definitions"] }
        if let command = [Command.backup, .restore].first(where: commands.contains) {
            return [command.rawValue] + (name == "backup.file" ? [] : ["weir.backup"])
        }
        if commands.contains(.dns) { return ["dns"] + (name == "collectors" ? [] : ["collector.example"]) }
        return ["bench"] + (name == "job" ? [] : ["decode"]) + (name == "replay" ? [] : ["--replay", "a.pcap"])
    }

    /// Acceptable values, found by trying several of each kind.
    var sampleValues: [String] {
        let pool = [
            "0", "1", "2", "8", "17", "300.5", "64K", "16M", "512M", "1G", "no", "yes", "collector.example:99", "[2001:db8::1]:99", "::1",
            "all", "10.0.0.1", "fast", "recorded", "loop", "hold", "exit", "debug", "warning", "query", "decode", "*", "install", "new",
            "text", "json", "5m", "2GB", "2c", "10.0.0.1=192.168.0.1", "10.0.0.2=2001:db8::2",
            "/tmp/a file.pcap", "a=b # c", "\"a\" \"b\"", "ünïcödé", "add", "list", "read", "admin", "noc=read", "a b=admin",
            "100", "200", "30d", "export", "diff", "yaml", "0123456789abcdef", "fedcba9876543210",
        ]
        return pool.filter { canonical($0) != nil }.map { expectsUnit && Int($0) != nil ? $0 + "s" : $0 }
    }

    var names: [String] { [name] + aliases.filter { $0.expected == nil }.map(\.name) }
}

/// The value as a file must have it.
func inFile(_ value: String) -> String { value.contains(" #") ? "'\(value)'" : value }
