// A client's settings, each with the reason for its default.

extension PeerClient {
    /// The limits of message streams are members too: `configuration.streamWindowBytes`.
    @dynamicMemberLookup
    package struct Configuration: Sendable {
        /// Name or address of the node.
        package var host: String
        package var port: Int
        /// Time limit for one attempt. Within a data centre connecting takes a millisecond, or a second after a lost first
        /// packet.
        package var connectTimeoutSeconds = 3.0
        /// Time from opening a stream to the peer's answer.
        package var openTimeoutSeconds = 10.0
        package var limits = MessageStreamLimits()
        package var counters = PeerCounters()
        /// Without certificates or keys: HTTP/2 without TLS, by prior knowledge (RFC 9113, section 3.3).
        package var tls: PeerTLS?
        package var preSharedKeys: PreSharedKey.Source?
        /// Whether a server without TLS must be a process of the same Unix user.
        package var requiresOwnUser: Bool = false
        /// Called when a stream cannot be opened because of a certificate or a key.
        package var onTLSFailure: @Sendable (PeerError) -> Void = { _ in }
        /// Header fields that identify this node in each new stream.
        package var credentials: @Sendable () -> HTTPHeaderFields = { [:] }
        /// Checks who has responded to a new stream. An error ends the stream before any message, or replaces a refusal.
        package var verify: @Sendable (PeerResponse) throws(PeerError) -> Void = { _ in }

        package init(host: String, port: Int) {
            self.host = host
            self.port = port
        }

        package subscript<Value>(dynamicMember member: WritableKeyPath<MessageStreamLimits, Value>) -> Value {
            get { limits[keyPath: member] }
            set { limits[keyPath: member] = newValue }
        }

        var usesTLS: Bool { tls != nil || preSharedKeys != nil }
        var scheme: String { usesTLS ? "https" : "http" }
        var name: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

        /// Interval of the connection's timer: fine enough for the shorter of the two times.
        var tickSeconds: Double {
            min(max(min(limits.pingIntervalSeconds, limits.pingTimeoutSeconds) / 4, 0.005), 1)
        }
    }
}
