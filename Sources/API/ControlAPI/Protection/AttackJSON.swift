// Attacks and mitigations as JSON.

internal import BGP
internal import Bytes
internal import JSON
internal import NetworkModel
internal import Packets
internal import Protection
internal import ProtectionService

extension JSONWriter {
    mutating func report(_ report: ProtectionReport, _ page: ListPage) {
        func matches(_ attack: Attack) -> Bool {
            page.matches([attack.key.name, "\(attack.key.target)", attack.group])
        }
        let current = report.attacks.filter { matches($0.attack) }
        let past = report.past.filter(matches)
        object { json in
            if page.part(of: current).count < current.count { json.member("count", current.count) }
            if page.part(of: past).count < past.count { json.member("pastCount", past.count) }
            json.list("attacks", Array(page.part(of: current))) { $0.attack($1.attack, $1) }
            json.list("past", Array(page.part(of: past))) { $0.attack($1, nil) }
            json.list("stale", report.stale) { json, stale in
                json.object { json in
                    json.member("name", stale.name)
                    json.list("neighbors", stale.neighbors) { $0.string($1) }
                    json.member("until", Int64(stale.until * 1000))
                    json.member("reason", stale.reason)
                }
            }
            if !report.tunnels.isEmpty { json.list("tunnels", report.tunnels) { $0.tunnel($1) } }
            json.member("detecting", report.isDetecting)
            if let warning = report.blindSpot { json.member("warning", warning) }
            if report.lacksTopology { json.member("perAgent", true) }
        }
    }

    /// - Parameter entry: nil for an attack that has ended.
    mutating func attack(_ attack: Attack, _ entry: ProtectionReport.Entry?) {
        object { $0.members(of: attack, entry) }
    }

    mutating func members(of attack: Attack, _ entry: ProtectionReport.Entry?) {
        member("name", attack.key.name)
        member("target", "\(attack.key.target)")
        member("kind", attack.key.kind.name)
        member("group", attack.group)
        member("scope", attack.key.scope.rawValue)
        member("began", Int64(attack.began * 1000))
        if let ended = attack.ended { member("ended", Int64(ended * 1000)) }
        member("seen", Int64(attack.seen * 1000))
        if entry != nil { rates("now", attack.load, error: attack.loadError) }
        rates("peak", attack.peak, error: attack.peakError)
        if attack.isRateMinimum { member("atLeast", true) }
        if let usual = attack.usual { rates("usual", usual) }
        if let entry { members(of: entry) }
        if let tunnel = attack.tunnel { member("tunnel") { $0.tunnel(tunnel) } }
        let isActive = entry?.status.state == .active
        let warnings = [attack.warning, isActive ? attack.mitigationWarning : nil].compactMap(\.self)
        if !warnings.isEmpty { member("warning", warnings.joined(separator: "; ")) }
        let thresholds = [
            ("packets", attack.thresholds.packets), ("bits", attack.thresholds.bits),
            ("sources", attack.thresholds.sources),
        ]
        for alias in ["thresholds", "limits"] {
            member(alias) { json in
                json.object { json in
                    for case (let name, let value?) in thresholds { json.member(name, value.rounded()) }
                }
            }
        }
        list("actions", attack.steps) { json, step in
            json.object { json in
                json.member("time", Int64(step.time * 1000))
                json.member("action", step.action?.rawValue ?? "none")
                if step.action != nil { json.list("routers", step.routers.ordered()) { $0.string($1) } }
            }
        }
        list("moments", attack.moments) { json, moment in
            json.array { json in
                for value in [moment.time * 1000, moment.packets, moment.bits] {
                    json.element { $0.number(value.rounded()) }
                }
            }
        }
    }

    mutating func mitigation(_ delivery: ProtectionReport.Delivery) {
        object { json in
            json.member("name", delivery.mitigation.name)
            switch delivery.mitigation.content {
            case .rule(let match, let then):
                json.texts("match", match.map { ($0.name, $0.text) })
                json.texts("then", then.map { ($0.name, $0.text) })
            case .route(let members): json.texts("route", members.map { ($0.name, $0.text) })
            }
            if let states = delivery.states {
                json.texts("state", states.map { ($0.key, $0.value.text) }.ordered { $0.0 < $1.0 })
            }
        }
    }

    private mutating func members(of entry: ProtectionReport.Entry) {
        member("state", entry.status.state.rawValue)
        if let reason = entry.status.reason { member("reason", reason) }
        member("needsApproval", entry.status.needsApproval)
        member("ignored", entry.attack.decision == .ignore)
        list("routers", entry.status.routers.ordered()) { $0.string($1) }
        for alias in ["mitigations", "measures"] { list(alias, entry.status.mitigations) { $0.mitigation($1) } }
        list("senders", entry.sources) { json, source in
            json.object { json in
                json.member("address", "\(source.address)")
                if let country = source.country { json.member("country", country) }
                if let network = source.network { json.member("network", network) }
                json.member("share", source.share)
            }
        }
        list("ports", entry.ports) { json, port in
            json.object { json in
                json.member("port", port.port)
                json.member("share", port.share)
            }
        }
    }

    private mutating func tunnel(_ tunnel: Tunnel) {
        object { json in
            json.member("source", "\(tunnel.source)")
            json.member("destination", "\(tunnel.destination)")
            if let key = tunnel.greKey { json.member("key", Int64(key)) }
            json.member("state", tunnel.state.rawValue)
        }
    }

    private mutating func rates(_ name: String, _ load: Load, error: Double? = nil) {
        member(name) { json in
            json.object { json in
                json.member("packets", load.packets.rounded())
                json.member("bits", load.bits.rounded())
                json.member("sources", load.sources.rounded())
                if let error { json.member("error", (1000 * error).rounded() / 1000) }
            }
        }
    }

    private mutating func texts(_ name: String, _ members: [(String, String)]) {
        member(name) { json in json.object { json in for (name, text) in members { json.member(name, text) } } }
    }

    private mutating func list<Element>(
        _ name: String, _ elements: [Element], _ write: (inout JSONWriter, Element) -> Void
    ) {
        member(name) { json in json.array { json in for element in elements { json.element { write(&$0, element) } } } }
    }
}
