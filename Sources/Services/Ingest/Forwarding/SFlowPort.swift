// An ingest node's sFlow port, which is open only while the node is of use. The kernel gives each socket of a shared
// port its part of the agents, whether or not their datagrams get any further.

package import Logging

package struct SFlowPort: Sendable {
    private let receiver: UDPReceiver
    private let logger: Logger
    private let onFailure: @Sendable (IngestError) -> Void

    /// - Parameter onFailure: called if the port cannot be closed or opened again.
    package init(_ receiver: UDPReceiver, logger: Logger, onFailure: @escaping @Sendable (IngestError) -> Void) {
        self.receiver = receiver
        self.logger = logger
        self.onFailure = onFailure
    }

    var isOpen: Bool { receiver.isPortOpen }
    var isShared: Bool { receiver.configuration.sharesPort }

    func open() {
        if change(toOpen: true) { logger.notice("Listening, sFlow port \(receiver.port)") }
    }

    func close() {
        guard change(toOpen: false) else { return }
        logger.warning("Closed the sFlow port: the cluster refuses this node", metadata: ["port": "\(receiver.port)"])
    }

    private func change(toOpen isOpen: Bool) -> Bool {
        do {
            return try receiver.setPort(open: isOpen)
        } catch {
            onFailure(error)
            return false
        }
    }
}
