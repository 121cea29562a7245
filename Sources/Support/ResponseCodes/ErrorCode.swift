// The catalogue of errors. Clients depend on these codes, so a released one never changes its name or its meaning.
// deploy/docs/response-codes.md explains each of them, and a test compares that page with this list.

/// An error has a code of its own only if a client can act on it. The others have that of their status.
package enum ErrorCode: String, ResponseCode {
    case invalidRequest = "invalid_request"
    case invalidParameter = "invalid_parameter"
    case missingParameter = "missing_parameter"
    case invalidJSON = "invalid_json"
    case invalidDefinition = "invalid_definition"
    case invalidExpression = "invalid_expression"
    case unauthenticated
    case forbidden
    case roleRequired = "role_required"
    case readOnly = "read_only"
    case notFound = "not_found"
    case unknownEndpoint = "unknown_endpoint"
    case historyDisabled = "history_disabled"
    case methodNotAllowed = "method_not_allowed"
    case conflict
    case recordsDiscarded = "records_discarded"
    case tooLarge = "too_large"
    case limitReached = "limit_reached"
    case busy
    case loginThrottled = "login_throttled"
    case internalError = "internal_error"
    case notStored = "not_stored"
    case outcomeUnknown = "outcome_unknown"
    case upstreamFailed = "upstream_failed"
    case unavailable
    case notReady = "not_ready"
    case noLeader = "no_leader"
    case incomplete

    /// The default code of an HTTP status.
    package init(status: Int) {
        switch status {
        case 401: self = .unauthenticated
        case 403, 421: self = .forbidden
        case 404: self = .notFound
        case 405: self = .methodNotAllowed
        case 409: self = .conflict
        case 413, 414, 431: self = .tooLarge
        case 429: self = .busy
        case 502, 504: self = .upstreamFailed
        case 503: self = .unavailable
        case 507: self = .notStored
        case ..<500: self = .invalidRequest
        default: self = .internalError
        }
    }

    package var parameterNames: [String] {
        switch self {
        case .invalidParameter, .missingParameter: ["parameter"]
        case .invalidDefinition: ["member"]
        case .invalidExpression: ["member", "position", "problem"]
        case .roleRequired: ["role"]
        case .limitReached: ["limit"]
        case .incomplete: ["cause"]
        default: []
        }
    }
}
