// Where the operator finds the initial credentials, and may put others: files, or a Kubernetes Secret.

package import ClusterStore
internal import DataFiles
private import Glibc
internal import Secrets

package enum CredentialSource: Sendable {
    case directory(String)
    case kubernetes([InitialCredential: KubernetesSecret])
    /// For a server that stores nothing. Only its login link makes use of the credentials.
    case memory

    /// For messages.
    package func location(of kind: InitialCredential) -> String? {
        switch self {
        case .directory(let path): "\(path)/\(kind.rawValue)"
        case .kubernetes(let secrets): secrets[kind].map { "the key \(kind.rawValue) of the Secret \($0.name)" }
        case .memory: nil
        }
    }

    /// Throws if a file exists and is unusable. Contacts no server and creates nothing.
    package func checkFiles() throws {
        guard case .directory(let path) = self else { return }
        for kind in InitialCredential.allCases { _ = try readFile(kind, in: path) }
    }

    /// - Parameter proposed: stored first if a Secret has no value. That is atomic, so all coordinators agree.
    /// - Returns: nil if there is no such file.
    func read(_ kind: InitialCredential, proposing proposed: String) async throws -> String? {
        switch self {
        case .directory(let path):
            return try await onFileThread { try readFile(kind, in: path) }
        case .kubernetes(let secrets):
            guard let bytes = try await secrets[kind]?.read(orStore: Array(proposed.utf8)) else { return nil }
            return try secret(kind, in: bytes)
        case .memory:
            return nil
        }
    }

    func writeFile(_ kind: InitialCredential, secret: String) async throws {
        guard case .directory(let path) = self else { return }
        try await onFileThread {
            let directory = try DataDirectory(path: path, shared: true)
            try directory.replace(kind.rawValue, with: Array((secret + "\n").utf8), isPrivate: true)
        }
    }

    /// - Returns: false if there is no file with this secret.
    func removeFile(_ kind: InitialCredential, secret: String) async throws -> Bool {
        guard case .directory(let path) = self else { return false }
        return try await onFileThread { () throws -> Bool in
            // The operator may just have written another.
            guard try readFile(kind, in: path) == secret else { return false }
            try DataDirectory(path: path, shared: true).remove(kind.rawValue)
            return true
        }
    }

    private func readFile(_ kind: InitialCredential, in path: String) throws -> String? {
        let bytes: [UInt8]
        do throws(SystemError) {
            bytes = try Descriptor.file(path: "\(path)/\(kind.rawValue)", waits: false)
                .readAll(sizeMax: Secret.fileBytesMax)
        } catch {
            if error.number == ENOENT { return nil }
            throw Credential.Invalid(description: "cannot read \(path)/\(kind.rawValue): \(error.text)")
        }
        return try secret(kind, in: bytes)
    }

    private func secret(_ kind: InitialCredential, in bytes: [UInt8]) throws -> String {
        do {
            return try kind.secret(in: bytes)
        } catch {
            throw Credential.Invalid(description: "cannot use \(location(of: kind) ?? kind.rawValue): \(error)")
        }
    }
}
