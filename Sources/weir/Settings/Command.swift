/// The program's commands, and the arguments that each takes.
package enum Command: String, CaseIterable, Sendable {
    case serve, coordinator, worker, ingest, definitions, backup, restore, promote, app, user, token, simulate, bench, doctor, dns

    /// Completes "weir serve: …" in the help.
    var summary: String {
        switch self {
        case .serve: "receive sFlow and serve the REST API and web UI from a single process (the default command)"
        case .coordinator: "run a cluster coordinator, which serves the REST API and merges the workers' results"
        case .worker: "run a cluster worker, which holds the metrics and flows of its shards"
        case .ingest: "run a cluster ingest node, which receives sFlow and forwards it to the workers"
        case .definitions: "export, diff or apply the definitions of a running server or cluster"
        case .backup: "write the state and usage of a running server or cluster to one file"
        case .restore: "restore a backup to a stopped server, a cluster's store or a worker"
        case .promote: "let a restored or adopted copy send notifications, BGP updates and everything else"
        case .app: "install, list, create and remove applications"
        case .user: "add, list and remove users of the API and web UI"
        case .token: "add, list and remove API tokens"
        case .simulate: "generate sFlow for a simulated leaf-spine or GPU fabric"
        case .bench: "benchmark decoding, aggregation, queries, scripts or the history on a capture"
        case .doctor: "diagnose missing agents, datagram loss and cluster problems"
        case .dns: "print DNS-SD records that point host agents to their collectors"
        }
    }

    /// Names of the settings that take the arguments without a name, in order.
    var positionals: [String] {
        switch self {
        case .serve, .coordinator, .worker, .ingest, .simulate, .promote: []
        case .backup, .restore: ["backup.file"]
        case .definitions: ["definitions.action", "definitions.file"]
        case .app: ["app.action", "app.source"]
        case .user, .token: ["action", "account"]
        case .bench: ["job"]
        case .doctor: ["agent"]
        case .dns: ["collectors"]
        }
    }

    /// The command with its positional arguments.
    var usage: String {
        ([rawValue] + positionals.map { String($0.split(separator: ".").last ?? "").uppercased() }).joined(separator: " ")
    }

    /// Reports settings that require or exclude each other, which no check of a single setting can find.
    func conflicts(in settings: Settings) -> [String] {
        switch self {
        case .serve:
            return timeoutConflicts(settings) + sourceConflicts(settings)
        case .coordinator: return timeoutConflicts(settings) + tlsConflicts(settings)
        case .worker: return joinConflicts(settings) + tlsConflicts(settings)
        case .ingest: return joinConflicts(settings) + tlsConflicts(settings) + sourceConflicts(settings)
        case .simulate:
            switch (settings.target, settings.write) {
            case (nil, nil): return ["weir simulate: expected --target HOST:PORT or --write FILE"]
            case (.some, .some): return ["target and write are mutually exclusive"]
            default: return []
            }
        case .bench:
            var conflicts: [String] = []
            if settings.job == nil { conflicts.append("weir bench: expected a job: decode, aggregate, query, script, history or reach") }
            if settings.replay == nil { conflicts.append("weir bench: expected --replay FILE") }
            return conflicts
        case .doctor, .user, .token, .definitions: return []
        case .promote: return []
        case .backup, .restore: return settings.backupFile == nil ? ["weir \(rawValue): expected a file, or - for a pipe"] : []
        case .app:
            guard let action = settings.appAction, action != .list, settings.appSource == nil else { return [] }
            return ["weir app \(action.rawValue): expected \(action == .install ? "a source" : "a name")"]
        case .dns: return settings.collectors.isEmpty ? ["weir dns: expected the host names of collectors"] : []
        }
    }

    private func timeoutConflicts(_ settings: Settings) -> [String] {
        settings.metricsTimeoutMin > settings.metricsTimeoutMax ? ["metrics.timeout.min must not be larger than metrics.timeout.max"] : []
    }

    private func sourceConflicts(_ settings: Settings) -> [String] {
        if settings.demo != .no, settings.replay != nil { return ["demo and replay are mutually exclusive"] }
        guard settings.demo == .gpu else { return [] }
        // The node protocol cannot say which demo's topology the coordinator should define.
        if self == .ingest { return ["demo gpu requires weir serve; for a cluster, run weir simulate --gpu --target HOST:PORT"] }
        return settings.attack == nil ? [] : ["demo gpu and attack are mutually exclusive"]
    }

    private func tlsConflicts(_ settings: Settings) -> [String] {
        let isGiven = [settings.clusterTLSCert, settings.clusterTLSKey, settings.clusterTLSCA].map { $0 != nil }
        return isGiven.contains(true) && isGiven.contains(false)
            ? ["cluster.tls.cert, cluster.tls.key and cluster.tls.ca must be set together"] : []
    }

    private func joinConflicts(_ settings: Settings) -> [String] {
        settings.coordinator.isEmpty ? ["weir \(rawValue): expected --coordinator HOST:PORT"] : []
    }
}

/// The simulated fabric that replaces the sFlow listener.
package enum Demo: String, Sendable {
    case no, yes, gpu
    /// Only the leaf–spine fabric of `yes`, without its Internet edge and its weeks of history.
    case fabric
}

package enum ReplayPace: String, CaseIterable, Sendable {
    /// Replays at the speed of the recording.
    case recorded
    /// Replays as fast as the file can be read.
    case fast
}

/// Behaviour at the end of a capture.
package enum ReplayEnd: String, CaseIterable, Sendable {
    case loop
    /// Keeps serving. After a fast replay, time stops at the last packet, so responses no longer change.
    case hold
    case exit
}

/// The levels of swift-log without `critical`.
package enum LogLevel: String, CaseIterable, Sendable {
    case trace, debug, info, notice, warning, error
}

package enum LogFormat: String, CaseIterable, Sendable {
    case text, json
}

/// What `weir app` does.
package enum AppAction: String, CaseIterable, Sendable {
    case install, list, new, remove
}

package enum BenchJob: String, CaseIterable, Sendable {
    case decode, aggregate, query, script, history, reach
}
