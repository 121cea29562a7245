// The TTLs with which hosts send, from which follows how many routers a packet has passed.

package enum InitialTTL {
    package static let values: [UInt8] = [32, 64, 128, 255]
    private static let scopedMax: UInt8 = 4

    /// Whether a packet with this TTL or hop limit has probably passed no router.
    package static func contains(_ ttl: UInt8) -> Bool { routersPassed(ttl) == 0 }

    /// Whether it has probably passed one. Neither holds for the small TTLs with which eBGP, OSPF and SSDP limit their
    /// scope.
    package static func isDecremented(_ ttl: UInt8) -> Bool { ttl > scopedMax && !contains(ttl) }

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
