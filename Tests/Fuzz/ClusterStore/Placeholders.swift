// What the linked files name, but reading a document does not use.

package final class LeaderLease: Sendable {}

enum StoreClient {
    static let responseBytesMax = 0
}

package final class Keyring: Sendable {}
