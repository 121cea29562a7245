// `weir doctor`: queries a running server twice, examines this machine, and explains what is wrong and how to correct it. The
// rules are in the module Diagnosis.

internal import Bytes
internal import Definitions
internal import Diagnosis
internal import JSON
internal import OutboundHTTP
internal import Settings

struct DoctorCommand {
    private let settings: Settings

    /// Time between the two queries, which show the counters that are growing. Unit: seconds.
    private static let pauseSeconds = 2.0
    private static let columns = 96

    init(_ settings: Settings) { self.settings = settings }

    /// The agent to examine: a name, or an address in the server's notation.
    private var agent: String? { settings.agent.map { IPAddress($0)?.unmapped.description ?? $0 } }

    /// - Returns: the exit status, which is 1 when something is wrong.
    func run() async throws -> Int32 {
        let client = try ServerClient(settings)
        var findings: [Finding] = []
        var snmp: JSONValue?, unmatched: JSONValue?, headerDefects: JSONValue?
        var looks: (before: ServerLook, now: ServerLook)?
        var isUnavailableCoordinator = false
        do {
            let before = try await queryServer(client)
            async let setup = try? ask(client, "/setup/json")
            try await Task.sleep(for: .seconds(DoctorCommand.pauseSeconds))
            var now = try await queryServer(client)
            now.readPorts(setup: await setup)
            now.readWarnings(sampling: await setup?.object?["sampling"])
            headerDefects = await setup?.object?["sampling"]?.object?["headers"]
            now.listeningPort = sflowPort(now)
            looks = (before, now)
            snmp = try await ask(client, "/snmp/ALL/json")
            // A cluster without workers rejects this request, and is reported for that already.
            unmatched = try? await ask(client, "/topology/unmatched/json")
            findings += ServerJudgement.serviceFindings(
                history: try? await ask(client, "/history/json"), destinations: try? await ask(client, "/notification/json"))
        } catch let problem as ServerProblem {
            let judgement = CoordinatorJudgement(problem.isUnavailable ? await clusterStatus(client) : nil)
            findings += judgement.findings(orElse: problem.finding)
            isUnavailableCoordinator = judgement.isCoordinator
        }

        if let (before, now) = looks {
            findings += ServerJudgement.versionFindings(server: now.version, doctor: Weir.version)
            findings += ServerJudgement(before: before, now: now).findings() + ServerJudgement.securityFindings(before: before, now: now)
            findings += ServerJudgement.forwardingFindings(before: before, now: now)
            let agents = AgentJudgement(before: before, now: now)
            findings += agent.map { agents.findings(of: $0) } ?? agents.findings()
            let chosen = agent.map { name in Set(now.agents.filter { $0.isNamed(name) }.map(\.address)) }
            findings += NameDiagnosis(snmp: snmp, agents: chosen).findings() + NameDiagnosis.findings(unmatched: unmatched, agents: chosen)
            findings += HeaderDiagnosis.findings(defects: headerDefects, agents: chosen)
            findings += WarningDiagnosis.findings(of: now, agents: chosen)
        }
        let port = sflowPort(looks?.now)
        let machine = MachineLook(ports: [port, settings.nodePort])
        let judgement = MachineJudgement(
            machine, sflowPort: port, nodePort: settings.nodePort,
            receiving: isUnavailableCoordinator ? .elsewhere : receiving(looks), senders: senders(looks?.now))
        findings += judgement.findings()
        report(looks?.now, judgement, findings)
        return findings.contains { $0.weight == .fault } ? Weir.ExitStatus.failed : Weir.ExitStatus.done
    }

    /// The port that the user has named, or else the one that the server reports.
    private func sflowPort(_ look: ServerLook?) -> Int {
        guard settings.origin(of: \.sflowPort) == .default else { return settings.sflowPort }
        return look?.listeningPort ?? settings.sflowPort
    }

    /// Whether this machine should receive sFlow: yes for a single process on it; unknown in a cluster, whose ingest nodes may
    /// be anywhere.
    private func receiving(_ looks: (before: ServerLook, now: ServerLook)?) -> MachineJudgement.Receiving {
        let isLocal = ["localhost", "127.", "[::1]"].contains { settings.server.contains("://\($0)") }
        guard isLocal, looks?.now.role != "coordinator" else { return .elsewhere }
        let isHeard = looks?.now.reportingCount ?? 0 > 0
        return isHeard ? .seen : .expected
    }

