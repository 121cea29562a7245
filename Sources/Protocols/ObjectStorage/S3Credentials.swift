// An access key, from the environment variables or the credentials file of the AWS tools.

package struct S3Credentials: Sendable {
    let accessKey: String, secretKey: String
    let sessionToken: String?

    package init(variables: [String: String]) throws {
        let given = variables.filter { !$0.value.isEmpty }
        guard let accessKey = given["AWS_ACCESS_KEY_ID"], let secretKey = given["AWS_SECRET_ACCESS_KEY"] else {
            throw ObjectStoreError("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY are required")
        }
        guard (accessKey + secretKey).utf8.allSatisfy({ $0 >= 0x20 }) else {
            throw ObjectStoreError("the access key contains a line break or another control character")
        }
        self.accessKey = accessKey
        self.secretKey = secretKey
        sessionToken = given["AWS_SESSION_TOKEN"]
    }

    /// Reads the lines `NAME = VALUE` of the profile `default`, or outside any profile.
    package init(file: [UInt8]) throws {
        var variables: [String: String] = [:]
        var isDefaultProfile = true
        for line in String(decoding: file, as: UTF8.self).split(whereSeparator: \.isNewline) {
            let text = line.filter { !$0.isWhitespace }
            if text.hasPrefix("[") { isDefaultProfile = text == "[default]" }
            let parts = text.split(separator: "=", maxSplits: 1)
            if isDefaultProfile, parts.count == 2 { variables[parts[0].uppercased()] = String(parts[1]) }
        }
        try self.init(variables: variables)
    }
}
