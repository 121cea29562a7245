// Writes the code and the parameters of an error or a warning as the value of a header field.

internal import JSON

extension JSONObject {
    /// JSON in printable ASCII, so that no text of a client or a device can break the header.
    /// - Parameter bytesMax: a member that does not fit is omitted, because a shortened name would be another name.
    func headerValue(bytesMax: Int) -> String {
        var fitting = JSONObject()
        for member in members {
            var extended = fitting
            extended.set(member.name, member.value)
            if extended.asciiText.utf8.count <= bytesMax { fitting = extended }
        }
        return fitting.asciiText
    }

    /// Compact JSON has other characters only inside strings, where they can be escaped (RFC 8259, section 7).
    private var asciiText: String {
        var text = ""
        for unit in JSONValue.object(self).text(indent: 0).utf16 {
            if (0x20...0x7E).contains(unit) {
                text.unicodeScalars.append(Unicode.Scalar(UInt8(unit)))
            } else {
                let digits = String(unit, radix: 16)
                text += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
            }
        }
        return text
    }
}