    private func senders(_ look: ServerLook?) -> Set<String> {
        guard let name = agent else { return [] }
        let agents = look?.agents.filter { $0.isNamed(name) } ?? []
        return Set(agents.flatMap { $0.sources + [$0.address] } + [name])
    }

    // MARK: Queries

    private struct ServerProblem: Error {
        let finding: Finding
        /// Whether the status was 503.
        var isUnavailable = false
    }

    /// The body of `/cluster/json` with any status: a coordinator says why it has no leader, and which workers it refuses.
    private func clusterStatus(_ client: ServerClient) async -> JSONValue? {
        let response = try? await client.get("/cluster/json", seconds: 10)
        return response.flatMap { try? RelaxedJSON.parse($0.body, sizeMax: 64 << 20) }
    }

    private func queryServer(_ client: ServerClient) async throws -> ServerLook {
        guard let agents = try await ask(client, "/agents/json"), let analyzer = try await ask(client, "/analyzer/json") else {
            throw ServerProblem(finding: .notOurs(settings.server))
        }
        var look = ServerLook(
            agents: agents, analyzer: analyzer, cluster: try await ask(client, "/cluster/json"),
            warnings: try await ask(client, "/warnings/json?codes=true"))
        // Only the leader has the list, and a cluster without one must be diagnosed too.
        look.readSilentAgents(try? await ask(client, "/inventory/silent/json"))
        return look
    }

    /// The answer to a query; nil when the server has no such path.
    private func ask(_ client: ServerClient, _ path: String) async throws -> JSONValue? {
        do {
            let answer = try await client.get(path, seconds: 10)
            guard ![401, 403].contains(answer.status) else {
                throw ServerProblem(finding: .denied(settings.server, hasToken: settings.tokenFile != nil))
            }
            guard answer.status != 503 else { throw ServerProblem(finding: .notReady(settings.server, path), isUnavailable: true) }
            guard answer.status == 200 else { return nil }
            return try RelaxedJSON.parse(answer.body, sizeMax: 64 << 20)
        } catch let error as OutboundError {
            if error.reason == .tls { throw ServerProblem(finding: .untrusted(settings.server, why: error.description)) }
            throw ServerProblem(
                finding: .unreachable(settings.server, why: error.reason == .timeout ? "timed out" : "connection failed"))
        } catch is JSONSyntaxError {
            return nil
        }
    }

    // MARK: Output

    private func report(_ look: ServerLook?, _ machine: MachineJudgement, _ findings: [Finding]) {
        if let look {
            let heard = look.reportingCount
            let members = look.role == "coordinator" ? ", \(look.members.count) members" : ""
            say("\(settings.server): weir \(look.version), up \(spoken(seconds: look.figure("uptime") / 1000))\(members)\n")
            let received = Int(exactly: look.figure("sFlowDatagramsReceived")) ?? 0
            say("\(received) datagrams received; \(heard) of \(look.agents.count) agents reporting\n")
        }
        say("UDP port \(sflowPort(look)) on this host: \(machine.listeners)\n")
        if let name = agent, let look {
            for line in AgentJudgement(before: look, now: look).summary(of: name) { say(wrapped(line, indent: 3)) }
        }
        if !findings.contains(where: { $0.weight == .fault }) { say("\nNo problems found.\n") }
        for (number, finding) in findings.sorted(by: { $0.weight == .fault && $1.weight == .hint }).enumerated() {
            let mark = finding.weight == .fault ? "\(number + 1). " : "\(number + 1). (hint) "
            say("\n" + wrapped(mark + finding.what, indent: 3) + wrapped("   -> " + finding.advice, indent: 6))
        }
    }

    private func wrapped(_ text: String, indent: Int) -> String {
        var lines = [""]
        let start = text.prefix { $0 == " " }
        for word in text.split(separator: " ") {
            if lines[lines.count - 1].count + word.count >= DoctorCommand.columns {
                lines.append(String(repeating: " ", count: indent) + word)
            } else {
                lines[lines.count - 1] += lines[lines.count - 1].isEmpty ? start + word : " " + word
            }
        }
        return lines.joined(separator: "\n") + "\n"
    }
}
