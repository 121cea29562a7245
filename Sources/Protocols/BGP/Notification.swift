// NOTIFICATION messages (RFC 4271 section 4.5), with their IANA names.

/// The last message of a session.
package struct Notification: Error, Hashable, Sendable {
    package let code: UInt8
    package let subcode: UInt8
    let data: [UInt8]

    init(_ code: UInt8, _ subcode: UInt8, _ data: [UInt8] = []) {
        self.code = code
        self.subcode = subcode
        self.data = data
    }

    // RFC 4271 section 6.1 and 6.2
    static let notSynchronized = Notification(1, 1)
    static func badLength(_ length: Int) -> Notification {
        Notification(1, 2, [UInt8(length >> 8 & 255), UInt8(length & 255)])
    }
    static func badType(_ type: UInt8) -> Notification { Notification(1, 3, [type]) }
    static let malformedOpen = Notification(2, 0)
    static let unsupportedVersion = Notification(2, 1, [0, 4])
    static let badPeerAS = Notification(2, 2)
    static let badIdentifier = Notification(2, 3)
    static let badHoldTime = Notification(2, 6)
    // RFC 4271 section 6.3, RFC 7606
    static let malformedAttributes = Notification(3, 1)
    static let optionalAttributeError = Notification(3, 9)
    static let invalidNetworkField = Notification(3, 10)
    static func unknownWellKnown(_ type: UInt8) -> Notification { Notification(3, 2, [type]) }
    static let holdTimerExpired = Notification(4, 0)
    /// RFC 6608
    static func unexpectedMessage(in state: UInt8) -> Notification { Notification(5, state) }
    // RFC 4486
    static let shutdown = Notification(6, 2)
    package static let deconfigured = Notification(6, 3)
    package static let changed = Notification(6, 6)
    static let collision = Notification(6, 7)
    /// RFC 9687
    static let sendHoldTimerExpired = Notification(8, 0)

    package var description: String {
        let name = Notification.names[UInt16(code) << 8 | UInt16(subcode)] ?? Notification.names[UInt16(code) << 8]
        let number = "\(code)/\(subcode)"
        guard let name else { return "error \(number)" }
        return communication.map { "\(name) (\(number)): \"\($0)\"" } ?? "\(name) (\(number))"
    }

    /// The shutdown communication (RFC 9003).
    private var communication: String? {
        guard code == 6, subcode == 2 || subcode == 4, let length = data.first, length > 0, data.count > Int(length)
        else { return nil }
        let text = String(decoding: data[1...Int(length)], as: UTF8.self)
        return String(
            String.UnicodeScalarView(text.unicodeScalars.map { $0.value < 0x20 || $0.value == 0x7F ? " " : $0 }))
    }

    /// By code and subcode; subcode 0 for all others of the code.
    private static let names: [UInt16: String] = [
        0x0100: "message header error", 0x0101: "connection not synchronized", 0x0102: "bad message length",
        0x0103: "bad message type",
        0x0200: "OPEN message error", 0x0201: "unsupported BGP version",
        0x0202: "bad peer AS", 0x0203: "bad BGP identifier (invalid, or the same on both sides)",
        0x0204: "unsupported optional parameter", 0x0205: "authentication failed", 0x0206: "unacceptable hold time",
        0x0207: "unsupported capability",
        0x0300: "UPDATE message error", 0x0301: "malformed attribute list",
        0x0302: "unrecognized well-known attribute", 0x0303: "missing well-known attribute",
        0x0304: "attribute flags error",
        0x0305: "attribute length error", 0x0306: "invalid ORIGIN attribute", 0x0308: "invalid NEXT_HOP attribute",
        0x0309: "optional attribute error", 0x030A: "invalid network field", 0x030B: "malformed AS_PATH",
        0x0400: "hold timer expired",
        0x0500: "finite state machine error",
        0x0600: "cease", 0x0601: "maximum number of prefixes reached", 0x0602: "administrative shutdown",
        0x0603: "peer de-configured", 0x0604: "administrative reset",
        0x0605: "connection rejected", 0x0606: "other configuration change", 0x0607: "connection collision resolution",
        0x0608: "out of resources", 0x0609: "hard reset", 0x060A: "BFD down",
        0x0700: "ROUTE-REFRESH message error",
        0x0800: "send hold timer expired",
    ]
}
