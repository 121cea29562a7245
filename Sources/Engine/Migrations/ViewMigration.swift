// Converts saved views of console pages that have been merged into others.

package import JSON

package enum ViewMigration {
    /// The view with the page and the parameters that show the same today. Any other view is returned as it is.
    package static func view(_ view: JSONValue) -> JSONValue {
        guard var object = view.object, let page = object.text("page") else { return view }
        let query: String = object.text("query") ?? ""
        guard let successor = successor(of: page, query: query) else { return view }
        let parts: [String] = [successor.parameter, query].filter { !$0.isEmpty }
        object.set("page", .string(successor.page))
        object.set("query", .string(parts.joined(separator: "&")))
        return .object(object)
    }

    private static func successor(of page: String, query: String) -> (page: String, parameter: String)? {
        switch page {
        // With `above`, it is the form of "Alert on this".
        case "alerts": (hasParameter("above", in: query) ? "settings" : "incidents", "")
        case "events": ("incidents", "events=true")
        case "timeline": ("incidents", "changes=true")
        case "link": ("port", "")
        case "setup": ("health", "")
        default: nil
        }
    }

    private static func hasParameter(_ name: String, in query: String) -> Bool {
        query.utf8.split(separator: UInt8(ascii: "&")).contains { parameter in
            parameter.prefix { $0 != UInt8(ascii: "=") }.elementsEqual(name.utf8)
        }
    }
}

extension JSONObject {
    func text(_ name: String) -> String? { if case .string(let text)? = self[name] { text } else { nil } }
}
