// The aggregation mode in the requests and responses of the history.

internal import APISupport
internal import History
internal import HTTPRouter
internal import Transport

extension RouteRequest {
    /// `aggMode` in upper or lower case; nil when missing.
    var historyMode: HistoryFlowsQuery.Mode? {
        get throws {
            guard let text = text("aggMode") else { return nil }
            guard let mode = HistoryFlowsQuery.Mode(rawValue: text.lowercased()) else {
                let known = HistoryFlowsQuery.Mode.allCases.map(\.rawValue).joined(separator: ", ")
                throw HTTPProblem.invalidParameter("aggMode", "aggMode=\(text): expected one of \(known)")
            }
            return mode
        }
    }
}

extension HTTPResponse {
    /// In a header, because tables and streams have no member for it.
    func stating(mode: HistoryFlowsQuery.Mode) -> HTTPResponse {
        var response: HTTPResponse = self
        response.headers.add("weir-agg-mode", mode.rawValue)
        return response
    }
}
