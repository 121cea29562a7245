// Base64, hexadecimal and percent-encoding.

import Bytes
import Foundation
import SeededRandom
import Testing

@Suite struct CodingTests {
    @Test func base64IsThatOfFoundation() {
        var random = SeededGenerator(seed: 4)
        for count in 0..<300 {
            let bytes: [UInt8] = random.bytes(count)
            let text: String = Data(bytes).base64EncodedString()
            #expect(Base64.text(bytes) == text)
            #expect(Base64.bytes(text) == bytes)
        }
    }

    @Test(arguments: ["A", "AA", "AAA", "A===", "====", "AA=A", "AA==AA==", "A A=", "AA\u{e4}", "-_AA", "Y!=="])
    func malformedBase64(text: String) {
        #expect(Base64.bytes(text) == nil)
        #expect(Base64.bytes(text, ignoresPadBits: true) == nil)
    }

    @Test func padBits() {
        #expect(Base64.bytes("YR==") == nil && Base64.bytes("YWJ=") == nil)
        #expect(Base64.bytes("YR==", ignoresPadBits: true) == Array("a".utf8))
    }

    @Test func hexadecimal() {
        let bytes: [UInt8] = Array(0...255)
        #expect(bytes.hexadecimal == bytes.map { String(format: "%02x", $0) }.joined())
        #expect([UInt8](hexadecimal: bytes.hexadecimal) == bytes)
        #expect([UInt8](hexadecimal: "0Aff") == [10, 255])
        for text in ["0", "0g", "+1", "0a 0b", "é"] { #expect([UInt8](hexadecimal: text) == nil, "\(text)") }
    }

    @Test func percentEncoding() {
        #expect(PercentCoding.encode("aZ9-._~/ +%\né") == "aZ9-._~%2F%20%2B%25%0A%C3%A9")
        #expect(PercentCoding.encode("a-b./", except: "-/") == "a-b%2E/")
    }

    @Test func percentDecoding() {
        #expect(PercentCoding.decode("a+%2b%c3%A9%2541") == "a++é%41")
        #expect(PercentCoding.decode("a+%2B", plusIsSpace: true) == "a +")
        #expect(PercentCoding.decode("%ff") == "\u{FFFD}")
        #expect(PercentCoding.decodeExactly("%ff") == nil)
        #expect(PercentCoding.decodeExactly("%C3%A9+") == "é+")
        #expect(PercentCoding.normalize("/%65%2f%7E%25%36%32") == "/e%2f~%2562")
    }

    @Test(arguments: ["%", "%2", "%zz", "%+1", "%-0", "% 1"]) func malformedEscapes(escape: String) {
        let text: String = "%41" + escape
        #expect(PercentCoding.decode(text) == nil)
        #expect(PercentCoding.decodeExactly(text) == nil)
        #expect(PercentCoding.decodeLeniently(Array(text.utf8)) == Array("A\(escape)".utf8))
        #expect(PercentCoding.normalize(text[...]) == text)
    }
}
