// A backup is the line `weir-backup 1`, and then frames. Consecutive frames with one name are the parts of one entry.
//
//     4 bytes   length of the name, at most 1,024       All numbers are big-endian.
//     4 bytes   length of the data, at most 1 MiB
//     name, data
//     4 bytes   CRC-32 of the names and data of all frames so far
//
// The last frame is `end`, so a backup that is cut off anywhere, or lacks a frame, is invalid.

internal import CZlib

struct BackupFrame: Equatable, Sendable {
    static let bytesMax: Int = 1 << 20

    let entry: BackupEntry
    let bytes: [UInt8]
}

private let signaturePrefix: [UInt8] = Array("weir-backup ".utf8)
private let signature: [UInt8] = signaturePrefix + "1\n".utf8

private func checksum(continuing previous: UInt32, _ name: [UInt8], _ data: [UInt8]) -> UInt32 {
    // zlib starts over for a null pointer, which an empty array may have.
    [name, data].reduce(previous) { (crc: UInt32, bytes: [UInt8]) -> UInt32 in
        bytes.isEmpty ? crc : UInt32(crc32_z(uLong(crc), bytes, bytes.count))
    }
}

private func bigEndian(_ number: UInt32) -> [UInt8] { [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: number >> $0) } }

struct BackupEncoder {
    private var crc: UInt32 = 0
    private var hasBegun: Bool = false

    mutating func encode(_ frame: BackupFrame) -> [UInt8] {
        precondition(frame.bytes.count <= BackupFrame.bytesMax, "BUG: an oversized frame")
        let name: [UInt8] = Array(frame.entry.name.utf8)
        crc = checksum(continuing: crc, name, frame.bytes)
        var bytes: [UInt8] = hasBegun ? [] : signature
        hasBegun = true
        for part in [bigEndian(UInt32(name.count)), bigEndian(UInt32(frame.bytes.count)), name, frame.bytes] {
            bytes += part
        }
        return bytes + bigEndian(crc)
    }
}

/// Checks a backup while it arrives, and retains only an incomplete frame.
package struct BackupDecoder: Sendable {
    package private(set) var manifest: BackupManifest?
    private var buffer: [UInt8] = []
    private var position: Int = 0
    private var crc: UInt32 = 0
    private var hasSignature: Bool = false
    private var current: BackupEntry?
    private var entries: Set<BackupEntry> = []

    private static let entriesMax: Int = 250_000
    private static let notABackup: BackupError = BackupError("this is not a file from weir backup")

    package init() {}

    package mutating func check(_ bytes: [UInt8]) throws { _ = try decode(bytes) }

    /// - Returns: the frames with contents that these bytes complete.
    mutating func decode(_ bytes: [UInt8]) throws -> [BackupFrame] {
        buffer += bytes
        defer {
            buffer.removeFirst(position)
            position = 0
        }
        guard try readSignature() else { return [] }
        var frames: [BackupFrame] = []
        while current != .end, let frame = try readFrame() {
            try admit(frame)
            if frame.entry != .manifest, frame.entry != .end { frames.append(frame) }
        }
        guard current != .end || position == buffer.count else {
            throw BackupError("the backup has data after its end")
        }
        return frames
    }

    /// Throws unless the backup was complete.
    package func finish() throws -> BackupManifest {
        guard hasSignature else { throw Self.notABackup }
        guard current == .end, let manifest else { throw BackupError("the backup is incomplete: it was cut off") }
        for history in manifest.histories.indices where !entries.contains(.historyFile(history: history, name: "index"))
        {
            throw BackupError("the backup is incomplete: it lacks the index of a history")
        }
        return manifest
    }

    private mutating func readSignature() throws -> Bool {
        guard !hasSignature, buffer.count >= signature.count else { return hasSignature }
        guard buffer.starts(with: signaturePrefix) else { throw Self.notABackup }
        guard buffer.starts(with: signature) else {
            throw BackupError("the backup has a newer format; restore it with the release that wrote it")
        }
        position = signature.count
        hasSignature = true
        return true
    }

    private func number(at offset: Int) -> Int { buffer[offset..<offset + 4].reduce(0) { $0 << 8 | Int($1) } }

    private mutating func readFrame() throws -> BackupFrame? {
        let nameStart: Int = position + 8
        guard buffer.count >= nameStart else { return nil }
        let nameBytes: Int = number(at: position)
        let dataBytes: Int = number(at: position + 4)
        guard nameBytes <= BackupEntry.nameBytesMax, dataBytes <= BackupFrame.bytesMax else {
            throw BackupError("the backup is damaged: a frame is too large")
        }
        let dataStart: Int = nameStart + nameBytes
        let dataEnd: Int = dataStart + dataBytes
        guard buffer.count >= dataEnd + 4 else { return nil }
        let name: [UInt8] = Array(buffer[nameStart..<dataStart])
        let data: [UInt8] = Array(buffer[dataStart..<dataEnd])
        crc = checksum(continuing: crc, name, data)
        guard Int(crc) == number(at: dataEnd) else { throw BackupError("the backup is damaged: a checksum is wrong") }
        guard let entry = BackupEntry(name: name) else { throw Self.unexpected(String(decoding: name, as: UTF8.self)) }
        position = dataEnd + 4
        return BackupFrame(entry: entry, bytes: data)
    }

    private mutating func admit(_ frame: BackupFrame) throws {
        guard frame.entry != .failure else {
            throw BackupError(
                "the server could not complete the backup: \(String(decoding: frame.bytes, as: UTF8.self))")
        }
        let isRepeated: Bool = frame.entry != current && !entries.insert(frame.entry).inserted
        guard !isRepeated, isExpected(frame.entry) else { throw Self.unexpected(frame.entry.name) }
        guard entries.count <= Self.entriesMax else {
            throw BackupError("the backup has more than \(Self.entriesMax) entries")
        }
        if frame.entry == .manifest { manifest = try BackupManifest(bytes: frame.bytes) }
        current = frame.entry
    }

    private func isExpected(_ entry: BackupEntry) -> Bool {
        guard let manifest else { return entry == .manifest }
        return switch entry {
        case .manifest, .failure: false
        case .dataFile(let path): manifest.cluster == nil || manifest.credentials.contains(path[0])
        case .definitions, .storeValue: manifest.cluster != nil
        case .historyFile(let history, _): history < manifest.histories.count
        case .end: true
        }
    }

    private static func unexpected(_ name: String) -> BackupError {
        BackupError("the backup has an invalid entry: \(String(name.prefix(100)).debugDescription)")
    }
}
