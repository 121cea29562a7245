// Changes that depend on the current definitions.

package import Definitions

extension DefinitionService {
    /// Derives a change from the definitions and makes it, so that it cannot undo another one that comes in between.
    /// - Returns: whether there was a change.
    @discardableResult
    package func update(_ derive: @escaping @Sendable (DefinitionSet) throws -> DefinitionChange?) async throws -> Bool
    {
        try await inTurn { service in
            guard let change = try derive(service.current) else { return false }
            try await service.make([change])[0].get()
            return true
        }
    }
}
