// The state of the country and ASN databases, and the names of autonomous systems.

package import ActiveDefinitions
internal import APISupport
package import HTTPRouter
internal import JSON
internal import NetworkModel

package enum GeoRoute {
    /// The same as for the names of hosts.
    private static let numbersMax: Int = 500

    package static func route(_ definitions: DefinitionService, indent: Int) -> Route {
        Route(
            .get, "/geo/json", needs: .read, group: "Flows",
            summary: "Get the country and ASN databases, and the names of autonomous systems",
            details:
                "Weir extension. `country` and `asn` have the `path`, `type` and build time (`built`) of the databases "
                + "that this node has loaded, and are absent without one. `names` has those of the requested AS "
                + "numbers that the ASN database knows.",
            queryParameters: [
                Route.Parameter(
                    "asn", "Up to \(numbersMax) AS numbers, separated by `,`; may be repeated.", example: "64496",
                    isRepeatable: true)
            ],
            answer: .object, problems: [400: "invalid parameter"]
        ) { request in
            let numbers: [UInt32] = try numbers(of: request)
            let databases: LoadedDatabases = await definitions.loadedDatabases
            let known: [UInt32: String] = await databases.names(ofSystems: numbers)
            var names = JSONObject()
            for number in numbers {
                if let name = known[number] { names.set(String(number), .string(name)) }
            }
            let body = JSONValue.members([
                "country": databases.countries.map(json), "asn": databases.systems.map(json), "names": .object(names),
            ])
            return .json(indent: indent) { $0.value(body) }
        }
    }

    private static func numbers(of request: RouteRequest) throws -> [UInt32] {
        let texts: [Substring] = request.values("asn").flatMap { $0.split(separator: ",") }
        guard texts.count <= numbersMax else {
            throw HTTPProblem.invalidParameter("asn", "asn: at most \(numbersMax) are allowed")
        }
        return try texts.map { text in
            guard let number = UInt32(text) else {
                throw HTTPProblem.invalidParameter(
                    "asn", "asn: expected numbers from 0 to \(UInt32.max), such as 64496")
            }
            return number
        }
    }

    private static func json(_ file: LoadedDatabases.File) -> JSONValue {
        .members([
            "path": .string(file.path), "type": .string(file.type),
            "built": .number(1000 * Double(file.buildEpochSeconds)),
        ])
    }
}
