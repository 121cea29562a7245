// The TTLs with which hosts send, from which follows how many routers a packet has passed.

package enum InitialTTL {
    package static let values: [UInt8] = [32, 64, 128, 255]

    /// Whether a packet with this TTL or hop limit has probably passed no router.
    package static func contains(_ ttl: UInt8) -> Bool { routersPassed(ttl) == 0 }

    /// The distance to the next initial TTL.
    package static func routersPassed(_ ttl: UInt8) -> Int {
        switch ttl {
        case ...32: 32 - Int(ttl)
        case ...64: 64 - Int(ttl)
        case ...128: 128 - Int(ttl)
        default: 255 - Int(ttl)
        }
    }
}
