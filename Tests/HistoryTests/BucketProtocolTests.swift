// The URLs and listings of the S3 protocol.

import Testing

@testable import ObjectStorage

@Suite struct BucketProtocol {
    @Test func urlsAreCanonical() throws {
        let address = try BucketAddress("http://[::1]:1/b/a%20b:+/é")
        #expect(address.url(of: "x/y") == "http://[::1]:1/b/a%20b%3A%2B/%C3%A9/x/y")
        let query = "continuation-token=%2F%3D&list-type=2&prefix=a%20b%3A%2B%2F%C3%A9%2Fx%2F"
        #expect(address.url(listing: "x/", after: "/=") == "http://[::1]:1/b?" + query)
        for url in ["s3://b/p", "http://h", "http://u:p@h/b", "http://h/b?x", "http://h/b/..", "http://h/b/%2"] {
            #expect(throws: ObjectStoreError.self) { try BucketAddress(url) }
        }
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
