// A small file of credentials that is parsed again whenever it has changed.

internal import Synchronization

/// Not nested in the generic class: Swift 6.3 crashes when it optimizes a function that throws such a type.
package struct UnusableFile: Error, CustomStringConvertible {
    package let description: String
}

package final class WatchedFile<Value: Sendable>: Sendable {
    package typealias Parser = @Sendable ([UInt8]) throws -> Value

    private let path: String
    private let sizeMax: Int
    private let parse: Parser
    private let onReload: @Sendable (_ failure: UnusableFile?) -> Void
    private let state: Mutex<(identity: FileIdentity?, value: Value)>

    /// Throws if the file cannot be used now.
    /// - Parameter onReload: called once for each later change. After a failure the previous value stays in use.
    package init(
        path: String, sizeMax: Int, parse: @escaping Parser,
        onReload: @escaping @Sendable (_ failure: UnusableFile?) -> Void
    ) throws(UnusableFile) {
        self.path = path
        self.sizeMax = sizeMax
        self.parse = parse
        self.onReload = onReload
        let identity = FileIdentity(path: path)
        let value = try WatchedFile.read(path, sizeMax, parse, waits: true)
        state = Mutex((identity, value))
    }

    /// Costs one `stat` while the file is unchanged, so a revoked credential fails on the very next request.
    package var value: Value {
        let identity = FileIdentity(path: path)
        return state.withLock { state in
            guard identity != state.identity else { return state.value }
            state.identity = identity
            do throws(UnusableFile) {
                state.value = try WatchedFile.read(path, sizeMax, parse, waits: false)
                onReload(nil)
            } catch {
                onReload(error)
            }
            return state.value
        }
    }

    private static func read(_ path: String, _ sizeMax: Int, _ parse: Parser, waits: Bool) throws(UnusableFile) -> Value
    {
        do {
            let bytes = try Descriptor.file(path: path, waits: waits).readAll(sizeMax: sizeMax)
            guard bytes.count <= sizeMax else { throw UnusableFile(description: "the file exceeds \(sizeMax) bytes") }
            return try parse(bytes)
        } catch {
            throw UnusableFile(description: "\(path): \((error as? SystemError)?.text ?? "\(error)")")
        }
    }
}
