// The calls of etcd's JSON gateway that the store needs, one function each.
//
// The gateway is protocol buffers by their JSON mapping (etcd documentation, "gRPC gateway"): 64-bit numbers are texts,
// members with value zero are left out, bytes are Base64, and answers of streaming calls are wrapped in `result`.

internal import Bytes
internal import JSON

struct EtcdEntry: Sendable {
    let value: StoredValue
    /// Revision of the whole store at which the key was made.
    let createRevision: Int64
    let modRevision: Int64
    /// The key's lease; 0 for none.
    let lease: Int64
}

struct EtcdGateway: Sendable {
    let web: StoreClient
    /// nil without an etcd user.
    let login: EtcdLogin?
    let endpoints: Endpoints
    /// Time limit for each request. While etcd elects its own leader, a write hangs for 7 s; another endpoint may be faster.
    let deadline: Duration
    let repeated: Persistence

    /// A key, and the revision of the whole store at which it was read.
    func range(_ key: String) async throws(StoreFault) -> (entry: EtcdEntry?, revision: Int64) {
        let answer = try await repeated { _ throws(StoreFault) in
            try await call("/v3/kv/range", .object(["key": EtcdGateway.bytes(key)]))
        }
        guard let revision = try answer.object("header")?.number("revision"), revision > 0 else {
            throw StoreFault(.damaged, "etcd returned no revision for a read")
        }
        return (try EtcdGateway.entry(answer), revision)
    }

    /// Writes if the key was last modified at `expected` (0: does not exist); returns the new revision.
    func put(
        _ key: String, _ value: [UInt8], lease: Int64 = 0, expecting expected: Int64
    ) async throws(StoreFault) -> Int64 {
        let request = JSONValue.object([
            "compare": .array([
                .object([
                    "key": EtcdGateway.bytes(key), "target": .string("MOD"), "result": .string("EQUAL"),
                    "mod_revision": .number64(expected),
                ])
            ]),
            "success": .array([
                .object([
                    "request_put": .object([
                        "key": EtcdGateway.bytes(key), "value": .string(Base64.text(value)), "lease": .number64(lease),
                    ])
                ])
            ]),
            "failure": .array([.object(["request_range": .object(["key": EtcdGateway.bytes(key)])])]),
        ])
        return try await repeated { attempt throws(StoreFault) in
            let answer = try await call("/v3/kv/txn", request)
            if try answer.flag("succeeded") {
                guard let revision = try answer.object("header")?.number("revision"), revision > expected else {
                    throw StoreFault(.damaged, "etcd returned no newer revision for a write")
                }
                return revision
            }
            // The previous attempt may have succeeded without an answer.
            if attempt > 0, let entry = try EtcdGateway.entry(answer.objects("responses").first?.object("response_range")),
                entry.value.bytes == value, entry.lease == lease, entry.modRevision > expected
            {
                return entry.modRevision
            }
            throw .conflict(key)
        }
    }

    func delete(_ key: String) async throws(StoreFault) {
        _ = try await repeated { _ throws(StoreFault) in
            try await call("/v3/kv/deleterange", .object(["key": EtcdGateway.bytes(key)]))
        }
    }

    /// The first keys from `start` up to, but excluding, `end`.
    func keys(from start: [UInt8], to end: [UInt8], limit: Int) async throws(StoreFault) -> [[UInt8]] {
        let request = JSONValue.object([
            "key": .string(Base64.text(start)), "range_end": .string(Base64.text(end)), "keys_only": .bool(true),
            "limit": .number64(Int64(limit)),
        ])
        let answer = try await repeated { _ throws(StoreFault) in try await call("/v3/kv/range", request) }
        var keys: [[UInt8]] = []
        for pair in try answer.objects("kvs") { keys.append(try pair.required("key", pair.bytes("key"))) }
        return keys
    }

    /// The first key after all that have the prefix. UTF-8 has no byte 255.
    static func end(ofPrefix prefix: String) -> [UInt8] { prefix.utf8.dropLast() + [(prefix.utf8.last ?? 0) + 1] }

