// Many routes for one neighbor in one request. The response says what the next batch may contain without being refused.

internal import BGP
internal import Bytes
internal import Definitions
internal import HTTPRouter
internal import JSON

struct RouteBatch {
    /// Definitions by name.
    private(set) var routes = JSONObject()
    private(set) var families: Set<Family> = []

    static let responseSchema =
        #"{"type":"object","properties":{"room":{"type":"integer"},"reserved":{"type":"array","items":{"type":"string"}}}}"#

    init(_ json: JSONValue, neighbor: String) throws {
        guard case .array(let elements) = json else {
            throw HTTPProblem.badRequest("expected an array of routes, found \(json.kind)")
        }
        for (index, element) in elements.enumerated() {
            guard let route = element.object, case .string(let text)? = route["prefix"],
                let prefix = AddressPrefix(text)
            else {
                throw HTTPProblem.badRequest("route \(index): expected an object with a prefix such as 203.0.113.0/24")
            }
            routes.set(ScriptedRoutes.name(neighbor, prefix), .object(route.bound(toSessionOf: neighbor)))
            families.insert(prefix.address.isIPv6 ? .ipv6 : .ipv4)
        }
    }

    var document: JSONValue {
        var document = JSONObject()
        document.set(DefinitionKind.route.member, .object(routes))
        return .object(document)
    }

    /// - Parameter others: prefixes of other definitions, which may take precedence.
    static func response(room: Int, others: [AddressPrefix]) -> JSONValue {
        let regions = others.map {
            $0.address.isIPv6
                ? "6 \($0.address.high >> 48) \($0.length)" : "4 \($0.address.low >> 24 & 255) \($0.length)"
        }
        var response = JSONObject()
        response.set("room", .number(Double(max(0, room))))
        response.set("reserved", .array(Set(regions).ordered().map(JSONValue.string)))
        return .object(response)
    }
}

extension JSONObject {
    /// A route or rule that is only for this neighbor, and ends with its session.
    func bound(toSessionOf neighbor: String) -> JSONObject {
        var body = self
        body.set("neighbors", .array([.string(neighbor)]))
        body.set("whileUp", .bool(true))
        return body
    }
}
