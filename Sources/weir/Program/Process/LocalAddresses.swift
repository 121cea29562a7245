// The addresses at which other machines can reach a socket of this one.

internal import Bytes
internal import Glibc

/// IPv4 first. Loopback addresses are listed only if there are no others.
/// - Parameter bound: the socket's address; nil for all.
func localAddresses(boundTo bound: IPAddress?) -> [IPAddress] {
    if let bound, bound != IPAddress(v4: 0), bound != IPAddress(v6High: 0, low: 0) { return [bound] }
    var list: UnsafeMutablePointer<ifaddrs>?
    guard getifaddrs(&list) == 0, let list else { return [] }
    defer { freeifaddrs(list) }
    var external: [IPAddress] = []
    var loopback: [IPAddress] = []
    for entry in sequence(first: list, next: { $0.pointee.ifa_next }).map(\.pointee)
    where entry.ifa_flags & UInt32(IFF_UP) != 0 {
        guard let socket = entry.ifa_addr, [AF_INET, AF_INET6].contains(Int32(socket.pointee.sa_family)) else {
            continue
        }
        let size =
            Int32(socket.pointee.sa_family) == AF_INET
            ? MemoryLayout<sockaddr_in>.size : MemoryLayout<sockaddr_in6>.size
        var text = [CChar](repeating: 0, count: Int(NI_MAXHOST))
        getnameinfo(socket, socklen_t(size), &text, socklen_t(text.count), nil, 0, NI_NUMERICHOST)
        // A link-local address has a zone, and so does not parse.
        guard
            let address = IPAddress(
                String(decoding: text.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)),
            !address.isIPv6 || bound?.isIPv6 != false
        else { continue }
        if entry.ifa_flags & UInt32(IFF_LOOPBACK) == 0 { external.append(address) } else { loopback.append(address) }
    }
    let found = external.isEmpty ? loopback : external
    return found.filter { !$0.isIPv6 } + found.filter(\.isIPv6)
}
