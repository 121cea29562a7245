// A safe wrapper around libmaxminddb. Only this file uses the library.
//
// The library maps its file into memory. If that file were truncated in place, the process would die of SIGBUS; so the library
// gets a private in-memory copy, which has no name and cannot be changed by others.

internal import Bytes
internal import CMaxMindDB
internal import DataFiles

/// One open database. Nothing changes after `init`: lookups may run on any number of threads at once.
@safe final class MaxMindFile: @unchecked Sendable {
    // Unchecked: the memory behind the pointer is written by `init` and freed by `deinit` only, and the library's
    // lookups take it as const and keep no state elsewhere.
    private let database: UnsafeMutablePointer<MMDB_s>

    struct Metadata: Hashable, Sendable {
        /// The database's name for its type, such as "GeoLite2-Country".
        let type: String
        /// Seconds since the Unix epoch.
        let buildEpochSeconds: UInt64
    }

    let metadata: Metadata

    /// - Parameter bytes: the whole file.
    init(_ bytes: [UInt8]) throws(MaxMindGuard.Refusal) {
        // Any bytes are valid integers.
        try MaxMindGuard.check(unsafe bytes.span.bytes)
        // The mapping outlives the descriptor.
        let copy: Descriptor
        do throws(SystemError) {
            copy = try Descriptor(weir_memory_file())
            try copy.writeAll(bytes)
        } catch {
            throw MaxMindGuard.Refusal("cannot be copied: \(error.text)")
        }
        let opened = UnsafeMutablePointer<MMDB_s>.allocate(capacity: 1)
        let status = unsafe MMDB_open(copy.path, UInt32(MMDB_MODE_MMAP), opened)
        guard status == MMDB_SUCCESS else {
            unsafe opened.deallocate()
            throw MaxMindGuard.Refusal("is corrupt: \(unsafe String(cString: MMDB_strerror(status)))")
        }
        // The library has set the type, which is zero-terminated.
        let type = unsafe String(cString: opened.pointee.metadata.database_type)
        metadata = unsafe Metadata(
            type: type.shortened(), buildEpochSeconds: opened.pointee.metadata.build_epoch)
        unsafe database = opened
    }

    deinit {
        unsafe MMDB_close(database)
        unsafe database.deallocate()
    }

    // MARK: Lookup

    /// The record of one network, as an offset into the data section.
    struct Record {
        fileprivate let offset: UInt32
    }

    /// The record of the smallest network around `address`; nil when there is none, when it is IPv6 and the database
    /// knows IPv4 only, or when the record is damaged. An IPv4-mapped address is looked up as the IPv4 one.
    func record(for address: IPAddress) -> Record? {
        var status = MMDB_SUCCESS
        let result = unsafe address.unmapped.withSocketAddress { unsafe MMDB_lookup_sockaddr(database, $0, &status) }
        guard status == MMDB_SUCCESS, unsafe result.found_entry else { return nil }
        let offset = unsafe result.entry.offset
        return withSection { section in
            var walk = MaxMindWalk()
            return (try? walk.skip(section, at: Int(offset))) == nil ? nil : Record(offset: offset)
        }
    }

    /// The addresses around `address` for which `record(for:)` has the same result.
    func network(around address: IPAddress) -> DatabaseNetwork {
        let unmapped = address.unmapped
        var status = MMDB_SUCCESS
        let result = unsafe unmapped.withSocketAddress { unsafe MMDB_lookup_sockaddr(database, $0, &status) }
        if status == MMDB_IPV6_LOOKUP_IN_IPV4_DATABASE_ERROR { return DatabaseNetwork(around: address, unmappedLength: 0, record: nil) }
        guard status == MMDB_SUCCESS else { return DatabaseNetwork(length: address.isIPv6 ? 128 : 32, record: nil) }
        // In an IPv6 tree, the netmask includes the path to the IPv4 addresses. The search may end on that path.
        let isIPv6Tree = unsafe database.pointee.metadata.ip_version == 6
        let pathBits = isIPv6Tree && !unmapped.isIPv6 ? DatabaseNetwork.mappedLength : 0
        let length = max(0, Int(unsafe result.netmask) - pathBits)
        let record: UInt32? = unsafe result.found_entry ? result.entry.offset : nil
        return DatabaseNetwork(around: address, unmappedLength: length, record: record)
    }

