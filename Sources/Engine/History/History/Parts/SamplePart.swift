// Reads a part; see PartFormat.swift. Each column is decoded when it is first needed, so any method may find damage.

internal import Vectors

package final class SamplePart {
    private(set) var sampleCount = 0, headerCount = 0
    private(set) var kinds: [SampleKind] = [], shapes: [HeaderShape] = []
    private(set) lazy var digest = frame.digest
    private let frame: StoredFrame
    /// By section: its position in the frame, and its bytes once they were needed.
    private let ranges: [Range<Int>]
    private var sections = [SectionReader?](repeating: nil, count: PartSection.count)
    private let reader: ColumnReader
    private var decoded = [Vector?](repeating: nil, count: PartSection.count)
    /// The compressed columns of which only a few rows were needed, and only once.
    private var planes: [Int: BytePlanes] = [:]
    private var dictionaries: [Int: ByteDictionary] = [:]

    /// A part ends with the datagram that reaches this number of samples.
    static let sampleCountTarget = 1 << 17
    static let sampleCountMax = sampleCountTarget + EntryTable.itemsPerEntryMax
    /// Much work is done for each shape, and sources choose them.
    static let shapeCountMax = 256
    /// The longest size of a section, and how much is read to find sizes: many sections are empty.
    private static let sizeBytesMax = 5, windowBytes = 64
    /// One in so many rows are few.
    private static let sparseRatio = 32
    /// With more distinct headers, pointing to them takes more space than repeating the others.
    private static let distinctShareMax = 0.85
    package static let sectionCount = PartSection.count, paddingBytes = BitPacking.paddingBytes

    static func sharesHeaders(_ distinctCount: Int, sampleCount: Int) -> Bool {
        Double(distinctCount) < distinctShareMax * Double(sampleCount)
    }

    /// - Parameter reader: may be shared with other parts.
    init(_ frame: StoredFrame, reader: ColumnReader) throws {
        ranges = try frame.sections
        self.reader = reader
        self.frame = frame
        let counts = try read(.counts, count: 2, rows: nil).checked(below: Self.sampleCountMax + 1)
        sampleCount = Int(counts[0])
        headerCount = Int(counts[1])
        kinds = try table(.kinds, width: SampleKind.wordCount).map(SampleKind.init)
        shapes = try table(.shapes, width: HeaderShape.wordCount).map(HeaderShape.init)
        guard shapes.count <= Self.shapeCountMax else { throw DamagedFrame() }
    }

    convenience init(_ bytes: [UInt8], reader: ColumnReader) throws { try self.init(.copy(bytes), reader: reader) }

    static func sections(byteCount: Int, read: (Range<Int>) -> [UInt8]) throws -> [Range<Int>] {
        var start = 0
        var window = SectionReader([])
        return try (0..<PartSection.count).map { _ in
            if window.count < sizeBytesMax {
                window = SectionReader(read((start..<byteCount).prefix(windowBytes)))
            }
            let available = window.count
            let size = try window.number()
            start += available - window.count + size
            guard start + BitPacking.paddingBytes <= byteCount else { throw DamagedFrame() }
            _ = try window.take(min(size, window.count))
            return start - size..<start
        }
    }

    private func bytes(of section: PartSection) throws -> SectionReader {
        if let known = sections[section.index] { return known }
        let bytes = SectionReader(try frame.bytes(ofSection: section.index, at: ranges[section.index]))
        sections[section.index] = bytes
        return bytes
    }

    var hasHeaderPerSample: Bool { headerCount == sampleCount }

    /// - Parameter samples: nil for all.
    func column(_ column: SampleColumn, of samples: Vector?) throws -> Vector {
        try read(.sample(column), count: sampleCount, rows: samples)
    }

    /// nil stands for all samples, and for all headers.
    func headers(of samples: Vector?) throws -> Vector? {
        hasHeaderPerSample ? samples : try column(.header, of: samples)
    }

    /// - Parameter headers: nil for all.
    func column(_ section: PartSection, ofHeaders headers: Vector?) throws -> Vector {
        try read(section, count: headerCount, rows: headers)
    }

    /// All rows of a column, which the part does not retain.
    func takeColumn(_ section: PartSection) throws -> Vector {
        defer {
            decoded[section.index] = nil
            sections[section.index] = nil
        }
        if case .sample(let own) = section { return try column(own, of: nil) }
        return try column(section, ofHeaders: nil)
    }

    func prefixes(of column: FieldColumn) throws -> AddressPrefixes {
        AddressPrefixes(words: try words(.prefixes(column), width: AddressPrefixes.wordCount))
    }

    /// - Parameter section: `templates` or `records`.
    func dictionary(_ section: PartSection) throws -> ByteDictionary {
        if let known = dictionaries[section.index] { return known }
        let dictionary = ByteDictionary()
        try bytes(of: section).withBytes(reader.begin)
        try dictionary.read(from: reader)
        dictionaries[section.index] = dictionary
        return dictionary
    }

    /// - Parameter withHeaders: whether the fields of the datagrams' headers are needed.
    func entries(withHeaders: Bool) throws -> EntryColumns {
        try bytes(of: .entries).withBytes(reader.begin)
        let entries = try EntryColumns(reader, withHeaders: withHeaders)
        guard entries.itemCount == sampleCount else { throw DamagedFrame() }
        return entries
    }

    private func table(_ section: PartSection, width: Int) throws -> [Vector] {
        let words = try words(section, width: width)
        return (0..<words.count / width).map { Vector(words[($0 * width)...].prefix(width)) }
    }

    /// The entries of a dictionary are distinct, so an empty section has only one.
    private func words(_ section: PartSection, width: Int) throws -> Vector {
        if let known = decoded[section.index] { return known }
        let bytes = try bytes(of: section)
        return try read(section, count: bytes.isEmpty ? width : StoredColumn(bytes).count, rows: nil)
    }

    private func read(_ section: PartSection, count: Int, rows: Vector?) throws -> Vector {
        let index = section.index
        if let known = decoded[index] { return known.selected(rows) }
        guard !ranges[index].isEmpty else { return try checked(Vector(zeros: rows?.count ?? count), of: section) }
        let stored = try StoredColumn(bytes(of: section))
        guard stored.count == count else { throw DamagedFrame() }
        if stored.codec == .packed, rows != nil { return try checked(stored.unpack(rows: rows), of: section) }
        let earlier = planes.removeValue(forKey: index)
        if stored.codec == .compressed, earlier == nil, let rows, rows.count * Self.sparseRatio < count {
            let own = try stored.planes(with: reader)
            planes[index] = own
            return try checked(stored.lookUp(own.values(of: rows)), of: section)
        }
        let all =
            switch stored.codec {
            case .packed: try stored.unpack(rows: nil)
            case .compressed: try stored.lookUp((earlier ?? stored.planes(with: reader)).values(of: nil))
            case .predicted: try stored.decompress(with: reader, keys: predictionKeys(of: section))
            }
        decoded[index] = try checked(all, of: section)
        return all.selected(rows)
    }

    /// Some columns have indices.
    private func checked(_ values: Vector, of section: PartSection) throws -> Vector {
        switch section {
        case .sample(.header): try values.checked(below: headerCount)
        case .sample(.kind): try values.checked(below: kinds.count)
        case .shape: try values.checked(below: shapes.count)
        case .prefix(let column): try values.checked(below: prefixes(of: column).count)
        default: values
        }
    }

    private func predictionKeys(of section: PartSection) throws -> Vector? {
        guard case .sample(let column) = section, column != .header else { return nil }
        return try headers(of: nil)
    }
}
