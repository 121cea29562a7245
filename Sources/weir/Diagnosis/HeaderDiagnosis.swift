// Findings about sampled headers that are too short or unreadable.

package import JSON

package enum HeaderDiagnosis {
    /// The default of most agents, which suffices for one tunnel. Unit: bytes.
    private static let usualBytes = 128.0
    private static let settings =
        "`sflow flow-sampling max-header` on Huawei, `sflow max-sampled-size` on NX-OS, "
        + "`headerBytes` in hsflowd.conf, `header` in Open vSwitch"

    /// - Parameters:
    ///   - defects: the member `sampling.headers` of `/setup/json`.
    ///   - agents: the addresses of interest; nil for all.
    package static func findings(defects: JSONValue?, agents: Set<String>?) -> [Finding] {
        (defects?.list ?? []).compactMap { defect in
            let addresses = (defect["agents"]?.list ?? []).compactMap(\.text).filter { agents?.contains($0) ?? true }
            guard !addresses.isEmpty else { return nil }
            let who = listed(addresses.map(harmless))
            return defect["defect"]?.text == "short" ? short(defect.number("bytes"), at: who) : unreadable(at: who)
        }
    }

    private static func short(_ bytes: Double, at who: String) -> Finding {
        let needed = bytes < usualBytes ? usualBytes : 2 * bytes
        return Finding(
            weight: bytes < usualBytes ? .fault : .hint,
            what: "The sampled headers of \(who) are too short: \(counted(bytes, "byte")) end before the addresses of "
                + "tunneled packets, so flows and paths do not show their hosts there.",
            advice: "Raise the sFlow header size to at least \(counted(needed, "byte")): \(settings).")
    }

    private static func unreadable(at who: String) -> Finding {
        .fault(
            "The sampled headers of \(who) are unreadable, so flows and paths lack their addresses.",
            advice:
                "Set the sFlow header size to \(counted(usualBytes, "byte")) (\(settings)), and sample Ethernet or IP "
                + "headers. If that does not help, update the device's software.")
    }
}
