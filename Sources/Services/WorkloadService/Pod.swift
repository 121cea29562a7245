// What Weir retains of a Kubernetes pod, and how that becomes an assignment.

internal import Bytes
internal import JSON
internal import Timestamps
internal import Workloads

struct Pod: Sendable {
    let uid: String
    /// NAMESPACE/WORKLOAD.
    private let name: String
    private let labels: [String: String]
    /// Empty unless it has addresses of its own now.
    private let addresses: [AddressPrefix]
    /// When the kubelet accepted it, when its network was set up, and when its last container ended. These have whole
    /// seconds.
    private let accepted: Int64?, networked: Int64?, finished: Int64?

    private static let addressesMax = 256
    private static let second: Int64 = 1_000_000_000
    /// These controllers create other controllers, so the pod's owner is only a part of the workload.
    private static let groupLabels = [
        ("jobset.sigs.k8s.io/jobset-name", "JobSet"), ("leaderworkerset.sigs.k8s.io/name", "LeaderWorkerSet"),
    ]
    /// These controllers name their ReplicaSets with the hash in this label.
    private static let hashLabels = [("rollouts-pod-template-hash", "Rollout"), ("pod-template-hash", "Deployment")]

    init?(_ object: JSONValue, isDeleted: Bool, copying copiedLabels: [String]) {
        guard let metadata = object["metadata"], let uid = metadata.text("uid"), let pod = metadata.text("name"),
            let namespace = metadata.text("namespace")
        else { return nil }
        let owner = Pod.owner(metadata) ?? (kind: "Pod", name: pod)
        let status = object["status"] ?? .null
        (self.uid, name) = (uid, "\(namespace)/\(owner.name)")
        guard WorkloadRequest.isValid(text: uid), WorkloadRequest.isValid(text: name) else { return nil }
        var labels = ["namespace": namespace, "workload": owner.name, "kind": owner.kind, "pod": pod]
        labels["node"] = object["spec"]?.text("nodeName")
        for label in copiedLabels where labels[label] == nil && labels.count < WorkloadRequest.labelsMax {
            labels[label] = metadata["labels"]?.text(label)
        }
        self.labels = labels.filter { WorkloadRequest.isValid(text: $0.key) && WorkloadRequest.isValid(text: $0.value) }

        // A finished pod still lists its address when another pod has it.
        let hasFinished = ["Succeeded", "Failed"].contains(status.text("phase"))
        addresses =
            isDeleted || hasFinished || object["spec"]?["hostNetwork"] == .bool(true)
            ? [] : Pod.addresses(metadata, status)
        accepted = Pod.time(status["startTime"])
        let condition = status.list("conditions").first {
            $0.text("type") == "PodReadyToStartContainers" && $0.text("status") == "True"
        }
        networked = Pod.time(condition?["lastTransitionTime"])
        let ends = status.list("containerStatuses").compactMap { Pod.time($0["state"]?["terminated"]?["finishedAt"]) }
        finished = hasFinished ? ends.max() : nil
    }

    /// Whether its assignment has lasted while it was not watched: until now, or until a known time.
    func confirms(_ assignment: Workload) -> Bool { addresses == assignment.addresses || finished != nil }

    /// The assignments to insert for this state of the pod.
    /// - Parameter open: its assignment so far.
    func changes(from open: Workload?, in table: WorkloadTable, now: Int64) -> (ended: Workload?, open: Workload?) {
        guard !addresses.isEmpty else {
            return (open?.ending(at: min(now, finished.map { $0 + Pod.second } ?? now)), nil)
        }
        guard let open else { return (nil, workload(start: start(in: table, now: now))) }
        guard workload(start: open.start) != open else { return (nil, open) }
        // A pod on a lost node still lists its address when another pod has it.
        let successors = open.addresses.filter(addresses.contains).compactMap { table.timeline(of: $0).latest() }
        guard !successors.contains(where: { $0.source == .kubernetes && $0.instance != uid }) else {
            return (nil, open)
        }
        let time = max(now, open.start + Workload.millisecond)
        return (open.ending(at: time), workload(start: time))
    }

    /// A pod sends before its address is reported, so it starts when it was accepted, unless the address was still in
    /// use then.
    private func start(in table: WorkloadTable, now: Int64) -> Int64 {
        let latest = min(networked ?? now, now)
        let predecessors = addresses.compactMap { address -> Workload? in
            let timeline = table.timeline(of: address)
            let last = timeline.latest(startingBefore: now + 1)
            guard let last, last.source == .kubernetes, last.end == nil, let own = networked ?? accepted else {
                return last
            }
            // A running pod that started later is the successor, even if it was listed first.
            return timeline.latest(startingBefore: min(own + Pod.second, now) + 1)
        }
        return predecessors.reduce(min(accepted ?? now, now)) { start, previous in
            max(
                start, previous.end.map { min($0, latest + Pod.second, now) } ?? latest,
                previous.start + Workload.millisecond)
        }
    }

    private func workload(start: Int64) -> Workload {
        Workload(name: name, source: .kubernetes, instance: uid, start: start, addresses: addresses, labels: labels)
    }

    /// The top controller, as far as the pod shows it. This needs no permission for other kinds of objects.
    private static func owner(_ metadata: JSONValue) -> (kind: String, name: String)? {
        for (label, kind) in groupLabels { if let name = metadata["labels"]?.text(label) { return (kind, name) } }
        guard let owner = metadata.list("ownerReferences").first(where: { $0["controller"] == .bool(true) }),
            let kind = owner.text("kind"),
            let name = owner.text("name"), kind != "Node"
        else { return nil }
        guard let dash = name.lastIndex(of: "-") else { return (kind, name) }
        let stem = String(name[..<dash])
        let suffix = String(name[dash...].dropFirst())
        for (label, controller) in hashLabels where kind == "ReplicaSet" {
            if suffix == metadata["labels"]?.text(label) { return (controller, stem) }
        }
        // A CronJob appends the scheduled time, in minutes since the Unix epoch.
        if kind == "Job", let minute = UInt32(suffix), let created = time(metadata["creationTimestamp"]),
            abs(created / (60 * second) - Int64(minute)) < 30 * 24 * 60
        {
            return ("CronJob", stem)
        }
        return (kind, name)
    }

    /// Multus reports secondary interfaces in an annotation.
    private static func addresses(_ metadata: JSONValue, _ status: JSONValue) -> [AddressPrefix] {
        let annotation = metadata["annotations"]?.text("k8s.v1.cni.cncf.io/network-status")
        let networks = annotation.flatMap { try? RelaxedJSON.parse(Array($0.utf8), sizeMax: 256 << 10) }?.elements ?? []
        let primary = ([status.text("podIP")] + status.list("podIPs").map { $0.text("ip") }).compactMap(\.self)
        let texts = primary + networks.flatMap { $0.list("ips").compactMap(\.string) }
        let addresses = Set(texts.prefix(addressesMax).compactMap { IPAddress(String($0.prefix { $0 != "/" })) })
        return addresses.ordered().compactMap { AddressPrefix($0, length: $0.isIPv6 ? 128 : 32) }
    }

    private static func time(_ value: JSONValue?) -> Int64? {
        guard let text = value?.string, let time = Timestamp.milliseconds(rfc3339: text), (1..<1 << 42).contains(time)
        else { return nil }
        return time * Workload.millisecond
    }
}
