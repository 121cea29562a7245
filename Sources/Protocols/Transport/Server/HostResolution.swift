// Resolves the addresses that Weir listens on and sends datagrams to.

package import NIOCore

extension SocketAddress {
    package struct UnresolvedHost: Error, CustomStringConvertible {
        package let description: String
    }

    /// Blocks while a name server is queried. NIO's own lookup implies AI_ADDRCONFIG, which rejects `::` and `::1` on a
    /// host whose other interfaces have only IPv4 addresses, and `127.0.0.1` where they have only IPv6 addresses.
    package init(resolving host: String, port: Int) throws {
        if let literal = try? SocketAddress(ipAddress: host, port: port) {
            self = literal
        } else if let configured = try? SocketAddress.makeAddressResolvingHost(host, port: port) {
            self = configured
        } else {
            throw UnresolvedHost(description: "cannot resolve host \(host)")
        }
    }
}
