// The parameters with which lists are searched and paged.

internal import AgentRecords
package import HTTPRouter
package import NetworkModel
package import Transport

extension Route.Parameter {
    /// - Parameter limit: nil if the route has its own parameter for the size of a page.
    package static func paging(searching texts: String, limit: String? = "limit") -> [Route.Parameter] {
        let search = Route.Parameter("search", "Words that must all occur in \(texts), in any case.", example: "leaf")
        let offset = Route.Parameter("offset", "Number of items to skip.", example: "0")
        let size = limit.map { Route.Parameter($0, "Maximum number of items; by default all.", example: "10") }
        return [search, offset] + [size].compactMap(\.self)
    }
}

extension RouteRequest {
    private static let itemsMax = 100_000_000

    package func page(size: Int? = nil) throws -> ListPage {
        let search = text("search") ?? ""
        guard search.utf8.count <= SearchWords.bytesMax else {
            throw HTTPProblem.invalidParameter("search", "search: at most \(SearchWords.bytesMax) bytes are allowed")
        }
        let offset = try count("offset", default: 0, max: Self.itemsMax)
        let size = try size ?? count("limit", default: Self.itemsMax, max: Self.itemsMax)
        return ListPage(search: search, positions: offset..<offset + size)
    }
}

extension HTTPResponse {
    /// With the number of items on all pages, for a body that has no member for it.
    package func counting(_ count: Int) -> HTTPResponse {
        var response = self
        response.headers.add("weir-count", String(count))
        return response
    }
}
