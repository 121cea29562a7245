// The cables of NetBox's REST API (`/api/dcim/cables/`). Its CSV exports are tables.

internal import JSON

extension TopologyFile {
    mutating func readNetBox(_ json: JSONValue) throws {
        guard json["next"] == nil else {
            throw ImportError(nil, "this is only one page of NetBox's cables; join the results of all pages")
        }
        for (index, cable) in (json["results"] ?? json).elements.enumerated() {
            let origin = cable["id"]?.scalar.map { "cable \(JSONValue.quotedPrefix(of: $0))" } ?? "entry \(index + 1)"
            guard cable.object?["a_terminations"] != nil || cable.object?["termination_a"] != nil else {
                throw ImportError(origin, "expected a NetBox cable with a_terminations and b_terminations")
            }
            // Before version 3.3 a cable had one termination on each side.
            let sides = ["a", "b"].map { side in
                cable["\(side)_terminations"]?.elements.map { (type: $0["object_type"], object: $0["object"]) }
                    ?? [(type: cable["termination_\(side)_type"], object: cable["termination_\(side)"])]
            }
            let status = cable["status"].flatMap { ($0["value"] ?? $0).scalar }
            if let cause = TopologyFile.causeToSkip(
                types: sides.joined().map { $0.type?.scalar ?? "" }, status: status ?? "")
            {
                skip(origin, because: cause)
            } else if sides.contains(where: { $0.count != 1 }) {
                skip(origin, because: TopologyFile.notPointToPoint)
            } else {
                let ends = sides.map {
                    ($0[0].object?["device"]?["name"]?.scalar ?? "", $0[0].object?["name"]?.scalar ?? "")
                }
                if ends.contains(where: \.0.isEmpty) {
                    skip(origin, because: "an end has no device name")
                } else {
                    try add(ends[0], ends[1], from: origin)
                }
            }
        }
    }

    static let notPointToPoint = "the cable does not have exactly one port at each end"

    /// - Parameter types: of the terminations, such as `dcim.interface`; empty where unknown.
    static func causeToSkip(types: [String], status: String) -> String? {
        if ["planned", "decommissioning"].contains(status.lowercased()) {
            return "the cable is planned or being decommissioned"
        }
        return types.allSatisfy { $0.isEmpty || $0.lowercased().hasSuffix("interface") }
            ? nil : "the cable ends at a patch panel, circuit, console or power port"
    }
}
