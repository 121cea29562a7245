// Converts the errors of changes to definitions to responses.

package import ActiveDefinitions
package import DataFiles
package import Definitions
package import FlowLanguage
package import HTTPRouter
package import ResponseCodes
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
        throw HTTPProblem(refusing: error)
    } catch let error as FlowRefusal {
        throw HTTPProblem(400, error.reason, code: .invalidDefinition)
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

extension DefinitionError {
    /// nil for the definition as a whole.
    fileprivate var member: String? { expressionError?.part.rawValue ?? (place.isEmpty ? nil : place) }
}

extension ResponseWarning {
    /// The warning about a probable mistake in a definition that is accepted.
    package init(suspecting error: DefinitionError) {
        self.init(.suspectDefinition, error.description, ["member": error.member])
    }
}

extension HTTPProblem {
    package init(refusing error: DefinitionError) {
        if let cause = error.expressionError {
            let parameters: CodeParameters = [
                "member": error.member, "position": cause.position, "problem": cause.message,
            ]
            self.init(400, error.description, code: .invalidExpression, parameters: parameters)
        } else {
            self.init(400, error.description, code: .invalidDefinition, parameters: ["member": error.member])
        }
    }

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
                """, code: .outcomeUnknown)
        case .diskFull, .tooLarge: self.init(507, "nothing was changed: \(error.message)")
        default: self.init(500, "nothing was changed: \(error.message)", code: .notStored)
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
                503, "there are already \(error.count) temporary flow definitions, which is the limit: try again later",
                code: .limitReached, parameters: ["limit": error.count])
        } catch let error as DefinitionError {
            guard error.reason == .limitExceeded else { throw HTTPProblem(refusing: error) }
            throw HTTPProblem(503, error.description, code: .limitReached)
        } catch let error as FlowRefusal {
            throw HTTPProblem(400, error.reason.description, code: .invalidDefinition)
        } catch let error as StoreError {
            throw HTTPProblem(500, error.message)
        }
    }
}
