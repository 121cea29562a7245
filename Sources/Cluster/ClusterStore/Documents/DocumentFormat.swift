// The two formats of a document's value in the store. Both are gzip-compressed JSON.
//
//     single value    the document itself, if it is small; the 0.1 releases stored all documents like this
//     manifest        {"newerStoreFormat":2,"parts":[{"text":"…"},{"chunk":"KEY-BASE-HASH"},…]}
//
// The document is the concatenation of a manifest's parts. A chunk is an immutable value: a compressed part, named
// after its hash and after the *base*, the revision of the document that its writer was about to replace.

internal import Bytes
private import COpenSSL
internal import JSON

/// A piece of a document. A write stores only the parts that the previous document did not have.
package struct DocumentPart: Equatable, Sendable {
    /// Leaves room within the 1 MiB that a ConfigMap or an etcd value can have, even if the part is incompressible.
    package static let bytesMax = 512 << 10

    package let bytes: [UInt8]
    let hash: String

    package init(_ bytes: [UInt8]) {
        self.bytes = bytes
        hash = DocumentFormat.hash(bytes)
    }

    package static func == (a: DocumentPart, b: DocumentPart) -> Bool { a.hash == b.hash }
}

struct Chunk: Sendable {
    let key: String
    let compressed: [UInt8]
}

enum DocumentFormat {
    enum Entry {
        case text(String)
        case chunk(key: String)
    }

    static let documentBytesMax = 256 << 20
    /// The largest single value that the 0.1 releases stored.
    static let singleValueBytesMax = 63 << 20
    private static let marker = "newerStoreFormat", version: Int64 = 2
    private static let hashDigits = 32, baseDigits = 12

    // MARK: Manifest

    static func manifest(_ entries: [Entry]) -> [UInt8] {
        let parts = entries.map { entry -> JSONValue in
            switch entry {
            case .text(let text): .object(["text": .string(text)])
            case .chunk(let key): .object(["chunk": .string(key)])
            }
        }
        return JSONValue.object([marker: .number(Double(version)), "parts": .array(parts)]).bytes(indent: 0)
    }

    /// nil if the text is the document itself.
    static func entries(ofManifest text: [UInt8], key: String) throws(StoreFault) -> [Entry]? {
        guard text.starts(with: "{\"\(marker)\"".utf8) else { return nil }
        let manifest = try AnswerReader(text, source: "the value \(key)", sizeMax: text.count)
        guard try manifest.number(marker) == version else {
            throw StoreFault(
                .rejected, "the value \(key) was written by a newer release of Weir; upgrade this coordinator")
        }
        var entries: [Entry] = []
        for part in try manifest.objects("parts") {
            if let text = try part.text("text") {
                entries.append(.text(text))
            } else {
                entries.append(.chunk(key: try part.required("chunk", part.text("chunk"))))
            }
        }
        return entries
    }

    // MARK: Chunk keys

    /// The prefix of the keys of all chunks that are written in order to replace this revision.
    static func chunkPrefix(of key: String, base: Revision?) -> String {
        "\(key)-\(hash(Array((base?.text ?? "").utf8)).prefix(baseDigits))-"
    }

    /// nil if the key is not that of a chunk of this document.
    static func hash(inChunkKey chunkKey: String, of key: String) -> String? {
        let fields = chunkKey.dropFirst(key.count + 1).split(separator: "-", omittingEmptySubsequences: false)
        guard chunkKey.hasPrefix(key + "-"), fields.map(\.count) == [baseDigits, hashDigits],
            fields.joined().allSatisfy(\.isHexDigit)
        else { return nil }
        return String(fields[1])
    }

    /// The first half of SHA-256, in hexadecimal.
    static func hash(_ bytes: [UInt8]) -> String {
        var digest = [UInt8](repeating: 0, count: 32)
        guard SHA256(bytes, bytes.count, &digest) != nil else { fatalError("BUG: OpenSSL has no SHA-256") }
        return digest.prefix(hashDigits / 2).hexadecimal
    }
}
