// What the linked files name, but reading a document does not use.

package final class LeaderLease: Sendable {}

enum WebClient {
    static let answerBytesMax = 0
}

enum StoreClient {
    static let responseBytesMax = 0
}