    /// Whether one of the records at the start of the data section satisfies `isWanted`.
    func hasRecord(where isWanted: (Record) -> Bool) -> Bool {
        withSection { section in
            var offset = 0
            for _ in 0..<MaxMindFile.inspectedValuesMax {
                var walk = MaxMindWalk()
                guard let next = try? walk.skip(section, at: offset), let place = UInt32(exactly: offset) else { return false }
                if isWanted(Record(offset: place)) { return true }
                offset = next
            }
            return false
        }
    }

    /// Calls `body` for each value of the data section, up to the first damaged one. Not all of them are records.
    func forEachRecord(_ body: (Record) -> Void) {
        withSection { section in
            var offset = 0
            var visitedCount = 0
            while visitedCount < MaxMindFile.visitedValuesMax {
                var walk = MaxMindWalk()
                guard let next = try? walk.skip(section, at: offset), let start = UInt32(exactly: offset) else { return }
                body(Record(offset: start))
                visitedCount += walk.visitedCount
                offset = next
            }
        }
    }

    /// Bounds the time for a file whose pointers repeat large values. It allows for a million records of 50 values.
    private static let visitedValuesMax = 50_000_000

    /// Limit for the values to inspect. They include parts of records, such as names.
    private static let inspectedValuesMax = 1000

    private func withSection<Result>(_ body: (RawSpan) -> Result) -> Result {
        // The library has set start and size from the mapping, which lives as long as self.
        body(
            unsafe UnsafeRawBufferPointer(
                start: database.pointee.data_section, count: Int(database.pointee.data_section_size)
            ).bytes)
    }

    /// The text at the end of `path` (keys of nested maps), at most 128 bytes of it, without control characters.
    func text(_ path: [StaticString], of record: Record) -> String? {
        guard let value = unsafe value(path, of: record), unsafe value.type == UInt32(MMDB_DATA_TYPE_UTF8_STRING),
            let start = unsafe value.utf8_string
        else { return nil }
        // The library has checked that the text is inside the data section.
        let bytes = unsafe UnsafeRawBufferPointer(start: start, count: Int(value.data_size)).bytes
        return try? bytes.text(at: 0, count: bytes.byteCount, limit: 128)
    }

    /// The number at the end of `path`, if it fits into 32 bits.
    func number(_ path: [StaticString], of record: Record) -> UInt32? {
        guard let offset = unsafe value(path, of: record)?.offset else { return nil }
        return withSection { section in
            guard let number = try? MaxMindField(in: section, at: Int(offset)).unsigned(in: section) else { return nil }
            return UInt32(exactly: number)
        }
    }

    private func value(_ path: [StaticString], of record: Record) -> MMDB_entry_data_s? {
        var keys = unsafe path.map { key in
            // The code units of a literal are followed by a zero byte (StaticString.utf8Start).
            unsafe Optional(UnsafeRawPointer(key.utf8Start).assumingMemoryBound(to: CChar.self))
        }
        unsafe keys.append(nil)
        var entry = unsafe MMDB_entry_s(mmdb: database, offset: record.offset)
        var value = unsafe MMDB_entry_data_s()
        guard unsafe MMDB_aget_value(&entry, &value, keys) == MMDB_SUCCESS, unsafe value.has_data else { return nil }
        return unsafe value
    }
}

extension IPAddress {
    fileprivate func withSocketAddress<Result>(_ body: (UnsafePointer<sockaddr>) -> Result) -> Result {
        var storage = sockaddr_storage()
        // In bounds: sockaddr_storage is as large as any socket address. The fields lie as ip(7) and ipv6(7) say.
        unsafe withUnsafeMutableBytes(of: &storage) { bytes in
            unsafe bytes.storeBytes(of: sa_family_t(isIPv6 ? AF_INET6 : AF_INET), as: sa_family_t.self)
            if isIPv6 {
                unsafe bytes.storeBytes(of: high.bigEndian, toByteOffset: 8, as: UInt64.self)
                unsafe bytes.storeBytes(of: low.bigEndian, toByteOffset: 16, as: UInt64.self)
            } else {
                unsafe bytes.storeBytes(of: UInt32(truncatingIfNeeded: low).bigEndian, toByteOffset: 4, as: UInt32.self)
            }
        }
        return unsafe withUnsafePointer(to: &storage) {
            unsafe $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { unsafe body($0) }
        }
    }
}

extension String {
    /// At most 128 characters and no control characters, for display.
    fileprivate func shortened() -> String {
        String(prefix(128).map { $0.unicodeScalars.contains { $0.value < 0x20 || $0.value == 0x7F } ? "\u{FFFD}" : $0 })
    }
}
