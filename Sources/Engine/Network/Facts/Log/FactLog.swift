// A set of dated facts. Facts are never changed, so logs merge in any order, and a page is just a smaller log.

package import Bytes
package import Wire

/// All series of one device, by the number of their attribute. Those of later releases are preserved.
struct Subject: Equatable, Sendable {
    var series: [UInt32: [UInt8]] = [:]

    subscript(attribute: Attribute) -> Series { Series(bytes(of: attribute)) }

    func bytes(of attribute: Attribute) -> [UInt8] { series[attribute.rawValue] ?? [] }

    subscript(attribute: Attribute, item: String) -> [Fact] {
        Series(bytes(of: attribute)) { $0 == item }[item]
    }

    func has(_ attribute: Attribute) -> Bool { series[attribute.rawValue] != nil }

    func only(_ attribute: Attribute) -> Subject { Subject(series: series.filter { $0.key == attribute.rawValue }) }

    var isDevice: Bool { has(.names) || has(.reportedName) }
}

package struct FactLog: Sendable {
    private(set) var subjects: [IPAddress: Subject] = [:]
    /// An estimate of the memory.
    package private(set) var byteCount = 0

    private static let bytesPerSeries = 80

    package init() {}

    package var isEmpty: Bool { subjects.isEmpty }
    package var devices: [IPAddress] { subjects.filter(\.value.isDevice).map(\.key) }

    subscript(address: IPAddress) -> Subject { subjects[address] ?? Subject() }

    package func time(of milestone: Milestone) -> Int64 {
        self[.network][.milestone][milestone.rawValue].last?.since ?? 0
    }

    /// The generation of each archive whose facts are in the log.
    package var importedArchives: [String: String] {
        self[.network][.importedArchive].items.compactMapValues(\.last?.value)
    }

    mutating func append(_ bytes: [UInt8], to attribute: UInt32, of address: IPAddress) {
        guard !bytes.isEmpty else { return }
        if subjects[address]?.series[attribute] == nil { byteCount += Self.bytesPerSeries }
        subjects[address, default: Subject()].series[attribute, default: []] += bytes
        byteCount += bytes.count
    }

    package mutating func merge(_ other: FactLog) {
        for (address, subject) in other.subjects {
            for (attribute, bytes) in subject.series { append(bytes, to: attribute, of: address) }
        }
    }

    /// Divides the log between its series.
    package func pages(ofAbout byteCount: Int) -> [FactLog] {
        var pages: [FactLog] = []
        for (address, subject) in subjects.ordered(by: { $0.key < $1.key }) {
            for (attribute, bytes) in subject.series {
                if pages.last?.byteCount ?? .max >= byteCount { pages.append(FactLog()) }
                pages[pages.count - 1].append(bytes, to: attribute, of: address)
            }
        }
        return pages
    }

    /// Removes the facts that another log has, and those that begin at some times.
    package func subtracting(_ other: FactLog, andTimes isExcluded: (Int64) -> Bool = { _ in false }) -> FactLog {
        var result = FactLog()
        for (address, subject) in subjects {
            for (attribute, bytes) in subject.series {
                let known = Series(other[address].series[attribute] ?? [])
                let items = Series(bytes).items.reduce(into: [String: [Fact]]()) { items, item in
                    items[item.key] = Set(item.value).subtracting(known[item.key]).filter { !isExcluded($0.since) }
                }
                result.append(Series(items: items).bytes, to: attribute, of: address)
            }
        }
        return result
    }
}

extension FactLog: WireCodable {
    package func encode(into writer: inout WireWriter) {
        writer.write(unsigned: UInt64(subjects.count))
        for (address, subject) in subjects.ordered(by: { $0.key < $1.key }) {
            writer.write(address)
            writer.write(unsigned: UInt64(subject.series.count))
            for (attribute, bytes) in subject.series.ordered(by: { $0.key < $1.key }) {
                writer.write(attribute)
                writer.write(bytes: bytes)
            }
        }
    }

    package init(from reader: inout WireReader) throws(WireError) {
        for _ in 0..<(try reader.count(minimumBytes: 2)) {
            let address: IPAddress = try reader.value()
            for _ in 0..<(try reader.count(minimumBytes: 2)) {
                let attribute: UInt32 = try reader.value()
                append(try reader.byteArray(), to: attribute, of: address)
            }
        }
    }
}
