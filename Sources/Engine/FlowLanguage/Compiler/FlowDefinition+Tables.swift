// Which of the leader's tables a definition reads.

extension FlowDefinition {
    /// The labels that it reads.
    package var labelNames: [String] { (try? Compiler.compile(self, seed: 0))?.labelNames ?? [] }

    /// Whether a key, a value or the filter uses `hostaddress:`.
    package var usesHostAddresses: Bool { uses(.hostAddress) }

    /// The same for `vlanhost:`.
    package var usesVLANHosts: Bool { uses(.vlanHost) }

    private func uses(_ code: Op.Code) -> Bool {
        (try? Compiler.compile(self, seed: 0))?.ops.contains { $0.code == code } ?? false
    }
}
