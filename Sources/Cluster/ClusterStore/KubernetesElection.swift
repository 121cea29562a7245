// Election inside Kubernetes: the holder of one Lease object leads, by the rules of the Kubernetes components themselves
// (client-go, tools/leaderelection). A candidate relies only on its own clock: a lease has expired when the object has not
// changed for the lease's duration since this candidate first saw it in that state.

internal import CSocket
internal import Clocks
internal import JSON
internal import Timestamps

actor KubernetesElection: Election {
    private static let leaseSeconds = 6
    /// A leader stops this long after it sent the last successful renewal.
    private static let beliefTime = Duration.seconds(4)
    private static let pause = Duration.seconds(2)
    /// Limit for the duration of a lease; Weir writes no longer ones.
    private static let leaseSecondsMax: Int64 = 60

    private let candidate: Candidate
    /// Distinguishes this process from an earlier one with the same name, whose lease it must not continue.
    private let run = String(UInt64.random(in: .min ... .max), radix: 16)
    private let name: String
    private let api: KubernetesAPI
    private let time: JobClock
    private var seen: (resourceVersion: String, at: Duration)?

    init(_ candidate: Candidate, name: String, api: KubernetesAPI, time: JobClock) {
        (self.candidate, self.name, self.api, self.time) = (candidate, name, api, time)
    }

    func turn() async throws(StoreFault) -> ElectionTurn {
        guard let object = try await api.find(.lease, name).object else {
            return try await hold(at: nil, term: 1, acquireTime: KubernetesElection.now)
        }
        let lease = try LeaseRecord(object)
        if lease.run == run, lease.holder != nil {
            return try await hold(at: lease.resourceVersion, term: lease.term, acquireTime: lease.acquireTime)
        }
        let now = time.elapsed()
        if seen?.resourceVersion != lease.resourceVersion { seen = (lease.resourceVersion, now) }
        let end = (seen?.at ?? now) + .seconds(min(max(lease.seconds, 1), KubernetesElection.leaseSecondsMax))
        guard lease.holder == nil || end <= now else {
            return ElectionTurn(
                standing: .others(leader: lease.leader, term: lease.term), pause: min(KubernetesElection.pause, end - now))
        }
        // leaseTransitions has 32 bits in the API.
        guard lease.term < Int32.max else { throw StoreFault(.damaged, "the Lease \(name) has reached the maximum leader term: delete it") }
        return try await hold(at: lease.resourceVersion, term: lease.term + 1, acquireTime: KubernetesElection.now)
    }

    /// On a conflict another candidate was faster; the next turn shows which.
    private func hold(at resourceVersion: String?, term: Int64, acquireTime: String) async throws(StoreFault) -> ElectionTurn {
        let sentAt = time.elapsed()
        let spec = JSONValue.object([
            "holderIdentity": .string(candidate.name), "leaseDurationSeconds": .number(Double(KubernetesElection.leaseSeconds)),
            "acquireTime": .string(acquireTime), "renewTime": .string(KubernetesElection.now),
            "leaseTransitions": .number(Double(term - 1)),
        ])
        let annotations = [LeaseRecord.addressName: candidate.address, LeaseRecord.runName: run]
        _ = try await api.store(.lease, name, at: resourceVersion, annotations: annotations, ("spec", spec))
        return ElectionTurn(
            standing: .mine(term: term, until: sentAt + KubernetesElection.beliefTime), pause: KubernetesElection.pause)
    }

    /// Removes the holder, which frees the lease at once. If that fails, the lease expires by itself.
    func resign() async {
        guard let object = try? await api.find(.lease, name).object, let lease = try? LeaseRecord(object), lease.run == run
        else { return }
        let spec = JSONValue.object([
            "leaseDurationSeconds": .number(1), "renewTime": .string(KubernetesElection.now),
            "leaseTransitions": .number(Double(lease.term - 1)),
        ])
        _ = try? await api.store(.lease, name, at: lease.resourceVersion, ("spec", spec))
    }

    private static var now: String { Timestamp.text(csocket_now_ns(), decimals: 6) }
}

/// The contents of a Lease object (Kubernetes API, coordination.k8s.io/v1, LeaseSpec).
private struct LeaseRecord {
    static let addressName = "weir-address"
    static let runName = "weir-run"

    let resourceVersion: String
    let holder: String?
    let run: String?
    let leader: Candidate?
    let seconds: Int64
    let term: Int64
    let acquireTime: String

    init(_ object: KubernetesObject) throws(StoreFault) {
        resourceVersion = object.resourceVersion
        let spec = try object.reader.object("spec")
        let holder = try spec?.text("holderIdentity").flatMap { $0.isEmpty ? nil : $0 }
        self.holder = holder
        seconds = try spec?.number("leaseDurationSeconds") ?? 1
        acquireTime = try spec?.text("acquireTime") ?? Timestamp.text(0, decimals: 6)
        let transitions = try spec?.number("leaseTransitions") ?? 0
        guard (0..<Int64(Int32.max)).contains(transitions) else {
            throw StoreFault(.damaged, "the Lease has an invalid number of transitions (\(transitions)): delete it")
        }
        term = transitions + 1
        let annotations = try object.reader.object("metadata")?.object("annotations")
        run = try annotations?.text(LeaseRecord.runName)
        let address = try annotations?.text(LeaseRecord.addressName)
        // Without an address the leader cannot be contacted, so treat it as unknown.
        leader = if let holder, let address { Candidate(name: holder, address: address) } else { nil }
    }
}
