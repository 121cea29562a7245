// The calls for etcd's space quota and history (etcd documentation, "Maintenance").

internal import JSON

extension EtcdGateway {
    /// Read from the member's Prometheus metrics: before etcd 3.6 nothing else has the quota, and from then on the
    /// status call needs the root role. nil if they are not served, or there is no quota.
    func usage() async throws(StoreFault) -> StoreUsage? {
        let response = try await web.send(
            WebRequest(method: .get, server: endpoints.current, path: "/metrics"), within: deadline)
        guard response.status == 200,
            let capacity = EtcdGateway.gauge("etcd_server_quota_backend_bytes", in: response.body),
            // The file itself never shrinks, but etcd reuses its free pages.
            let used = EtcdGateway.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", in: response.body), capacity > 0
        else { return nil }
        var usage = StoreUsage(capacityBytes: capacity, usedBytes: used)
        usage.allocatedBytes = EtcdGateway.gauge("etcd_mvcc_db_total_size_in_bytes", in: response.body) ?? used
        return usage
    }

    /// Whether all keys of the etcd have the prefix. False if the user may not read the others.
    func hasOnlyKeys(withPrefix prefix: String) async throws(StoreFault) -> Bool {
        let start = Array(prefix.utf8)
        // As the end of a range, a zero byte means the end of all keys.
        for (from, to) in [([0], start), (EtcdGateway.end(ofPrefix: prefix), [0])] {
            do throws(StoreFault) {
                if try await !keys(from: from, to: to, limit: 1).isEmpty { return false }
            } catch {
                guard error.reason == .notPermitted else { throw error }
                return false
            }
        }
        return true
    }

    /// Discards all superseded revisions of all keys, and returns when their space is free.
    func compact(before revision: Int64) async throws(StoreFault) {
        do throws(StoreFault) {
            _ = try await call(
                "/v3/kv/compaction", .object(["revision": .number64(revision), "physical": .bool(true)]))
        } catch {
            guard error.message.contains("has been compacted") else { throw error }
        }
    }

    private static func gauge(_ name: String, in metrics: [UInt8]) -> Int? {
        let start = Array("\(name) ".utf8)
        guard let line = metrics.split(separator: UInt8(ascii: "\n")).first(where: { $0.starts(with: start) }),
            let value = Double(String(decoding: line.dropFirst(start.count), as: UTF8.self)), (0...1e18).contains(value)
        else { return nil }
        return Int(value)
    }
}
