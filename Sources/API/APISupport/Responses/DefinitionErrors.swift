// Converts the errors of changes to definitions to responses.

package import ActiveDefinitions
package import DataFiles
package import Definitions
package import FlowLanguage
internal import HTTPRouter
package import Transport

/// The answer to a change.
package func answering(_ change: () async throws -> Void) async throws -> HTTPResponse {
    try await refusingInvalidChanges(change)
    return HTTPResponse(status: 204)
}

package func refusingInvalidChanges<Result>(_ change: () async throws -> Result) async throws -> Result {
    do {
        return try await change()
    } catch let error as DefinitionError {
        throw HTTPProblem.badRequest(error.description)
    } catch let error as FlowRefusal {
        throw HTTPProblem.badRequest(error.reason)
    } catch let error as StoreError {
        throw HTTPProblem(notKept: error)
    }
}

extension DefinitionService {
    /// Applies the change that a client requests, and responds with what is wrong with it.
    package nonisolated func change(_ change: DefinitionChange) async throws -> HTTPResponse {
        try await answering { try await apply(change) }
    }
}

extension HTTPProblem {
    /// The response to a change that was refused because it could not be stored.
    package init(notKept error: StoreError) {
        switch error.reason {
        case .unanswered:
            // The change may have been stored or not. The next change settles this; until then a new leader may
            // find it.
            self.init(
                500,
                """
                the change is not active, but may have been stored for the next leader: send it again, or send the intended state; \
                \(error.message)
                """)
        case .diskFull, .tooLarge: self.init(507, "nothing was changed: \(error.message)")
        default: self.init(500, "nothing was changed: \(error.message)")
        }
    }
}

extension TemporaryFlows {
    /// `name(of:)` with errors as responses.
    package func nameOrProblem(of definition: FlowDefinition) async throws -> String {
        do {
            return try await name(of: definition)
        } catch let error as LimitReached {
            throw HTTPProblem(
                503, "there are already \(error.count) temporary flow definitions, which is the limit: try again later")
        } catch let error as DefinitionError {
            throw HTTPProblem(error.reason == .limitExceeded ? 503 : 400, error.description)
        } catch let error as FlowRefusal {
            throw HTTPProblem.badRequest(error.reason.description)
        } catch let error as StoreError {
            throw HTTPProblem(500, error.message)
        }
    }
}
