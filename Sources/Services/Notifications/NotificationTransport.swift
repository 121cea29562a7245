// Sends one message to a webhook, a mail server or a syslog server.

package import Alerts
internal import Clocks
internal import DataFiles
package import Definitions
internal import JSON
internal import NIOCore
internal import OutboundHTTP
internal import Synchronization
internal import Timestamps
package import Transport

package final class NotificationTransport: Sendable {
    private let authoritiesFile: String?
    private let certificate: ClientCertificate?
    /// Name of this machine.
    private let hostName: String
    /// Created at their first use: a server without webhooks does not need libcurl.
    private let client = Mutex<OutboundHTTPClient?>(nil)
    /// One for each server, because it remembers whether that has accepted the client certificate.
    private let senders = Mutex<[NotificationAddress: (sender: MessageSender, files: [FileIdentity?])]>([:])

    private static let sendersMax = 256

    /// - Parameters:
    ///   - authoritiesFile: certificates that are trusted in addition to those of the system.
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
        if case .syslog = address { _ = try sender(for: address) } else { _ = try httpClient() }
    }

    /// Scheme, host and port.
    package static func origin(of url: String) -> String { OutboundRequest.origin(of: url) }

    @Sendable package func send(_ message: AlertMessage, to address: NotificationAddress) async -> DeliveryError? {
        switch address {
        case .http(let url):
            do {
                return try await post(message, to: url)
            } catch {
                return redacted(error, url: url)
            }
        case .mail(let destination):
            do {
                return try await mail(message, to: destination)
            } catch {
                return redacted(error, url: destination.url)
            }
        case .syslog(let scheme, let host, let port):
            // RFC 5424 section 6, with the facility local0.
            let time = Timestamp.text(StateClock(.machine).now)
            let way = MessageSender.Scheme(rawValue: scheme) ?? .udp
            let text =
                "<\(16 * 8 + message.severity)>1 \(time) \(hostName) weir - \(message.identifier) - \(message.text)"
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

    private func post(_ message: AlertMessage, to configuredURL: String) async throws -> DeliveryError? {
        var url = configuredURL
        if let path = message.defaultPath, !url.contains("?"), url.split(separator: "/").count == 2 {
            url = (url.hasSuffix("/") ? String(url.dropLast()) : url) + path
        }
        var request = OutboundRequest(url, method: "POST", timeout: 10, responseBytesMax: nil)
        (request.headers, request.body) = ([("content-type", "application/json")], Array(message.text.utf8))
        // A mistyped URL often redirects to a page with status 200.
        request.followsRedirects = false
        if let token = message.token { request.headers.append(("authorization", "Bearer \(token)")) }
        let response = try await httpClient().send(request)
        guard !(200...299).contains(response.status) else { return nil }
        var key = message.token
        // PagerDuty's key is in the body.
        let body = try? RelaxedJSON.parse(request.body, sizeMax: request.body.count)
        if case .string(let routingKey)? = body?.object?["routing_key"] { key = routingKey }
        return DeliveryError(response, url: configuredURL, token: key, now: StateClock(.machine).now)
    }

    private func mail(_ message: AlertMessage, to destination: MailDestination) async throws -> DeliveryError? {
        let envelope = MailEnvelope(
            sender: destination.sender, recipients: message.mailboxes ?? destination.recipients, user: destination.user,
            password: message.token, requiresTLS: destination.requiresTLS)
        let request = OutboundRequest(
            destination.url(greetingAs: hostName), envelope: envelope, message: Array(message.text.utf8))
        guard let outcome = try await httpClient().send(request).mail else { return nil }
        let redaction = Redaction(url: destination.url, token: message.token, encodedTokens: envelope.encodedPasswords)
        return DeliveryError(outcome, redaction: redaction)
    }

    private func redacted(_ error: any Error, url: String) -> DeliveryError {
        let origin = OutboundRequest.origin(of: url)
        let authority = origin.drop { $0 != "/" }.dropFirst(2)
        let host =
            authority.hasPrefix("[")
            ? authority.dropFirst().prefix { $0 != "]" } : authority.prefix { $0 != ":" }
        return redacted("\(error)".replacing("request to \(origin) failed: ", with: ""), host: host)
    }

    private func redacted(_ text: String, host: Substring) -> DeliveryError {
        DeliveryError(
            description: host.isEmpty
                ? text : text.replacing(host, with: "HOST").replacing(host.lowercased(), with: "HOST"))
    }

    private func httpClient() throws -> OutboundHTTPClient {
        try client.withLock { client in
            let made =
                try client
                ?? OutboundHTTPClient(
                    authoritiesFile: authoritiesFile, addsToSystemRoots: true,
                    certificate: certificate.map { ($0.certificatePath, $0.keyPath) })
            client = made
            return made
        }
    }

    private func sender(for address: NotificationAddress) throws -> MessageSender {
        let files = [authoritiesFile, certificate?.certificatePath, certificate?.keyPath].map {
            $0.flatMap(FileIdentity.init(path:))
        }
        let known = senders.withLock { $0[address] }
        if let known, known.files == files { return known.sender }
        let sender: MessageSender
        do {
            sender = try MessageSender(authoritiesFile: authoritiesFile, certificate: certificate)
        } catch {
            // The files may be half written.
            guard let known else { throw error }
            return known.sender
        }
        senders.withLock { senders in
            if senders.count >= NotificationTransport.sendersMax { senders = [:] }
            senders[address] = (sender, files)
        }
        return sender
    }
}
