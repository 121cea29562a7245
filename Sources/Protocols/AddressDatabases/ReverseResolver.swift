// Reverse DNS lookups with c-ares, which handles the resolver configuration, retries, failover between servers and TCP.

package import Bytes
private import CAres
private import Glibc

/// Belongs to one thread.
@safe package final class ReverseResolver {
    private var channel: ares_channel?
    private var results: [(address: IPAddress, result: ReverseNameCache.Result)] = []

    /// Retained by c-ares until its callback.
    private final class Query {
        unowned let resolver: ReverseResolver
        let address: IPAddress

        init(_ resolver: ReverseResolver, _ address: IPAddress) { (self.resolver, self.address) = (resolver, address) }
    }

    private static let timeoutMilliseconds: Int32 = 2000, triesPerServer: Int32 = 2
    /// RFC 1035, section 3.2.
    private static let internetClass: Int32 = 1, pointerType: Int32 = 12

    /// If c-ares cannot be set up, every lookup fails.
    /// - Parameter servers: addresses and ports; empty for those of the machine.
    package init(servers: [(address: String, port: Int)]) {
        var options = unsafe ares_options()
        unsafe options.timeout = ReverseResolver.timeoutMilliseconds
        unsafe options.tries = ReverseResolver.triesPerServer
        guard unsafe ares_init_options(&channel, &options, ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES) == ARES_SUCCESS else {
            return
        }
        let list = servers.map { $0.address.contains(":") ? "[\($0.address)]:\($0.port)" : "\($0.address):\($0.port)" }
        // The machine's servers must not stand in for those that were asked for.
        if !servers.isEmpty, unsafe ares_set_servers_ports_csv(channel, list.joined(separator: ",")) != ARES_SUCCESS {
            close()
        }
    }

    deinit { close() }

    private func close() {
        if unsafe channel != nil { unsafe ares_destroy(channel) }
        unsafe channel = nil
    }

    package func start(_ address: IPAddress) {
        guard unsafe channel != nil else { return results.append((address, .failed)) }
        let context = unsafe Unmanaged.passRetained(Query(self, address)).toOpaque()
        let callback: ares_callback = { context, status, _, message, count in
            guard let context = unsafe context else { return }
            let query = unsafe Unmanaged<Query>.fromOpaque(context).takeRetainedValue()
            guard status != ARES_EDESTRUCTION else { return }
            query.resolver.results.append((query.address, unsafe ReverseResolver.result(status, message, count)))
        }
        let name = ReverseResolver.reverseName(of: address)
        unsafe ares_query(channel, name, ReverseResolver.internetClass, ReverseResolver.pointerType, callback, context)
    }

    /// The lookups that have completed, after waiting for at most this time.
    package func wait(milliseconds: Int32) -> [(address: IPAddress, result: ReverseNameCache.Result)] {
        if unsafe channel != nil { unsafe weir_ares_wait(channel, milliseconds) }
        defer { results = [] }
        return results
    }

    /// RFC 1035, section 3.5, and RFC 3596, section 2.5.
    package static func reverseName(of address: IPAddress) -> String {
        let address = address.unmapped
        guard address.isIPv6 else {
            return (0..<4).map { "\(address.low >> (8 * $0) & 0xFF)." }.joined() + "in-addr.arpa"
        }
        return [address.low, address.high].flatMap { half in
            (0..<16).map { String(half >> (4 * $0) & 0xF, radix: 16) + "." }
        }.joined()
            + "ip6.arpa"
    }

    private static func result(_ status: Int32, _ message: UnsafePointer<UInt8>?, _ count: Int32)
        -> ReverseNameCache.Result
    {
        guard status == ARES_SUCCESS else {
            return status == ARES_ENOTFOUND || status == ARES_ENODATA ? .none : .failed
        }
        var host: UnsafeMutablePointer<hostent>?
        var unusedAddress: UInt32 = 0
        guard unsafe ares_parse_ptr_reply(message, count, &unusedAddress, 4, AF_INET, &host) == ARES_SUCCESS else {
            return .none
        }
        defer { unsafe ares_free_hostent(host) }
        // The aliases are all names in the order of the response.
        guard let first = unsafe host?.pointee.h_aliases?[0] ?? host?.pointee.h_name else { return .none }
        let name = unsafe String(cString: first).lowercased()
        // A name from outside must not contain a separator of flow keys.
        let isPlain = name.utf8.allSatisfy {
            (0x30...0x39).contains($0) || (0x61...0x7A).contains($0) || "-_/.".utf8.contains($0)
        }
        return isPlain && !name.isEmpty ? .name(name + ".") : .none
    }
}
