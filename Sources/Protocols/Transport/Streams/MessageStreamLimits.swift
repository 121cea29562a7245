// The settings of message streams, the same for both sides, each with the reason for its default.

package struct MessageStreamLimits: Sendable {
    /// Size of one message, compressed or not. The largest have a topology, with indentation; a larger message ends the stream.
    package var messageBytesMax = 160 * 1024 * 1024
    /// Bytes that the peer may send on a stream before ``MessageStream/receive()`` takes them: the memory that a stream with an
    /// idle reader can hold, beside one message being assembled.
    package var streamWindowBytes = 1024 * 1024
    /// Bytes that the peer may send on all streams of a connection together before they are taken. This is more than they can
    /// hold in total, since otherwise streams with idle readers would block the others.
    package var connectionWindowBytes = 512 * 1024 * 1024
    /// Interval of PINGs to a peer …
    package var pingIntervalSeconds = 1.0
    /// … and the time without an answer after which it is considered gone.
    package var pingTimeoutSeconds = 3.0

    package init() {}
}
