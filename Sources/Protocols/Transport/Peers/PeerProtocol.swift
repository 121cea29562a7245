// The version of the messages inside the streams between two nodes. A build speaks exactly one, and refuses all others.

enum PeerProtocol {
    /// Raise it only for a change that tagged fields cannot express: such an upgrade has to stop all nodes.
    static let version: String = "10"
    /// The header field of every request and response that has the sender's version.
    static let headerName: String = "weir-protocol"
    /// The beginning of the names of all header fields that are specific to streams between nodes.
    static let headerPrefix: String = "weir-"
    /// The status with which a server refuses another version.
    static let refusalStatus: Int = 400
    /// Why nodes without TLS refuse each other.
    static let otherUser: String =
        "without a cluster secret, all nodes must run on one machine as one Unix user: \(PreSharedKey.advice)"

    static func isSpoken(in headers: HTTPHeaderFields) -> Bool { headers[headerName] == version }

    /// For an operator, who may read it on either node.
    static func mismatch(with headers: HTTPHeaderFields) -> String {
        let versions = headers[headerName]?.prefix(64).split(separator: ",").compactMap { Int(trimmed($0)) }
        let other = versions?.max().map(String.init) ?? "an unknown version"
        return "one node speaks protocol \(version), and the other \(other); "
            + "stop all nodes, and start them with the same release"
    }
}
