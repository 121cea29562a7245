// The members of /cluster/json that a coordinator knows even without a leader: the cluster's identity, its
// coordinators, its store and the nodes that were refused.

internal import ClusterLeadership
internal import ClusterRPC
internal import JSON
internal import Membership
internal import NetworkModel

struct ClusterOverview: Sendable {
    let view: ClusterView

    var members: [(name: String, value: JSONValue)] {
        let identity: [(name: String, value: JSONValue)] = view.clusterID.map { [("clusterId", .string($0))] } ?? []
        return identity + [
            ("clusterName", .string(view.clusterName)),
            ("coordinators", .array(view.coordinators.map(\.json))),
            ("store", view.election.store.json),
            ("refusedNodes", .array(view.refusedPeers.map(\.json))),
        ]
    }

    /// Has none of the members that only a leader can fill, because an empty list or 0 would look healthy.
    func json(without leader: LeaderAbsence) -> JSONValue {
        var object = JSONObject()
        object.set("role", .string("coordinator"))
        object.set("name", .string(view.name))
        object.set("noLeader", leader.json)
        for (name, value) in members { object.set(name, value) }
        let workers = (view.map?.workers ?? []).map { worker in
            JSONValue.members(["name": .string(worker.name), "address": .string(worker.address)])
        }
        object.set("lastKnownWorkers", .array(workers))
        return .object(object)
    }

    /// For the `properties` of `ClusterStatus.schema`.
    static let schemaProperties = """
        "clusterId":{"type":"string"},"clusterName":{"type":"string"},\
        "coordinators":{"type":"array","items":{"type":"object","required":["name","address","state"]}},\
        "store":{"type":"object","required":["kind","state","sinceMs"]},\
        "refusedNodes":{"type":"array","items":{"type":"object","required":["name","reason","message","persistent"]}}
        """
}

extension CoordinatorStatus {
    fileprivate var json: JSONValue {
        .members([
            "name": .string(name), "address": .string(address), "version": .string(version),
            "state": .string(state.rawValue), "lastSeenMs": silence.map(milliseconds),
        ])
    }
}

extension StoreAvailability {
    fileprivate var json: JSONValue {
        .members([
            "kind": .string(kind), "address": address.map(JSONValue.string), "state": .string(state.rawValue),
            "sinceMs": age(of: since), "error": error.map(JSONValue.string),
        ])
    }
}

extension RefusedPeer {
    fileprivate var json: JSONValue {
        .members([
            "name": .string(name), "address": .string(address), "reason": .string(reason.rawValue),
            "message": .string(message), "count": .count(count), "firstSeenMs": age(of: first),
            "lastSeenMs": age(of: last), "persistent": .bool(isPersistent),
        ])
    }
}

extension LeaderAbsence {
    fileprivate var json: JSONValue {
        .members([
            "reason": .string(reason), "message": .string(message), "error": error.map(JSONValue.string),
            "advice": .string(advice), "sinceMs": age(of: since), "monitoredBy": monitoredBy.map(JSONValue.string),
        ])
    }
}

private func milliseconds(_ duration: Duration) -> JSONValue { .number((duration / .milliseconds(1)).rounded()) }

private func age(of instant: ContinuousClock.Instant) -> JSONValue { milliseconds(instant.duration(to: .now)) }
