// The commands that only print something and take no settings, and the exit codes of all commands.

package enum Utility: String, CaseIterable, Sendable {
    case help, version, completion, man, reference

    /// Stands for the argument in the help.
    var placeholder: String {
        switch self {
        case .help: "[COMMAND]"
        case .version, .man: ""
        case .completion: "SHELL"
        case .reference: "TOPIC"
        }
    }

    var summary: String {
        switch self {
        case .help: "show the options of a command"
        case .version: "print the version (also --version)"
        case .completion: "print the completion script for bash, zsh or fish"
        case .man: "print the manual page in roff format"
        case .reference: "print the reference of settings, flow-keys or metrics in Markdown"
        }
    }

    /// The valid arguments.
    var arguments: [String] {
        switch self {
        case .help: Command.allCases.map(\.rawValue)
        case .version, .man: []
        case .completion: Shell.allCases.map(\.rawValue)
        case .reference: ReferenceTopic.allCases.map(\.rawValue)
        }
    }

    var usage: String { placeholder.isEmpty ? rawValue : "\(rawValue) \(placeholder)" }
}

package enum Shell: String, CaseIterable, Sendable {
    case bash, zsh, fish
}

package enum ReferenceTopic: String, CaseIterable, Sendable {
    case settings, metrics
    case flowKeys = "flow-keys"
}

package enum ExitCode: Int32, CaseIterable, Sendable {
    case success = 0
    case failure = 1
    case usage = 2

    var meaning: String {
        switch self {
        case .success: "success, including a shutdown on SIGTERM or SIGINT"
        case .failure:
            "runtime failure, such as a port in use or an invalid input file; also when weir doctor finds a problem"
                + ", or weir definitions diff a difference"
        case .usage:
            "invalid command line, environment variable or configuration file; any failure of weir definitions diff"
        }
    }
}
