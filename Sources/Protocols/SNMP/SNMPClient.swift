// Sends SNMP requests with Net-SNMP. Everything here blocks.

package import Bytes
internal import CSNMP
internal import Clocks

package struct SNMPError: Error, Sendable, CustomStringConvertible {
    package let description: String
    /// Whether the device has accepted the request and failed on its object, so that others may work.
    var concernsObject = false
}

extension SNMPError {
    package init(_ description: String) { self.init(description: description) }
}

/// Has one set of credentials. Create all clients before the first request.
package struct SNMPClient: Sendable {
    package enum Credentials: Sendable {
        case community(String, version: Int)
        case user(String, authProtocol: String, authPassword: String, privProtocol: String, privPassword: String)
    }

    private let port: Int, timeoutSeconds: Double
    /// Not changed after the initializer.
    private nonisolated(unsafe) let template: OpaquePointer

    private static let loadError = csnmp_load().map { String(cString: $0) }

    package init(_ credentials: Credentials, port: Int, timeoutSeconds: Double) throws(SNMPError) {
        if let reason = Self.loadError {
            throw SNMPError(description: "cannot load Net-SNMP (Debian package libsnmp40): \(reason)")
        }
        guard let template = csnmp_new_credentials() else { throw SNMPError(description: "out of memory") }
        self.template = template
        let error =
            switch credentials {
            case .community(let community, let version): csnmp_set_community(template, Int32(version), community)
            case .user(let user, let authProtocol, let authPassword, let privProtocol, let privPassword):
                csnmp_set_user(template, user, authProtocol, authPassword, privProtocol, privPassword)
            }
        if let error { throw SNMPError(description: String(cString: error)) }
        (self.port, self.timeoutSeconds) = (port, timeoutSeconds)
    }

    /// - Parameters:
    ///   - known: from earlier polls. They stand in for what cannot be read.
    ///   - failureCount: of the polls before this one.
    package func inventory(of device: IPAddress, known: DeviceInventory.Names, failureCount: Int) throws(SNMPError)
        -> DeviceInventory
    {
        let peer = device.isIPv6 ? "udp6:[\(device)]:\(port)" : "udp:\(device):\(port)"
        guard let handle = csnmp_open(template, peer, Int(timeoutSeconds * 1e6), 1) else {
            throw SNMPError(description: "cannot open a socket")
        }
        defer { csnmp_close(handle) }
        let session = SNMPSession(now: { monotonicNow }) { name, count throws(SNMPError) in
            try objects(handle, after: name, count: count)
        }
        return try DeviceInventory(session, known: known, probesInterfaces: failureCount % 2 == 1)
    }
}

private final class Response {
    var rows: [SNMPSession.Row] = []

    static let valueBytesMax = 255
}

private func objects(_ handle: OpaquePointer, after name: [UInt32], count: Int) throws(SNMPError) -> [SNMPSession.Row] {
    let response = Response()
    var concernsObject: Int32 = 0
    let error = csnmp_next(
        handle, name, name.count, Int32(count),
        { owner, name, nameCount, bytes, byteCount, integer in
            guard let owner else { return }
            // Some devices send a numeric port ID as an integer.
            let value =
                bytes == nil
                ? Array(String(integer).utf8)
                : Array(UnsafeBufferPointer(start: bytes, count: min(byteCount, Response.valueBytesMax)))
            Unmanaged<Response>.fromOpaque(owner).takeUnretainedValue().rows.append(
                SNMPSession.Row(
                    index: Array(UnsafeBufferPointer(start: name, count: nameCount)), bytes: value, integer: integer))
        }, Unmanaged.passUnretained(response).toOpaque(), &concernsObject)
    if let error { throw SNMPError(description: String(cString: error), concernsObject: concernsObject != 0) }
    return response.rows
}
