// Requests to other servers, their responses and errors.

package struct OutboundRequest: Sendable {
    /// The highest role that a Weir server grants the request, whatever its credentials and source address. Any URL may
    /// lead back to this server: under another name, through a proxy or by a redirect.
    package enum RoleLimit: String, Sendable { case write, protect, admin }

    /// May contain `USER:PASSWORD@`.
    package var url: String
    package var method: String
    package var headers: [(name: String, value: String)] = []
    package var body: [UInt8] = []
    /// Limit for the whole request, including redirects. Unit: seconds.
    package var timeout: Double
    /// A longer response is an error. With nil, only the beginning of an error's body is read.
    package var responseBytesMax: Int?
    package var followsRedirects = true
    package var roleLimit = RoleLimit.write
    /// For endless responses: called with the body so far, whenever it has grown. True ends the request successfully.
    package var isSufficient: (@Sendable ([UInt8]) -> Bool)?
    /// For downloads: gets the body of a successful response in parts. False aborts the request.
    package var receive: (@Sendable ([UInt8]) -> Bool)?
    /// Only a request with an envelope may use SMTP, so that the URLs of scripts cannot.
    private(set) var envelope: MailEnvelope?

    /// `Caller.roleLimitHeader` of the API.
    private static let roleLimitHeader = "weir-role-limit"
    /// With a wrong length, the body would be read as a second request, which has no role limit. Proxies remove the
    /// fields that `Connection` names.
    private static let reservedHeaders: Set = [
        roleLimitHeader, "content-length", "transfer-encoding", "connection", "upgrade",
    ]

    package init(_ url: String, method: String, timeout: Double, responseBytesMax: Int?) {
        self.url = url
        self.method = method
        self.timeout = timeout
        self.responseBytesMax = responseBytesMax
    }

    /// - Parameter message: with its header, and CRLF after each line.
    package init(_ url: String, envelope: MailEnvelope, message: [UInt8]) {
        self.init(url, method: "MAIL", timeout: Double(SMTPDialogue.totalSeconds), responseBytesMax: nil)
        self.envelope = envelope
        body = message
    }

    /// Scheme, host and port of a URL, for messages. The rest may be a secret.
    package static func origin(of url: String) -> String {
        let url = url.unicodeScalars
        guard let separator = url.firstRange(of: "://".unicodeScalars) else { return "invalid URL" }
        let authority = url[separator.upperBound...].prefix { !"/?#".unicodeScalars.contains($0) }
        return String(url[..<separator.upperBound]) + (authority.split(separator: "@").last.map { String($0) } ?? "")
    }

    var sentHeaders: [(name: String, value: String)] {
        [(OutboundRequest.roleLimitHeader, roleLimit.rawValue)]
            + headers.filter { !OutboundRequest.reservedHeaders.contains($0.name.lowercased()) }
    }

    /// libcurl sends these as they are, so that a line break would start another header field. The body of a CONNECT is
    /// not HTTP.
    var hasValidHead: Bool {
        // For libcurl, a semicolon ends a name too.
        func isToken(_ text: String) -> Bool {
            !text.isEmpty && text.utf8.allSatisfy { (0x21...0x7E).contains($0) && !":;".utf8.contains($0) }
        }
        return isToken(method) && method.uppercased() != "CONNECT"
            && headers.allSatisfy { isToken($0.name) && $0.value.utf8.allSatisfy { $0 >= 0x20 || $0 == 0x09 } }
    }
}

package struct OutboundResponse: Sendable {
    /// After redirects.
    package var url = ""
    package var status = 0
    package var headers: [(name: String, value: String)] = []
    package var body: [UInt8] = []
    /// The outcome of an e-mail; nil for HTTP.
    package var mail: MailOutcome?
}

/// Names only the origin of the URL.
package struct OutboundError: Error, CustomStringConvertible {
    package enum Reason: Sendable { case timeout, cancelled, tls, tooLarge, other }

    package let reason: Reason
    package let description: String

    init(_ reason: Reason, _ description: String) {
        self.reason = reason
        self.description = description
    }

    init(_ reason: Reason, _ cause: String, of request: OutboundRequest) {
        self.init(reason, "request to \(OutboundRequest.origin(of: request.url)) failed: \(cause)")
    }
}
