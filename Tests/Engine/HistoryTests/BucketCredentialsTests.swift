// The sources of S3 credentials and their refresh. No test here sends a request.

import Synchronization
import Testing

@testable import ObjectStorage

@Suite struct BucketCredentials {
    private static let fullURI = "AWS_CONTAINER_CREDENTIALS_FULL_URI"
    private static let relativeURI = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"

    private func secret(_ value: String) throws -> String {
        let lines = [
            "\u{FEFF}export AWS_ACCESS_KEY_ID='a'", "[ default ] # main", "aws_secret_access_key = \(value)",
            "# aws_secret_access_key = old", "note = it's unrelated", "[other]", "aws_secret_access_key = '",
        ]
        return try S3Credentials(file: Array(lines.joined(separator: "\r\n").utf8)).secretKey
    }

    private func endpoint(_ variables: [String: String]) throws -> String? {
        guard case .service(let service) = try CredentialSource(variables: variables, region: "eu-west-1") else {
            return nil
        }
        return service.url
    }

    @Test func quotesAndCommentsAreNotPartOfTheKey() throws {
        for value in ["s", "\"s\"", "'s'", "s # it's new", "s\t;new", "\"s\" # \"new\""] {
            #expect(try secret(value) == "s")
        }
        #expect(try secret("a#b;c=") == "a#b;c=")
        #expect(try secret("'a #b'") == "a #b")
        for value in ["\"s", "s\"", "'s\"", "'s't", "s t", "“s”", "", "''", "# none"] {
            #expect(throws: ObjectStoreError.self, "\(value)") { try secret(value) }
        }
    }

    @Test func sourcesHaveTheOrderOfTheSDKs() throws {
        var variables = [Self.fullURI: "https://agent.example", "AWS_ACCESS_KEY_ID": ""]
        #expect(try endpoint(variables) == "https://agent.example")
        variables[Self.relativeURI] = "/v2"
        #expect(try endpoint(variables) == "http://169.254.170.2/v2")
        variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = "token"
        #expect(throws: ObjectStoreError.self) { try endpoint(variables) }
        variables["AWS_ROLE_ARN"] = "role"
        #expect(try endpoint(variables) == "https://sts.eu-west-1.amazonaws.com/")
        variables["AWS_REGION"] = "cn-north-1"
        #expect(try endpoint(variables) == "https://sts.cn-north-1.amazonaws.com.cn/")
        variables["AWS_REGION"] = "example/"
        #expect(throws: ObjectStoreError.self) { try endpoint(variables) }
        variables["AWS_ENDPOINT_URL_STS"] = "https://sts.example"
        #expect(try endpoint(variables) == "https://sts.example")
        variables["AWS_ACCESS_KEY_ID"] = "a"
        #expect(throws: ObjectStoreError.self) { try endpoint(variables) }
        variables["AWS_SECRET_ACCESS_KEY"] = "s"
        #expect(try endpoint(variables) == nil)
    }

    @Test func unencryptedTokensStayOnTheHost() throws {
        for host in ["localhost", "127.0.0.2:81", "[::1]:81", "169.254.170.23", "[fd00:ec2::23]"] {
            #expect(try endpoint([Self.fullURI: "http://\(host)/v1"]) != nil)
        }
        for host in ["", "192.0.2.1", "127.0.0.1.example", "localhost:80@a.example", "a.example#@localhost"] {
            #expect(throws: ObjectStoreError.self, "\(host)") { try endpoint([Self.fullURI: "http://\(host)/v1"]) }
        }
        #expect(throws: ObjectStoreError.self) { try endpoint([Self.relativeURI: "@a.example/"]) }
    }

    @Test func oldCredentialsBridgeAnOutage() {
        let service = Mutex((time: 0, isUp: true, fetches: 0))
        let reportedFailures = Mutex<[Bool]>([])
        let cache = CredentialCache(
            now: { .seconds(service.withLock { $0.time }) },
            fetch: {
                service.withLock { $0.fetches += 1 }
                let state = service.withLock { $0 }
                guard state.isUp else { throw ObjectStoreError("down") }
                let key = try S3Credentials(accessKey: "\(state.time)", secretKey: "s", sessionToken: "t")
                return TemporaryCredentials(key: key, expiration: .seconds(state.time + 1000))
            },
            onRefresh: { error in reportedFailures.withLock { $0.append(error != nil) } })
        let steps: [(time: Int, isUp: Bool, key: String?, fetches: Int)] = [
            (0, true, "0", 1), (499, true, "0", 1), (500, true, "500", 2),
            (1000, false, "500", 3), (1029, false, "500", 3), (1499, false, "500", 4),
            (1500, false, nil, 4), (1501, false, nil, 5), (1503, true, "1503", 6),
            (100, true, "100", 7),
        ]
        for step in steps {
            service.withLock { $0 = (step.time, step.isUp, $0.fetches) }
            let key = try? cache.credentials().accessKey
            let fetches = service.withLock { $0.fetches }
            #expect(key == step.key && fetches == step.fetches, "\(step)")
        }
        let reported = reportedFailures.withLock { $0 }
        #expect(reported == [true, false])
    }
}
