// The environment in which each kind of store is tested, and the stores in it.

import Clocks
import ClusterStore
import FairWaiting
import Foundation
import Synchronization

enum StoreKind: String, CaseIterable, Sendable {
    case file, etcd, kubernetes
    /// The cluster in KUBERNETES_SERVICE_HOST and _PORT, with the account in the folder WEIR_KUBERNETES_ACCOUNT.
    case realKubernetes

    static let hasEtcd = isInstalled("etcd")
    static let accountDirectory = ProcessInfo.processInfo.environment["WEIR_KUBERNETES_ACCOUNT"]
    static let testable = allCases.filter { kind in
        switch kind {
        case .file, .kubernetes: true
        case .etcd: hasEtcd
        case .realKubernetes: accountDirectory != nil
        }
    }

    func plant() async throws -> any Plant {
        switch self {
        case .file: try FilePlant()
        case .etcd: try await EtcdPlant(memberCount: 1)
        case .kubernetes: try await FakeKubernetes()
        case .realKubernetes: RealKubernetes()
        }
    }
}

protocol Plant: AnyObject, Sendable {
    /// Opens a store. There may be any number, as in different processes.
    func store(time: JobClock) throws -> any ClusterStore
    /// The factor by which the stores' time may run faster than real time.
    var haste: Double { get }
    /// Longest time from the death of a leader to the next leader, in the stores' time.
    var failoverMax: Duration { get }
}

final class FilePlant: Plant {
    let scratch: Scratch
    let haste = 4.0
    let failoverMax = Duration.seconds(5)

    init() throws { scratch = try Scratch() }

    func store(time: JobClock) throws -> any ClusterStore { try FileStore(directory: scratch.path, time: time) }
}

/// Members of a real etcd.
final class EtcdPlant: Plant {
    let members: [Child]
    let endpoints: [String]
    let scratch: Scratch
    let haste = 1.0
    let failoverMax = Duration.seconds(5)

    init(memberCount: Int, isSecure: Bool = false) async throws {
        let scratch = try Scratch()
        self.scratch = scratch
        let ports = freePorts(memberCount * 2)
        let scheme = isSecure ? "https" : "http"
        endpoints = ports.prefix(memberCount).map { "\(scheme)://127.0.0.1:\($0)" }
        let peers = ports.suffix(memberCount).map { "http://127.0.0.1:\($0)" }
        let cluster = peers.enumerated().map { "m\($0.offset)=\($0.element)" }.joined(separator: ",")
        if isSecure { try await scratch.makeCertificate() }
        let secrets =
            isSecure ? ["--cert-file", scratch.path + "/certificate.pem", "--key-file", scratch.path + "/key.pem"] : []
        members = try await zip(endpoints, peers).enumerated().asyncMap { index, urls in
            try await Child(
                "etcd",
                [
                    "--name", "m\(index)", "--data-dir", scratch.path + "/m\(index)", "--listen-client-urls", urls.0,
                    "--advertise-client-urls", urls.0, "--listen-peer-urls", urls.1, "--initial-advertise-peer-urls", urls.1,
                    "--initial-cluster", cluster, "--unsafe-no-fsync",
                ] + secrets)
        }
        let store = try store(time: .machine)
        try await eventually("etcd answers", seconds: 30) { (try? await store.keys(withPrefix: "")) != nil }
        await store.close()
    }

    func store(time: JobClock) throws -> any ClusterStore { try store(time: time, endpoints: endpoints) }

    func store(time: JobClock, endpoints: [String]) throws -> any ClusterStore {
        let authoritiesFile = endpoints[0].hasPrefix("https") ? scratch.path + "/certificate.pem" : nil
        return try EtcdStore(EtcdAddress(endpoints: endpoints, authoritiesFile: authoritiesFile), prefix: "/weir/test/", time: time)
    }

    /// Sends one request to etcd's gateway, with curl.
    func call(_ path: String, _ body: String, endpoint: String? = nil) async throws -> [String: Any] {
        let scratch = try Scratch()
        try await run(
            "curl", "-s", "-m", "120", "-o", scratch.path + "/answer", "-d", body, (endpoint ?? endpoints[0]) + path)
        let answer = try Data(contentsOf: URL(fileURLWithPath: scratch.path + "/answer"))
        return try JSONSerialization.jsonObject(with: answer) as? [String: Any] ?? [:]
    }
}

/// `fake_kubernetes.py`; each store has its own token.
final class FakeKubernetes: Plant {
    let server: Child
    let url: String
    let scratch: Scratch
    let haste = 3.0
    /// The lease lasts for 6 s, and other candidates check again when it ends.
    let failoverMax = Duration.seconds(8)

