// The errors of etcd's gateway, with what to do about those that an operator causes.

extension StoreFault {
    /// Converts an error by its gRPC status code (grpc documentation, "Status codes and their use in gRPC").
    init(etcd response: WebAnswer, of server: String) {
        guard let reader = try? AnswerReader(response.body, source: server), let code = try? reader.number("code")
        else {
            self = StoreFault.withoutCode(response, of: server)
            return
        }
        let text = ((try? reader.text("message")) ?? (try? reader.text("error"))) ?? ""
        let message = "\(server) rejected the request: \(shown(text))"
        switch code {
        case 4: self.init(.timeout, message)
        case 7:
            self.init(
                .notPermitted,
                "\(message); Weir needs an etcd user with read and write permission for the prefix /weir/")
        case 8 where text.contains("space exceeded"):
            self.init(.full, "\(message); run etcdctl compact, etcdctl defrag and etcdctl alarm disarm")
        case 16: self.init(.notPermitted, message)
        // Invalid argument is also the status for requests that are too large, and for failed authentication.
        case 3 where text.contains("too large"): self.init(.tooLarge, message)
        case 3 where text.contains("authentication failed"): self.init(.notPermitted, message)
        case 3 where text.contains("user name is empty"):
            self.init(
                .notPermitted,
                "\(server) requires authentication: add user=NAME&password-file=FILE to the store's parameters")
        case 1, 2, 10, 13, 14: self.init(.unreachable, message)
        default: self.init(.rejected, message)
        }
    }

    private static func withoutCode(_ response: WebAnswer, of server: String) -> StoreFault {
        if response.status == 404 {
            return StoreFault(
                .damaged,
                "\(server) returned status 404: Weir needs etcd 3.4 or later with enable-grpc-gateway set to true")
        }
        if response.mentions("CommonName") {
            return StoreFault(
                .notPermitted,
                "\(server) rejected the client certificate: with authentication enabled, etcd's gateway "
                    + "requires a certificate without a common name (CN), and a user with a password")
        }
        return StoreFault(.damaged, "\(server) returned status \(response.status) and does not appear to be etcd")
    }
}

extension WebAnswer {
    /// Whether this is a short response, as errors are, that contains the text. Stored data cannot imitate a text with
    /// a space: it is in Base64.
    func mentions(_ text: String) -> Bool { body.count <= 1024 && String(decoding: body, as: UTF8.self).contains(text) }
}
