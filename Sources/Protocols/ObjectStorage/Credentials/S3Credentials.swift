// An access key, which signs requests.

package struct S3Credentials: Equatable, Sendable {
    let accessKey: String
    let secretKey: String
    let sessionToken: String?

    static let variableNames = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"]

    init(accessKey: String, secretKey: String, sessionToken: String?) throws {
        let text = accessKey + secretKey + (sessionToken ?? "")
        guard text.utf8.allSatisfy({ $0 >= 0x20 }) else {
            throw ObjectStoreError("the access key contains a line break or another control character")
        }
        self.accessKey = accessKey
        self.secretKey = secretKey
        self.sessionToken = sessionToken
    }

    init(variables: [String: String]) throws {
        let given = variables.filter { !$0.value.isEmpty }
        guard let accessKey = given["AWS_ACCESS_KEY_ID"], let secretKey = given["AWS_SECRET_ACCESS_KEY"] else {
            throw ObjectStoreError("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are required")
        }
        try self.init(accessKey: accessKey, secretKey: secretKey, sessionToken: given["AWS_SESSION_TOKEN"])
    }
}
