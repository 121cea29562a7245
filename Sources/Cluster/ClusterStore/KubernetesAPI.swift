// The requests to the Kubernetes API that the store needs: objects of a kind in one namespace, as JSON.
// (Kubernetes documentation, "Kubernetes API Concepts": resource versions, efficient detection of changes.)

internal import Bytes
internal import JSON

struct KubernetesKind: Sendable {
    let apiVersion: String
    let kind: String
    /// URL path of all objects of the kind; `{}` stands for the namespace.
    let path: String

    static let configMap = KubernetesKind(
        apiVersion: "v1", kind: "ConfigMap", path: "/api/v1/namespaces/{}/configmaps")
    static let secret = KubernetesKind(apiVersion: "v1", kind: "Secret", path: "/api/v1/namespaces/{}/secrets")
    static let lease = KubernetesKind(
        apiVersion: "coordination.k8s.io/v1", kind: "Lease", path: "/apis/coordination.k8s.io/v1/namespaces/{}/leases")
}

/// An object with its version.
struct KubernetesObject: Sendable {
    let reader: AnswerReader
    let resourceVersion: String

    init(_ reader: AnswerReader) throws(StoreFault) {
        self.reader = reader
        let metadata = try reader.required("metadata", reader.object("metadata"))
        resourceVersion = try metadata.required("resourceVersion", metadata.text("resourceVersion"))
    }
}

struct KubernetesAPI: Sendable {
    private static let pagesMax = 100

    let web: StoreClient
    let access: KubernetesAccess
    /// Time limit for each request.
    let deadline: Duration

    /// The object, or nil if there is none of that name. `position` is the state of the whole list, from which a watch can
    /// continue.
    ///
    /// This lists one object instead of getting it: only a list has a position when the object does not exist.
    func find(
        _ kind: KubernetesKind, _ name: String
    ) async throws(StoreFault) -> (object: KubernetesObject?, position: String) {
        let list = try await send(.get, kind, "?fieldSelector=metadata.name%3D\(name)")
        let metadata = try list.required("metadata", list.object("metadata"))
        let position = try metadata.required("resourceVersion", metadata.text("resourceVersion"))
        guard let item = try list.objects("items").first else { return (nil, position) }
        return (try KubernetesObject(item), position)
    }

    /// Throws `.rejected` if the object does not exist.
    func get(_ kind: KubernetesKind, _ name: String) async throws(StoreFault) -> KubernetesObject {
        try KubernetesObject(try await send(.get, kind, "/" + name))
    }

    /// Replaces exactly the version that the object's metadata names.
    func replace(_ kind: KubernetesKind, _ name: String, with object: JSONObject) async throws(StoreFault) {
        _ = try await send(.put, kind, "/" + name, JSONValue.object(object).bytes(indent: 0))
    }

    /// Creates the object when `resourceVersion` is nil, and otherwise replaces exactly that version.
    func store(
        _ kind: KubernetesKind, _ name: String, at resourceVersion: String?,
        annotations: [String: String] = [:], _ content: (name: String, value: JSONValue)
    ) async throws(StoreFault) -> KubernetesObject {
        var metadata = JSONObject()
        metadata.set("name", .string(name))
        metadata.set("namespace", .string(access.namespace))
        metadata.set("labels", .object(["app.kubernetes.io/name": .string("weir")]))
        if let resourceVersion { metadata.set("resourceVersion", .string(resourceVersion)) }
        if !annotations.isEmpty {
            var object = JSONObject()
            for (name, text) in annotations.sorted(by: { $0.key < $1.key }) { object.set(name, .string(text)) }
            metadata.set("annotations", .object(object))
        }
        let body = JSONValue.object([
            "apiVersion": .string(kind.apiVersion), "kind": .string(kind.kind), "metadata": .object(metadata),
            content.name: content.value,
        ])
        let answer =
            resourceVersion == nil
            ? try await send(.post, kind, "", body.bytes(indent: 0))
            : try await send(.put, kind, "/" + name, body.bytes(indent: 0))
        return try KubernetesObject(answer)
    }

    /// The names of all objects of a kind that Weir has created.
    func names(_ kind: KubernetesKind) async throws(StoreFault) -> [String] {
        var names: [String] = [], next = ""
        for _ in 0..<KubernetesAPI.pagesMax {
            let query = "?labelSelector=app.kubernetes.io%2Fname%3Dweir&limit=500" + next
            // Without the objects' data ("Kubernetes API Concepts", "Metadata-only fetches").
            let list = try await send(.get, kind, query, accept: "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1")
            for item in try list.objects("items") { names.append(try item.required("name", item.object("metadata")?.text("name"))) }
            guard let token = try list.object("metadata")?.text("continue"), !token.isEmpty else { break }
            next = "&continue=" + PercentCoding.encode(token)
        }
        return names
    }

    /// The object need not exist.
    func delete(_ kind: KubernetesKind, _ name: String) async throws(StoreFault) {
        let answer = try await web.send(request(.delete, kind, "/" + name), within: deadline)
        guard (200...299).contains(answer.status) || answer.status == 404 else { throw fault(answer, to: .delete) }
    }

    /// Returns when the object may have changed after a position. Everything that a watch sends counts: an event, the error
    /// that the position is too old (410), or its end.
    func awaitChange(_ kind: KubernetesKind, _ name: String, after position: String) async throws(StoreFault) {
        let query = "?watch=1&fieldSelector=metadata.name%3D\(name)&resourceVersion=\(PercentCoding.encode(position))"
        try await web.receive(request(.get, kind, query)) { !$0.isEmpty }
    }

    private func send(
        _ method: WebRequest.Method, _ kind: KubernetesKind, _ rest: String, _ body: [UInt8] = [], accept: String = "application/json"
    ) async throws(StoreFault) -> AnswerReader {
        let answer = try await web.send(request(method, kind, rest, body, accept: accept), within: deadline)
        guard (200...299).contains(answer.status) else { throw fault(answer, to: method) }
        return try AnswerReader(answer.body, source: access.server)
    }

    private func request(
        _ method: WebRequest.Method, _ kind: KubernetesKind, _ rest: String, _ body: [UInt8] = [], accept: String = "application/json"
    ) async throws(StoreFault) -> WebRequest {
        WebRequest(
            method: method, server: access.server,
            path: kind.path.split(separator: "{}").joined(separator: access.namespace) + rest,
            headers: [("authorization", "Bearer " + (try await access.token())), ("accept", accept)],
            body: body)
    }

    /// Errors come as an object `Status` whose message says what is wrong.
    private func fault(_ answer: WebAnswer, to method: WebRequest.Method) -> StoreFault {
        let text = (try? AnswerReader(answer.body, source: access.server).text("message")) ?? ""
        let message = "\(access.server) returned status \(answer.status): \(shown(text))"
        switch answer.status {
        case 401, 403: return StoreFault(.notPermitted, message)
        case 409: return StoreFault(.conflict, message)
        // The object to be replaced was deleted.
        case 404 where method == .put: return StoreFault(.conflict, message)
        case 413: return StoreFault(.tooLarge, message)
        case 429, 500...599: return StoreFault(.unreachable, message)
        default: return StoreFault(.rejected, message)
        }
    }
}