    init(isSecure: Bool = false) async throws {
        scratch = try Scratch()
        var arguments = [URL(fileURLWithPath: #filePath).deletingLastPathComponent().path + "/fake_kubernetes.py"]
        if isSecure {
            try await scratch.makeCertificate()
            arguments += [scratch.path + "/certificate.pem", scratch.path + "/key.pem"]
        }
        server = try await Child("python3", arguments, readsLine: true)
        url = "\(isSecure ? "https" : "http")://127.0.0.1:\(server.firstLine)"
    }

    func store(time: JobClock) throws -> any ClusterStore { try store(time: time, token: UUID().uuidString) }

    func store(time: JobClock, token: String) throws -> KubernetesStore {
        try scratch.write(token, token + "\n")
        return try KubernetesStore(
            access: KubernetesAccess(
                server: url, namespace: "plant", tokenFile: scratch.path + "/" + token,
                authoritiesFile: url.hasPrefix("https") ? scratch.path + "/certificate.pem" : nil),
            prefix: "weir-test-", time: time)
    }

    /// Causes faults; see the script.
    func control(_ body: String) async throws { try await run("curl", "-s", "-k", "-f", "-m", "120", "-d", body, url + "/control") }
}

/// A running Kubernetes cluster. Each plant has names of its own, so that none finds what another one has left.
final class RealKubernetes: Plant {
    private let prefix = "weir-\(UInt32.random(in: .min ... .max))-"
    let haste = 1.0
    let failoverMax = Duration.seconds(8)

    func store(time: JobClock) throws -> any ClusterStore {
        let access = try KubernetesAccess(
            environment: ProcessInfo.processInfo.environment, accountDirectory: StoreKind.accountDirectory ?? "")
        return try KubernetesStore(access: access, prefix: prefix, time: time)
    }
}

/// The time of the stores in one process. For a killed process, time stops: it does nothing any more, and cannot end its
/// leases.
final class ProcessTime: Sendable {
    private let haste: Double
    private let start = ContinuousClock.now
    private let killed = Flag()

    init(haste: Double) { self.haste = haste }

    func kill() { killed.raise() }

    var time: JobClock {
        JobClock(
            elapsed: { (ContinuousClock.now - self.start) * self.haste },
            sleep: { duration in
                try? await Task.sleep(for: duration / self.haste)
                while self.killed.isRaised, !Task.isCancelled { try? await Task.sleep(for: .seconds(3600)) }
            })
    }
}

extension JobClock {
    /// For a reader that must be notified of changes: by itself it checks again after 50 s at the earliest.
    static var onNotice: JobClock { ProcessTime(haste: 0.1).time }
    /// Within this time, such a reader sees only changes that it was notified of. `fake_kubernetes.py` ends a watch after 30 s,
    /// which also makes the reader check.
    static let noticeSeconds = 25.0

    /// The stores' pauses last for tenths of a second, their timeouts for longer.
    private static let pauseMax = Duration.milliseconds(500)

    /// Pauses are real, and timeouts sixty times as long: for requests that must succeed, however busy the machine is. A fault
    /// that the store retries would take minutes; `lenient` is for those.
    static var patient: JobClock {
        JobClock(elapsed: { machine.elapsed() / 60 }, sleep: { await machine.sleep($0 > pauseMax ? $0 * 60 : $0) })
    }

    /// For requests that must succeed by way of a timeout. Not for elections: etcd's leases expire in real time.
    static var fair: JobClock {
        JobClock(
            elapsed: { FairTime.now },
            sleep: { duration in
                let end = FairTime.now + duration
                while FairTime.now < end, !Task.isCancelled { await machine.sleep(.milliseconds(10)) }
            })
    }

    /// Pauses take no time, and no answer is too late: for tests of the answers, however busy the machine is.
    static var lenient: JobClock {
        let passed = Mutex(Duration.zero)
        return JobClock(
            elapsed: { passed.withLock { $0 } },
            sleep: { duration in
                if duration > pauseMax { try? await Task.sleep(for: .seconds(60)) }
                passed.withLock { $0 += duration }
            })
    }
}

extension Sequence {
    func asyncMap<Value>(_ transform: (Element) async throws -> Value) async rethrows -> [Value] {
        var values: [Value] = []
        for element in self { values.append(try await transform(element)) }
        return values
    }
}

final class Flag: @unchecked Sendable {
    private let lock = NSLock()
    private var value = false

    func raise() { lock.withLock { value = true } }
    var isRaised: Bool { lock.withLock { value } }
}
