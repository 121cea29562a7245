// The URLs, signatures, listings and errors of the S3 protocol.

import Testing

@testable import ObjectStorage

@Suite struct BucketProtocol {
    @Test func urlsAreCanonical() throws {
        let address = try BucketAddress("http://[::1]:1/b/a%20b:+/é")
        #expect(address.url(of: "x/y").text == "http://[::1]:1/b/a%20b%3A%2B/%C3%A9/x/y")
        let query = "continuation-token=%2F%3D&list-type=2&prefix=a%20b%3A%2B%2F%C3%A9%2Fx%2F"
        #expect(address.url(listing: "x/", from: .continuation(token: "/=")).text == "http://[::1]:1/b?" + query)
        let next = try BucketAddress("https://h:443/b").url(listing: "x", from: .startAfter(key: "x+"))
        #expect(next.text == "https://h/b?list-type=2&prefix=x&start-after=x%2B")
        for url in ["s3://b/p", "http://h", "http://u:p@h/b", "http://h/b?x", "http://h/b/..", "http://h/b/%2"] {
            #expect(throws: ObjectStoreError.self) { try BucketAddress(url) }
        }
    }

    /// The listing example in Amazon's documentation of Signature Version 4.
    @Test func signatureMatchesThePublishedExample() throws {
        let key = try S3Credentials(
            accessKey: "example", secretKey: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", sessionToken: nil)
        let url = CanonicalURL(
            scheme: "https", host: "examplebucket.s3.amazonaws.com", path: "/", query: "max-keys=2&prefix=J")
        let request = S3Request(method: "GET", url: url)
        let header = try #require(request.signedHeaders(key: key, region: "us-east-1", time: 1_369_353_600).last)
        #expect(header.value.hasSuffix("=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"))
    }

    @Test func theSignatureHoldsIfAProxyRemovesTheRange() throws {
        let key = try S3Credentials(accessKey: "example", secretKey: "secret", sessionToken: nil)
        let url = CanonicalURL(scheme: "https", host: "s3.example", path: "/test.txt", query: "")
        let ranged = try S3Request(method: "GET", url: url, range: 0..<10).signedHeaders(key: key, region: "a", time: 1)
        let entire = try S3Request(method: "GET", url: url).signedHeaders(key: key, region: "a", time: 1)
        #expect(ranged.contains { $0 == ("range", "bytes=0-9") })
        #expect(ranged.filter { $0.name != "range" }.elementsEqual(entire, by: ==))
    }

    @Test func backoffIsBounded() {
        for retryAfter: Duration? in [nil, .seconds(3600)] {
            var backoff = Backoff()
            var elapsed = Duration.zero
            while let delay = backoff.next(elapsed: elapsed, retryAfter: retryAfter) { elapsed += delay }
            #expect(elapsed > .milliseconds(900) && elapsed <= .seconds(2))
        }
    }

    @Test func errorsAreClassified() {
        let cases: [(Int, String, isTransient: Bool, concernsOneObject: Bool)] = [
            (403, "InvalidObjectState", false, true), (403, "AccessDenied", false, true),
            (400, "KMS.DisabledException", false, true), (500, "InternalError", true, true),
            (503, "SlowDown", true, false), (429, "TooManyRequests", true, false), (502, "", true, false),
            (400, "RequestTimeout", true, false), (400, "KMS.ThrottlingException", true, false),
            (403, "SignatureDoesNotMatch", false, false), (400, "ExpiredToken", false, false),
            (404, "NoSuchBucket", false, false), (403, "", false, false), (501, "NotImplemented", false, false),
            (301, "PermanentRedirect", false, false), (400, "AuthorizationHeaderMalformed", false, false),
        ]
        for (status, code, isTransient, concernsOneObject) in cases {
            let response = ErrorResponse(status: status, body: Array("<Code>\(code)</Code>".utf8))
            #expect(response.isTransient == isTransient, "\(response.summary)")
            #expect(response.concernsOneObject == concernsOneObject, "\(response.summary)")
        }
    }

    @Test func theCorrectRegionIsNamed() {
        func advice(_ status: Int, _ body: String, header: String? = nil) -> String {
            let response = ErrorResponse(status: status, body: Array(body.utf8), regionHeader: header)
            return response.regionAdvice(configured: "us-east-1") ?? ""
        }
        let malformed = "<Code>AuthorizationHeaderMalformed</Code>"
        for text in [
            advice(301, "", header: "eu-west-1"),
            advice(301, "<Endpoint>a.b.s3-eu-west-1.amazonaws.com</Endpoint>"),
            advice(400, malformed + "<Region>eu-west-1</Region>"),
            advice(400, malformed + "<Message>'us-east-1' is wrong; expecting 'eu-west-1'</Message>"),
            advice(400, "<Code>IllegalLocationConstraintException</Code><Message>The eu-west-1 location</Message>"),
        ] {
            #expect(text.contains("--history-bucket-region eu-west-1"))
        }
        #expect(advice(301, "", header: "us-east-1").hasPrefix("the bucket is in region us-east-1: use"))
        #expect(advice(301, "<Region>a\nb</Region>").hasPrefix("check"))
        #expect(advice(403, "<Code>AccessDenied</Code>", header: "eu-west-1").isEmpty)
    }

    @Test func listingsContinueAfterTheLastKey() throws {
        func next(_ keys: [String], token: String) throws -> ListingCursor? {
            let modified = "<LastModified>1970-01-01T00:00:01Z</LastModified>"
            let objects = keys.map { "<Contents><Key>\($0)</Key>\(modified)</Contents>" }.joined()
            let rest = "<IsTruncated>true</IsTruncated><NextContinuationToken>\(token)</NextContinuationToken>"
            let body = "<ListBucketResult>\(objects)\(rest)</ListBucketResult>"
            return try ListingPage(Array(body.utf8), prefix: "p/").next
        }
        #expect(try next(["p/a", "p/b+"], token: "t") == .startAfter(key: "p/b+"))
        #expect(try next([], token: "t") == .continuation(token: "t"))
        #expect(try next(["p/\u{FFFD}"], token: "t") == .continuation(token: "t"))
        #expect(throws: ObjectStoreError.self) { try next([], token: "") }
    }

    @Test func aTruncatedListingIsNotAShorterOne() throws {
        let object = "<Contents><Key>a&amp;&#39;/b</Key><LastModified>1970-01-01T00:00:01Z</LastModified></Contents>"
        let body = Array("<ListBucketResult>\(object)</ListBucketResult>".utf8)
        #expect(try ListingPage(body, prefix: "a&'/").objects == [ListedObject(name: "b", modified: 1000)])
        for count in body.indices {
            #expect(throws: ObjectStoreError.self) { try ListingPage(Array(body.prefix(count)), prefix: "") }
        }
    }
}
