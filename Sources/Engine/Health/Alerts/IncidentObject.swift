// What an incident is about: the smallest object that contains all of its causes.

internal import Bytes
internal import Definitions
internal import JSON
internal import Labels

package struct IncidentObject: Equatable, Sendable {
    package enum Kind: String, Sendable {
        case port, link, lag, traffic, device, rack, pod, fabric, job, target, collector
    }

    let kind: Kind
    let name: String
    /// Unique among those of its kind.
    let id: String

    static let fabric = IncidentObject(.fabric, "fabric")

    package init(_ kind: Kind, _ name: String, id: String? = nil) {
        self.kind = kind
        self.name = name.shortened(to: 512)
        self.id = id ?? self.name
    }

    init?(json: JSONValue) {
        guard let stored = json.object, case .string(let kind)? = stored["kind"], let kind = Kind(rawValue: kind),
            case .string(let name)? = stored["name"], case .string(let id)? = stored["id"]
        else { return nil }
        self.init(kind, name, id: id)
    }

    package static func == (a: IncidentObject, b: IncidentObject) -> Bool { a.kind == b.kind && a.id == b.id }

    var json: JSONValue {
        .object(JSONObject(["kind": .string(kind.rawValue), "name": .string(name), "id": .string(id)]))
    }

    /// Where something happens, as in "3 occurrences in rack r7".
    var phrase: String? {
        switch kind {
        case .port, .link, .device, .target: "on \(name)"
        case .lag: "on the LAG \(name)"
        case .traffic: "caused by \(name)"
        case .rack, .pod: "in \(kind.rawValue) \(name)"
        case .fabric, .job, .collector: nil
        }
    }
}

extension AlertCondition {
    /// Those that contain it, from the smallest to the largest.
    var objects: [IncidentObject] {
        if let job = labels["gpuJob"] { return [IncidentObject(.job, job)] }
        if let target = labels["target"] { return [IncidentObject(.target, target)] }
        guard let agent = location.agent else { return location.node.map { [IncidentObject(.collector, $0)] } ?? [] }
        var objects: [IncidentObject] = []
        if let link = labels["link"] {
            objects.append(IncidentObject(.link, link))
        } else if let dataSource = location.dataSource {
            let device: String = location.node ?? labels["node"] ?? agent.description
            let port: String = location.port ?? labels["port"] ?? dataSource.description
            objects.append(IncidentObject(.port, "\(device) \(port)", id: "\(agent) \(dataSource)"))
        }
        objects += bundles
        for case let end? in [location, peer] {
            guard let address = end.agent?.description else { continue }
            objects.append(IncidentObject(.device, end.node ?? address, id: address))
        }
        return objects + areas
    }

    /// A link is in the racks and pods of both its ends.
    mutating func findAreas(in table: LabelTable) {
        let agents = [location.agent, peer?.agent].compactMap(\.self)
        for kind in [IncidentObject.Kind.rack, .pod] {
            for agent in agents {
                guard let name = table.label(kind.rawValue, of: agent, port: nil) else { continue }
                // Sites number their racks independently.
                let id = table.label("site", of: agent, port: nil).map { "\($0) \(name)" }
                areas.append(IncidentObject(kind, name, id: id))
            }
        }
    }
}

extension Incident {
    /// Those that contain all of its causes, from the smallest to the largest.
    var objects: [IncidentObject] { groupSize > 1 ? groupObjects : symptoms[0].condition.objects }
    var object: IncidentObject { objects.first ?? .fabric }

    static func objects(containing conditions: [AlertCondition]) -> [IncidentObject] {
        var shared = conditions.first?.objects ?? []
        for condition in conditions.dropFirst() where !shared.isEmpty {
            shared = shared.filter(condition.objects.contains)
        }
        return shared
    }

    /// Takes in the fault of a further object.
    mutating func widen(to condition: AlertCondition) {
        groupObjects = objects.filter(condition.objects.contains)
        if groupSize == 1 { wasSentAlone = !recipients.isEmpty }
        groupSize += 1
    }
}

extension [Incident] {
    /// Lists an incident as a symptom of its cause, if that is here, at least as severe, and not over before it.
    package var withEffectsAsSymptoms: [Incident] {
        guard contains(where: { $0.cause != nil }) else { return self }
        let positions = Dictionary(indices.map { (self[$0].id, $0) }) { $1 }
        var all = self
        var effects: Set<String> = []
        for effect in self {
            guard let position = effect.cause.flatMap({ positions[$0] }) else { continue }
            guard self[position].severity >= effect.severity else { continue }
            guard self[position].end == nil || effect.end != nil else { continue }
            var symptom = effect.leading
            symptom.condition.isSecondary = true
            all[position].symptoms.insert(symptom, at: 1)
            all[position].count += 1
            effects.insert(effect.id)
        }
        return all.filter { !effects.contains($0.id) }
    }
}
