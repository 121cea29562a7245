// Sends one message to a webhook or a syslog server.

package import Alerts
internal import Clocks
package import Definitions
internal import NIOCore
internal import OutboundHTTP
internal import Synchronization
internal import Timestamps
package import Transport

/// Its text has no part of the URL: even a host name can be a secret.
package struct DeliveryError: Error, CustomStringConvertible {
    package let description: String
    let retryAfterSeconds: Int

    package init(description: String, retryAfterSeconds: Int = 0) {
        self.description = description
        self.retryAfterSeconds = retryAfterSeconds
    }
}

package final class NotificationTransport: Sendable {
    private let authoritiesFile: String?
    private let certificate: ClientCertificate?
    /// Name of this machine.
    private let hostName: String
    /// Created at their first use: a server without webhooks does not need libcurl.
    private let client = Mutex<OutboundHTTPClient?>(nil)
    /// One for each server, because it remembers whether that has accepted the client certificate.
    private let senders = Mutex<[NotificationAddress: MessageSender]>([:])

    private static let sendersMax = 256

    /// - Parameters:
    ///   - authoritiesFile: certificates that servers are checked against; nil for those of the system.
    ///   - certificate: presented to servers that request one.
    /// - Throws: when one of these files is unusable.
    package init(authoritiesFile: String?, certificate: ClientCertificate?, hostName: String) throws {
        self.authoritiesFile = authoritiesFile
        self.certificate = certificate
        self.hostName = hostName
        _ = try MessageSender(authoritiesFile: authoritiesFile, certificate: certificate)
    }

    /// Throws if nothing can ever be sent to this kind of address.
    package func check(_ address: NotificationAddress) throws {
        if address.isHTTP { _ = try httpClient() } else { _ = try sender(for: address) }
    }

    /// Scheme, host and port.
    package static func origin(of url: String) -> String { OutboundRequest.origin(of: url) }

    @Sendable package func send(_ message: AlertMessage, to address: NotificationAddress) async -> DeliveryError? {
        switch address {
        case .http(let url):
            do {
                return try await post(message, to: url)
            } catch {
                let origin = OutboundRequest.origin(of: url), authority = origin.drop { $0 != "/" }.dropFirst(2)
                let host = authority.hasPrefix("[") ? authority.dropFirst().prefix { $0 != "]" } : authority.prefix { $0 != ":" }
                return redacted("\(error)".replacing("request to \(origin) failed: ", with: ""), host: host)
            }
        case .syslog(let scheme, let host, let port):
            // RFC 5424 section 6, with the facility local0.
            let time = Timestamp.text(StateClock(.machine).now), way = MessageSender.Way(rawValue: scheme) ?? .udp
            let text = "<\(16 * 8 + message.severity)>1 \(time) \(hostName) weir - \(message.identifier) - \(message.text)"
            // Over TCP each message begins with its length (RFC 6587 section 3.4.1, RFC 5425 section 4.3).
            let frame = ByteBuffer(string: way == .udp ? text : "\(text.utf8.count) \(text)")
            do {
                try await sender(for: address).send(frame, to: host, port: port, over: way)
                return nil
            } catch {
                return redacted("\(error)", host: host[...])
            }
        }
    }

    private func post(_ message: AlertMessage, to url: String) async throws -> DeliveryError? {
        var url = url
        if let path = message.defaultPath, !url.contains("?"), url.split(separator: "/").count == 2 {
            url = (url.hasSuffix("/") ? String(url.dropLast()) : url) + path
        }
        var request = OutboundRequest(url, method: "POST", timeout: 10, responseBytesMax: nil)
        (request.headers, request.body) = ([("content-type", "application/json")], Array(message.text.utf8))
        if let token = message.token { request.headers.append(("authorization", "Bearer \(token)")) }
        let response = try await httpClient().send(request)
        guard !(200...299).contains(response.status) else { return nil }
        let delay = response.headers.first { $0.name.lowercased() == "retry-after" }.flatMap { Int($0.value) }
        return DeliveryError(description: "HTTP status \(response.status)", retryAfterSeconds: delay ?? 0)
    }

    private func redacted(_ text: String, host: Substring) -> DeliveryError {
        DeliveryError(description: host.isEmpty ? text : text.replacing(host, with: "HOST").replacing(host.lowercased(), with: "HOST"))
    }

    private func httpClient() throws -> OutboundHTTPClient {
        try client.withLock { client in
            let made =
                try client
                ?? OutboundHTTPClient(authoritiesFile: authoritiesFile, certificate: certificate.map { ($0.certificatePath, $0.keyPath) })
            client = made
            return made
        }
    }

    private func sender(for address: NotificationAddress) throws -> MessageSender {
        if let known = senders.withLock({ $0[address] }) { return known }
        let sender = try MessageSender(authoritiesFile: authoritiesFile, certificate: certificate)
        senders.withLock { senders in
            if senders.count >= NotificationTransport.sendersMax { senders = [:] }
            senders[address] = sender
        }
        return sender
    }
}
