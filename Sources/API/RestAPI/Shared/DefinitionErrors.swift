// Converts the errors of changes to definitions to responses.

internal import ActiveDefinitions
package import DataFiles
internal import Definitions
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
        case .needsUpgrade: self.init(409, "nothing was changed: \(error.message)")
        case .diskFull, .tooLarge: self.init(507, "nothing was changed: \(error.message)")
        default: self.init(500, "nothing was changed: \(error.message)")
        }
    }
}
