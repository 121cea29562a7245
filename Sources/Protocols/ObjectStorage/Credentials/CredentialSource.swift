// Selects the source of credentials from the environment variables, in the order of the AWS SDKs.

internal import Glibc
internal import OutboundHTTP

/// Returns the credentials for the next request. It may block while it fetches them.
package typealias CredentialProvider = @Sendable () throws -> S3Credentials

/// Validates the variables and the token file that they name, without sending a request.
/// - Parameter onRefresh: called with the error when refreshes begin to fail, and with nil when they succeed again.
package func credentialProvider(
    variables: [String: String], region: String, onRefresh: @escaping @Sendable ((any Error)?) -> Void
) throws -> CredentialProvider {
    switch try CredentialSource(variables: variables, region: region) {
    case .fixed(let credentials):
        return { credentials }
    case .service(let service):
        _ = try service.request()
        let client = try OutboundHTTPClient(isDirect: !service.allowsProxy)
        let cache = CredentialCache(
            now: { .seconds(time(nil)) }, fetch: { try service.fetch(with: client) }, onRefresh: onRefresh)
        return { try cache.credentials() }
    }
}

enum CredentialSource {
    case fixed(S3Credentials)
    case service(any CredentialService)

    init(variables: [String: String], region: String) throws {
        let given = variables.filter { !$0.value.isEmpty }
        // Half a key is an error, because falling back would silently select another identity.
        if given["AWS_ACCESS_KEY_ID"] != nil || given["AWS_SECRET_ACCESS_KEY"] != nil {
            self = .fixed(try S3Credentials(variables: given))
        } else if let service = try WebIdentity(variables: given, bucketRegion: region) {
            self = .service(service)
        } else if let service = try ContainerEndpoint(variables: given) {
            self = .service(service)
        } else {
            throw ObjectStoreError(
                "no credentials: set --history-bucket-credentials-file, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, "
                    + "AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, or AWS_CONTAINER_CREDENTIALS_FULL_URI")
        }
    }
}
