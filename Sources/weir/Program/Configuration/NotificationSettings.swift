// What the settings say about notifications. Creating it reads all their files, so that a start fails on one that is
// unusable.

internal import Bytes
internal import DataFiles
internal import Definitions
internal import Logging
internal import Notifications
internal import Settings
internal import Transport

struct NotificationSettings {
    let transport: NotificationTransport
    let receivers: [Notifier.Destination]
    let template: String?

    init(_ settings: Settings) throws {
        template = try settings.notifyTemplate.flatMap { path in
            guard !settings.notify.isEmpty else { return nil }
            do {
                let bytes = try Descriptor.file(path: path).readAll(sizeMax: 64 << 10)
                return String(decoding: try utf8Text(bytes), as: UTF8.self)
            } catch {
                let cause: String = (error as? SystemError)?.text ?? "\(error)"
                throw CommandError("cannot read the template from \(path): \(cause)")
            }
        }
        guard settings.notifyCert != nil || settings.notifyKey == nil else {
            throw CommandError("--notify-key requires --notify-cert")
        }
        if let url = settings.httpExternalURL,
            !url.hasPrefix("http://") && !url.hasPrefix("https://") || url.utf8.contains(where: " ?#|".utf8.contains)
        {
            throw CommandError("--http-external-url: expected a URL without a query, such as https://weir.example.com")
        }
        let certificate = settings.notifyCert.map {
            ClientCertificate(certificatePath: $0, keyPath: settings.notifyKey ?? $0)
        }
        do {
            let transport = try NotificationTransport(
                authoritiesFile: settings.notifyCA, certificate: certificate, hostName: machineName())
            self.transport = transport
            receivers = try settings.notify.enumerated().map { index, url in
                var receiver = Notifier.Destination("--notify[\(index)]", try NotificationAddress(url))
                try transport.check(receiver.address)
                // The rest of a webhook's URL is a secret.
                receiver.failure = (
                    "Failed to send attack notification", ["address": "\(NotificationTransport.origin(of: url))"]
                )
                return receiver
            }
        } catch {
            throw CommandError("--notify: \(error)")
        }
    }

    /// The base of links in notifications.
    static func consoleURL(_ settings: Settings, port: Int) -> String {
        if let url = settings.httpExternalURL { return url.hasSuffix("/") ? String(url.dropLast()) : url }
        let host = settings.httpHostname.flatMap { ["0.0.0.0", "::"].contains($0) ? nil : $0 } ?? machineName()
        return "\(settings.httpTLSCert == nil ? "http" : "https")://\(host.contains(":") ? "[\(host)]" : host):\(port)"
    }
}
