// Label rules for the simulated fabrics, so that the map, the matrix and Capacity have groups to show.

internal import Definitions
internal import JSON
internal import Settings

extension Demo {
    func labelRules() throws -> [(name: String, rule: Definition)] {
        try (self == .gpu ? Self.gpuRules : Self.leafSpineRules).map { name, text in
            ("demo-\(name)", try Definition(.label, json: RelaxedJSON.parse(Array(text.utf8), sizeMax: .max)))
        }
    }

    private static let leafSpineRules = [
        ("site", #"{"switches":["leaf*","spine*","host*"],"labels":{"site":"ams1"}}"#),
        ("racks", #"{"name":"^leaf([0-9]+)$","labels":{"rack":"rack$1"}}"#),
        ("web", #"{"switches":["leaf*"],"ports":["swp1","swp2"],"labels":{"tenant":"web"}}"#),
        ("storage", #"{"switches":["leaf*"],"ports":["swp3"],"labels":{"tenant":"storage"}}"#),
        ("analytics", #"{"switches":["leaf*"],"ports":["swp4"],"labels":{"tenant":"analytics"}}"#),
    ]

    private static let gpuRules = [
        ("rails", #"{"name":"^(rail[0-9]+)-leaf([0-9]+)$","labels":{"rail":"$1","rack":"rack$2"}}"#)
    ]
}
