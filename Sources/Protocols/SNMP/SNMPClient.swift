// Walks SNMP tables, within bounds that a broken or hostile device cannot exceed. Everything here blocks.

package import Bytes
internal import CSNMP
internal import Clocks

package struct SNMPError: Error, Sendable, CustomStringConvertible {
    package let description: String
}

/// There is one per process, because the library has one set of credentials.
package struct SNMPClient: Sendable {
    package enum Credentials: Sendable {
        case community(String, version: Int)
        case user(String, authProtocol: String, authPassword: String, privProtocol: String, privPassword: String)
    }

    fileprivate let port: Int, timeoutSeconds: Double

    package init(_ credentials: Credentials, port: Int, timeoutSeconds: Double) throws(SNMPError) {
        if let reason = csnmp_load() {
            throw SNMPError(description: "cannot load Net-SNMP (Debian package libsnmp40): \(String(cString: reason))")
        }
        let error =
            switch credentials {
            case .community(let community, let version): csnmp_set_community(Int32(version), community)
            case .user(let user, let authProtocol, let authPassword, let privProtocol, let privPassword):
                csnmp_set_user(user, authProtocol, authPassword, privProtocol, privPassword)
            }
        if let error { throw SNMPError(description: String(cString: error)) }
        (self.port, self.timeoutSeconds) = (port, timeoutSeconds)
    }

    package func inventory(of device: IPAddress) throws(SNMPError) -> DeviceInventory {
        try DeviceInventory(SNMPSession(self, device))
    }
}

final class SNMPSession {
    struct Row {
        /// The part of the object identifier after the column.
        var index: [UInt32]
        var bytes: [UInt8] = [], integer = 0
    }

    private final class Response { var rows: [Row] = [] }

    private let handle: OpaquePointer
    private let deadline = monotonicNow + SNMPSession.secondsMax * 1_000_000_000
    /// Objects per request.
    private var repetitions: Int32 = 25

    private static let rowsMax = 20_000, valueBytesMax = 255, secondsMax: Int64 = 120

    fileprivate init(_ client: SNMPClient, _ device: IPAddress) throws(SNMPError) {
        let peer = device.isIPv6 ? "udp6:[\(device)]:\(client.port)" : "udp:\(device):\(client.port)"
        guard let handle = csnmp_open(peer, Int(client.timeoutSeconds * 1e6), 1) else {
            throw SNMPError(description: "cannot open a socket")
        }
        self.handle = handle
    }

    deinit { csnmp_close(handle) }

    /// The first rows of a column; none if the device does not have it.
    func walk(_ column: [UInt32], rowsMax: Int = SNMPSession.rowsMax) throws(SNMPError) -> [Row] {
        var rows: [Row] = [], last = column
        while rows.count < rowsMax {
            guard monotonicNow < deadline else { throw SNMPError(description: "not finished after \(SNMPSession.secondsMax) seconds") }
            let objects = try next(after: last, count: Int32(min(Int(repetitions), rowsMax - rows.count)))
            if objects.isEmpty { break }
            for var object in objects {
                guard object.index.starts(with: column) else { return rows }
                guard last.lexicographicallyPrecedes(object.index) else {
                    throw SNMPError(description: "object identifiers do not increase")
                }
                last = object.index
                object.index.removeFirst(column.count)
                rows.append(object)
            }
        }
        return rows
    }

    private func next(after name: [UInt32], count: Int32) throws(SNMPError) -> [Row] {
        let response = Response()
        let error = csnmp_next(
            handle, name, name.count, count,
            { owner, name, nameCount, bytes, byteCount, integer in
                guard let owner else { return }
                let value = UnsafeBufferPointer(start: bytes, count: min(byteCount, SNMPSession.valueBytesMax))
                Unmanaged<Response>.fromOpaque(owner).takeUnretainedValue().rows.append(
                    Row(index: Array(UnsafeBufferPointer(start: name, count: nameCount)), bytes: Array(value), integer: integer))
            }, Unmanaged.passUnretained(response).toOpaque())
        guard let error else { return response.rows }
        guard count > 4 else { throw SNMPError(description: String(cString: error)) }
        // Some devices reject large responses, and some networks drop their fragments.
        repetitions = 4
        return try next(after: name, count: repetitions)
    }
}
