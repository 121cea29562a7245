// The users file. An edit must not change what the other lines grant.

@testable import Access

func fuzzUsersFile(_ input: [UInt8]) {
    guard let file = try? UsersFile(input) else { return }
    let credentials = file.credentials
    for credential in credentials {
        check((try? Credential(line: credential.line)) == credential, "a credential can be written and read again")
    }
    // No credential can have an empty name.
    let rewritten = try? UsersFile(file.bytes(replacing: .user, named: "", with: nil))
    check(rewritten?.credentials == credentials, "rewriting the file grants and revokes nothing")
    guard let removed = credentials.first(where: { $0.kind == .user }) else { return }
    let rest = try? UsersFile(file.bytes(replacing: .user, named: removed.name, with: nil))
    check(rest?.credentials == credentials.filter { $0 != removed }, "removing a user removes only that user")
}
