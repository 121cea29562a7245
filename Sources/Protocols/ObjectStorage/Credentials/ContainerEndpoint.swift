// The credentials that an agent on the host provides to containers: EKS Pod Identity and ECS task roles.

internal import Bytes
internal import JSON
internal import OutboundHTTP

struct ContainerEndpoint: CredentialService {
    let name = "the container credentials endpoint"
    let allowsProxy = false
    let url: String
    private let tokenPath: String?
    private let fixedToken: String?

    private static let ecsHost = "169.254.170.2"
    private static let eksHosts = ["169.254.170.23", "[fd00:ec2::23]"]
    private static let localHosts = ["localhost", "[::1]", ecsHost] + eksHosts

    /// Returns nil if the variables name no endpoint.
    init?(variables: [String: String]) throws {
        if let path = variables["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] {
            guard path.hasPrefix("/") else {
                throw ObjectStoreError("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must begin with a slash")
            }
            url = "http://" + Self.ecsHost + path
        } else if let fullURL = variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] {
            guard fullURL.hasPrefix("https://") || Self.isLocalHTTP(fullURL) else {
                throw ObjectStoreError(
                    "AWS_CONTAINER_CREDENTIALS_FULL_URI must use HTTPS, loopback or the address of the ECS or EKS agent"
                )
            }
            url = fullURL
        } else {
            return nil
        }
        tokenPath = variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"]
        fixedToken = variables["AWS_CONTAINER_AUTHORIZATION_TOKEN"]
    }

    /// Whether a request stays on this host, so that the token and the credentials need no encryption.
    private static func isLocalHTTP(_ url: String) -> Bool {
        guard url.hasPrefix("http://") else { return false }
        var host = url.trimmingPrefix("http://").prefix { $0 != "/" }
        if let colon = host.lastIndex(of: ":"), UInt16(host[colon...].dropFirst()) != nil { host = host[..<colon] }
        if localHosts.contains(host.lowercased()) { return true }
        return host.hasPrefix("127.") && IPAddress(String(host)) != nil
    }

    func request() throws -> OutboundRequest {
        var request = emptyRequest(method: "GET")
        guard let token = try tokenPath.map(readToken) ?? fixedToken else { return request }
        guard token.utf8.allSatisfy({ $0 >= 0x20 }) else {
            throw ObjectStoreError("the container authorization token contains a control character")
        }
        request.headers = [("authorization", token)]
        return request
    }

    func credentials(in body: [UInt8]) throws -> TemporaryCredentials {
        guard let object = try? RelaxedJSON.parse(body, sizeMax: credentialBytesMax).object else {
            throw ObjectStoreError("the response is not a JSON object")
        }
        return try TemporaryCredentials(tokenField: "Token") { name in
            guard case .string(let value)? = object[name] else { return nil }
            return value
        }
    }
}
