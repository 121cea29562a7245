// Exchanges an OpenID Connect token for the credentials of a role, as with IAM roles for service accounts on EKS.

internal import OutboundHTTP

struct WebIdentity: CredentialService {
    let name = "STS"
    let allowsProxy = true
    let url: String
    private let tokenPath: String
    private let role: String
    private let sessionName: String

    /// Returns nil if the variables do not select a web identity.
    init?(variables: [String: String], bucketRegion: String) throws {
        guard let tokenPath = variables["AWS_WEB_IDENTITY_TOKEN_FILE"] else { return nil }
        guard let role = variables["AWS_ROLE_ARN"] else {
            throw ObjectStoreError("AWS_WEB_IDENTITY_TOKEN_FILE requires AWS_ROLE_ARN")
        }
        self.tokenPath = tokenPath
        self.role = role
        sessionName = variables["AWS_ROLE_SESSION_NAME"] ?? "weir"
        url = try Self.endpoint(variables: variables, bucketRegion: bucketRegion)
    }

    private static func endpoint(variables: [String: String], bucketRegion: String) throws -> String {
        for name in ["AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"] {
            guard let url = variables[name] else { continue }
            guard ["http://", "https://"].contains(where: url.hasPrefix) else {
                throw ObjectStoreError("\(name) must begin with https:// or http://")
            }
            return url
        }
        // A private network may reach only the STS of its own region, wherever the bucket is.
        let region = variables["AWS_REGION"] ?? variables["AWS_DEFAULT_REGION"] ?? bucketRegion
        guard isRegionName(region) else { throw ObjectStoreError("expected a region such as eu-west-1") }
        let domain = region.hasPrefix("cn-") ? "amazonaws.com.cn" : "amazonaws.com"
        return "https://sts.\(region).\(domain)/"
    }

    func request() throws -> OutboundRequest {
        let form = canonicalQuery([
            "Action": "AssumeRoleWithWebIdentity",
            "RoleArn": role,
            "RoleSessionName": sessionName,
            "Version": "2011-06-15",
            "WebIdentityToken": try readToken(at: tokenPath),
        ])
        var request = emptyRequest(method: "POST")
        request.headers = [("content-type", "application/x-www-form-urlencoded")]
        request.body = Array(form.utf8)
        return request
    }

    func credentials(in body: [UInt8]) throws -> TemporaryCredentials {
        let element = XMLFragment(body).elements("Credentials").first
        return try TemporaryCredentials(tokenField: "SessionToken") { element?[$0] }
    }
}