    /// - Parameter time: in seconds. Returns the lease's number.
    func grant(time: Int) async throws(StoreFault) -> Int64 {
        let answer = try await call("/v3/lease/grant", .object(["TTL": .number64(Int64(time))]))
        guard let lease = try answer.number("ID"), lease != 0, try answer.number("TTL") ?? 0 >= time else {
            throw StoreFault(.damaged, "etcd did not grant a lease of \(time) s")
        }
        return lease
    }

    /// Renews the lease; false when it has expired.
    func keepAlive(_ lease: Int64) async throws(StoreFault) -> Bool {
        let answer = try await repeated { _ throws(StoreFault) in
            try await call("/v3/lease/keepalive", .object(["ID": .number64(lease)]))
        }
        if let error = try answer.object("error") {
            throw StoreFault(.unreachable, "etcd did not renew the lease: \(shown(try error.text("message") ?? ""))")
        }
        return try (answer.required("result", answer.object("result")).number("TTL") ?? 0) > 0
    }

    func revoke(_ lease: Int64) async throws(StoreFault) {
        _ = try await repeated { _ throws(StoreFault) in
            try await call("/v3/lease/revoke", .object(["ID": .number64(lease)]))
        }
    }

    /// Returns when the key may have changed after a revision. The first line says that the watch is active, or that it failed
    /// because the history is compacted; everything after it is a change.
    func awaitChange(_ key: String, after revision: Int64) async throws(StoreFault) {
        let server = endpoints.current
        let request = JSONValue.object([
            "create_request": .object([
                "key": EtcdGateway.bytes(key), "start_revision": .number64(revision == .max ? revision : revision + 1),
            ])
        ])
        // An expired token cancels the watch, and the read that follows replaces it.
        let watch = EtcdGateway.post(server, "/v3/watch", request.bytes(indent: 0), token: await login?.token)
        try await web.receive(watch) { received in
            guard let end = received.firstIndex(of: UInt8(ascii: "\n")) else { return false }
            if end + 1 < received.count { return true }
            let answer = try? AnswerReader(Array(received[..<end]), source: server).object("result")
            return (try? answer?.flag("canceled")) ?? true
        }
    }

    func call(_ path: String, _ body: JSONValue) async throws(StoreFault) -> AnswerReader {
        let server = endpoints.current
        do throws(StoreFault) {
            let body = body.bytes(indent: 0), token = await login?.token
            var answer = try await web.send(EtcdGateway.post(server, path, body, token: token), within: deadline)
            if let login, EtcdLogin.needsNewToken(answer, token: token) {
                let token = try await login.token(replacing: token, at: server)
                answer = try await web.send(EtcdGateway.post(server, path, body, token: token), within: deadline)
                // With several members, the one that is asked may not have applied the login yet.
                if EtcdLogin.needsNewToken(answer, token: token) {
                    throw StoreFault(.unreachable, "\(server) rejected a new authentication token")
                }
            }
            guard answer.status == 200 else { throw StoreFault(etcd: answer, of: server) }
            return try AnswerReader(answer.body, source: server)
        } catch {
            if error.isWorthAnotherTry { endpoints.leave(server) }
            throw error
        }
    }

    private static func post(_ server: String, _ path: String, _ body: [UInt8], token: String?) -> WebRequest {
        WebRequest(method: .post, server: server, path: path, headers: token.map { [("authorization", $0)] } ?? [], body: body)
    }

    private static func bytes(_ key: String) -> JSONValue { .string(Base64.text(Array(key.utf8))) }

    private static func entry(_ range: AnswerReader?) throws(StoreFault) -> EtcdEntry? {
        guard let pair = try range?.objects("kvs").first else { return nil }
        guard let createRevision = try pair.number("create_revision"), createRevision > 0,
            let modRevision = try pair.number("mod_revision"), modRevision >= createRevision
        else { throw StoreFault(.damaged, "etcd returned a key without a revision") }
        return EtcdEntry(
            value: StoredValue(bytes: try pair.bytes("value") ?? [], revision: Revision(String(modRevision))),
            createRevision: createRevision, modRevision: modRevision, lease: try pair.number("lease") ?? 0)
    }
}
