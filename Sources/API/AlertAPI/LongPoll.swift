// The parameters of a long poll.

internal import APISupport
internal import HTTPRouter

package struct LongPoll {
    /// Names of thresholds or flow definitions; empty for all.
    let names: Set<String>
    /// The parameter that has the last ID.
    let idName: String
    let after: Int64?
    let limit: Int?
    let timeout: Duration

    /// Longest timeout; after it the answer is empty, and the client asks again. Unit: seconds.
    static let timeoutSecondsMax = 3600.0

    /// Whether a request may wait for an event or a record.
    package static func isOne(path: String, query: String?) -> Bool {
        EventRoutes.paths.contains(path) && query?.contains("timeout=") ?? false
    }

    /// Names of the parameters, which differ between the endpoints.
    init(_ request: RouteRequest, name: String, id: String, limit: String) throws {
        func number<Number: LosslessStringConvertible>(_ parameter: String, _ expected: String) throws -> Number? {
            guard let text = request.text(parameter) else { return nil }
            guard let number = Number(text) else {
                throw HTTPProblem.invalidParameter(parameter, "invalid value '\(text)' for \(parameter): expected \(expected)")
            }
            return number
        }
        names = Set(request.values(name).filter { !$0.isEmpty })
        idName = id
        after = try number(id, "the last ID seen, or -1")
        self.limit = try number(limit, "an integer")
        let seconds: Double = try number("timeout", "seconds") ?? 0
        guard seconds >= 0, self.limit ?? 1 >= 0 else {
            throw HTTPProblem.badRequest("timeout and \(limit) must not be negative")
        }
        timeout = .seconds(min(seconds, LongPoll.timeoutSecondsMax))
    }
}
