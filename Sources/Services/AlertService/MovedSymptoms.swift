// An open incident stays with its switch and its port when their address or ifIndex changes.

internal import AgentRecords
internal import Alerts
internal import Bytes
internal import FabricHealth

struct MovedSymptoms {
    private let inventory: StoredInventory
    private let addresses: [IPAddress: IPAddress]

    init(_ report: FabricReport) {
        inventory = report.liveness.inventory
        addresses = inventory.currentAddresses
    }

    /// The symptom's condition at its new location; nil if it has not moved.
    func condition(of symptom: Symptom) -> AlertCondition? {
        // A new address ends the silence of the old one.
        guard symptom.rule.kind != FabricProblem.Kind.switchSilent.rawValue else { return nil }
        let old = symptom.condition.location
        guard let address = old.agent else { return nil }
        let agent = addresses[address] ?? address
        var new = old
        new.agent = agent
        if let ifIndex = old.ifIndex, let name = old.port {
            let renumbered: UInt32? = inventory.newIfIndex(of: SwitchPort(agent, ifIndex), named: name)
            if let renumbered { new.dataSource = AlertDataSource(ifIndex: renumbered) }
        }
        guard new != old else { return nil }
        var condition = symptom.condition
        condition.move(to: new, ids: Array(zip(ids(of: symptom, at: old), ids(of: symptom, at: new))))
        return condition
    }

    /// The IDs that its condition can have. Only a hash of the real one is stored.
    private func ids(of symptom: Symptom, at location: AlertLocation) -> [String] {
        let place = [location.agent?.description, location.dataSource?.description].compactMap(\.self)
        switch symptom.rule.source {
        case .problem:
            let id = ([symptom.rule.name] + place).joined(separator: ":")
            return ["", ":in", ":out", ":reversed", " mild", ":in mild", ":out mild"].map { id + $0 }
        case .threshold:
            return ["", symptom.condition.labels["flowKey"] ?? ""].map { (place + [$0]).joined(separator: " ") }
        case .attack, .test:
            return []
        }
    }
}
