// Names of Ultra Ethernet packet types, operations and NACK codes. Unassigned values get a name too, so that their
// packets are counted.

internal import Packets

enum UltraEthernetNames {
    static func type(_ type: UETPrologue.PacketType) -> String { types[Int(type.rawValue) - 1] }

    static func operation(_ opcode: UInt8, isRequest: Bool) -> String {
        let names = isRequest ? requests : responses
        return Int(opcode) < names.count ? names[Int(opcode)] : "\(isRequest ? "REQUEST" : "RESPONSE")_\(opcode)"
    }

    static func nack(_ code: UInt8) -> String { nacks[code] ?? "NACK_\(code)" }

    private static let types = [
        "TSS", "RUD_REQ", "ROD_REQ", "RUDI_REQ", "RUDI_RESP", "UUD_REQ", "ACK", "ACK_CC", "ACK_CCX", "NACK", "CONTROL",
        "NACK_CCX",
        "RUD_CC_REQ", "ROD_CC_REQ",
    ]
    private static let requests = [
        "NO_OP", "WRITE", "READ", "ATOMIC", "FETCH_ATOMIC", "SEND", "RENDEZVOUS_SEND", "DATAGRAM_SEND",
        "DEFERRABLE_SEND", "TAGGED_SEND",
        "RENDEZVOUS_TSEND", "DEFERRABLE_TSEND", "DEFERRABLE_RTR", "TSEND_ATOMIC", "TSEND_FETCH_ATOMIC", "MSG_ERROR",
    ]
    private static let responses = ["DEFAULT_RESPONSE", "RESPONSE", "RESPONSE_WITH_DATA", "NO_RESPONSE"]
    private static let nacks: [UInt8: String] = [
        1: "TRIMMED", 2: "TRIMMED_LAST_HOP", 3: "TRIMMED_ACK", 4: "NO_PDC_AVAIL", 5: "NO_CCC_AVAIL", 6: "NO_BITMAP",
        7: "NO_PKT_BUFFER",
        8: "NO_GTD_DEL_AVAIL", 9: "NO_SES_MSG_AVAIL", 10: "NO_RESOURCE", 11: "PSN_OOR_WINDOW", 13: "ROD_OOO",
        14: "INV_DPDCID",
        15: "PDC_HDR_MISMATCH", 16: "CLOSING", 17: "CLOSING_IN_ERR", 18: "PKT_NOT_RCVD", 19: "GTD_RESP_UNAVAIL",
        20: "ACK_WITH_DATA",
        21: "INVALID_SYN", 22: "PDC_MODE_MISMATCH", 23: "NEW_START_PSN", 24: "RCVD_SES_PROCG", 25: "UNEXP_EVENT",
        26: "RCVR_INFER_LOSS",
    ]
}
