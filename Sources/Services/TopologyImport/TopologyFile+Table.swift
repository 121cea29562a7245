// Tables with one cable per row: CSV as spreadsheets save it, NetBox's exports and import files, and the fabric
// documentation of Arista AVD. The header says which columns have the devices and ports, and its line shows the
// delimiter.

extension TopologyFile {
    /// Titles and notes may precede the header.
    private static let headerRowsMax = 30

    mutating func readTable(_ text: [UInt8]) throws {
        for delimiter in ",;\t|".utf8 {
            var reader = CSVReader(text, delimiter: delimiter)
            for _ in 0..<TopologyFile.headerRowsMax {
                guard let (line, header) = try? reader.next() else { break }
                guard let columns = CableColumns(header) else { continue }
                if let name = CableColumns.duplicate(in: header) {
                    throw ImportError(line: line, "duplicate column '\(name.prefix(64))'; rename or delete one of them")
                }
                return try readRows(&reader, columns, header: header)
            }
        }
        let hasIDs = text.prefix(1000).firstRange(of: Array("termination_a_id".utf8)) != nil
        throw ImportError(
            line: 1,
            hasIDs
                ? """
                this NetBox export has IDs instead of names; export the columns Device A, Termination A, Device B and \
                Termination B
                """
                : "expected DOT, containerlab, JSON, or a table whose header has both devices and ports, such as "
                    + "node1,port1,node2,port2 or Device A,Termination A,Device B,Termination B")
    }

    private mutating func readRows(_ reader: inout CSVReader, _ columns: CableColumns, header: [String]) throws {
        let shutDown: Set<[String]> = try columns.shutDownPorts(in: reader)
        while let (line, cells) = try reader.next() {
            func cell(_ index: Int?) -> String { index.flatMap { $0 < cells.count ? cells[$0] : nil } ?? "" }
            let origin = "line \(line)"
            let ends = columns.ends.map { (node: cell($0.node), port: cell($0.port)) }
            let isRule = cells.allSatisfy { $0.allSatisfy("-=:".contains) }
            guard !isRule, cells != header, !cells[0].hasPrefix("#") || columns.isNetBox else { continue }
            guard cells.dropFirst(header.count).allSatisfy(\.isEmpty) else {
                throw ImportError(
                    origin,
                    "more cells than the header has; put quotation marks around names that contain the delimiter")
            }
            if let cause = TopologyFile.causeToSkip(
                types: columns.ends.map { cell($0.type) }, status: cell(columns.status))
            {
                skip(origin, because: cause)
            } else if ends.contains(where: { $0.node.isEmpty && ($0.port.isEmpty || columns.isNetBox) }) {
                skip(origin, because: "an end has no device name")
            } else if columns.isAVD, ends[1].node.isEmpty || ends[1].port.isEmpty {
                skip(origin, because: "the port has no peer interface")
            } else if columns.isAVD, ends.contains(where: { $0.port.contains(".") }) {
                skip(origin, because: "a subinterface has no cable of its own")
            } else if ends.contains(where: { shutDown.contains([$0.node, $0.port]) }) {
                skip(origin, because: "a port of the cable is shut down")
            } else if ends.contains(where: { $0.port.contains(",") }) {
                skip(origin, because: TopologyFile.notPointToPoint)
            } else {
                let named = ends.map { columns.isNetBox ? ($0.node.withoutLabel, $0.port.withoutLabel) : $0 }
                try add(named[0], named[1], from: origin)
            }
        }
    }
}

private struct CableColumns {
    let ends: [(node: Int, port: Int, type: Int?)]
    let status: Int?
    /// Whether the table is a view of NetBox, which adds labels to names.
    let isNetBox: Bool
    /// Whether the table is from AVD, which lists every Ethernet interface, with or without a cable.
    let isAVD: Bool
    private let isEnabled: Int?

    /// The words for the two sides, which precede or follow those for devices and ports.
    private static let sides = [
        ("1", "2"), ("a", "b"), ("a", "z"), ("sidea", "sideb"), ("aside", "bside"), ("aside", "zside"),
        ("aend", "bend"), ("aend", "zend"),
        ("source", "destination"), ("source", "target"), ("source", "dest"), ("src", "dst"), ("src", "dest"),
        ("from", "to"),
        ("start", "end"), ("local", "remote"), ("local", "peer"), ("local", "neighbor"), ("", "remote"), ("", "peer"),
        ("", "neighbor"), ("node", "peer"),
    ]
    private static let nodeWords = ["node", "device", "devicename", "switch", "host", "hostname", "parent", ""]
    private static let portWords = ["port", "portname", "interface", "intf", "termination", "name"]

    private static func name(ofTitle title: String) -> String {
        title.lowercased().filter { $0.isLetter || $0.isNumber }
    }

    /// The first title that repeats the name of an earlier column. Columns without a name are not read.
    static func duplicate(in header: [String]) -> String? {
        var names: Set<String> = []
        return header.filter { !name(ofTitle: $0).isEmpty }.first { !names.insert(name(ofTitle: $0)).inserted }
    }

    init?(_ header: [String]) {
        let names: [String] = header.map(CableColumns.name(ofTitle:))
        func column(_ side: String, _ words: [String]) -> Int? {
            words.lazy.compactMap { word in names.firstIndex { !$0.isEmpty && ($0 == side + word || $0 == word + side) }
            }.first
        }
        func end(_ side: String) -> (node: Int, port: Int, type: Int?)? {
            guard let node = column(side, CableColumns.nodeWords) ?? column("side" + side, [""]),
                let port = column(side, CableColumns.portWords)
            else { return nil }
            return (node, port, names.firstIndex(of: side.hasPrefix("side") ? "\(side)type" : "termination\(side)type"))
        }
        guard
            let ends = CableColumns.sides.lazy.map({ [end($0), end($1)].compactMap(\.self) }).first(where: {
                $0.count == 2
            })
        else {
            return nil
        }
        self.ends = ends
        status = names.firstIndex(of: "status")
        isNetBox = names.contains("terminationa") || names.contains("interfacea")
        isAVD = names.contains("nodeinterface") && names.contains("peertype")
        isEnabled = names.firstIndex(of: "nodeinterfaceenabled")
    }

    /// Each as its device and its name. The row of a port's peer does not show that it is shut down.
    func shutDownPorts(in rows: CSVReader) throws -> Set<[String]> {
        guard let isEnabled else { return [] }
        var rows: CSVReader = rows
        var ports: Set<[String]> = []
        while let cells = try rows.next()?.cells {
            guard max(isEnabled, ends[0].node, ends[0].port) < cells.count else { continue }
            if cells[isEnabled].lowercased() == "false" { ports.insert([cells[ends[0].node], cells[ends[0].port]]) }
        }
        return ports
    }
}

extension String {
    /// NetBox shows a port's label and a device's asset tag in parentheses after the name.
    fileprivate var withoutLabel: String {
        hasSuffix(")") ? firstRange(of: " (").map { String(self[..<$0.lowerBound]) } ?? self : self
    }
}

/// RFC 4180 with any delimiter. Cells are trimmed.
private struct CSVReader {
    private var rest: ArraySlice<UInt8>
    private let delimiter: UInt8
    private var line = 1

    private static let cellsMax = 1000

    /// - Parameter text: each of its lines ends with a line feed.
    init(_ text: [UInt8], delimiter: UInt8) { (rest, self.delimiter) = (text[...], delimiter) }

    /// The next row with the line on which it begins; it has at least one cell.
    mutating func next() throws -> (line: Int, cells: [String])? {
        guard !rest.isEmpty else { return nil }
        let first = line
        var cells: [String] = []
        var cell: [UInt8] = []
        var isQuoted = false
        var isBlank = true
        while let byte = rest.popFirst() {
            if byte == .newline { line += 1 }
            if byte == "\"", isQuoted, rest.first == byte {
                cell.append(rest.removeFirst())
            } else if byte == "\"", isQuoted || isBlank {
                isQuoted.toggle()
            } else if isQuoted || byte != delimiter && byte != .newline {
                cell.append(byte)
                isBlank = isBlank && byte <= 0x20
            } else {
                cells.append(String(decoding: cell, as: UTF8.self).trimmed)
                (cell, isBlank) = ([], true)
                if byte == .newline { return (first, cells) }
                guard cells.count < CSVReader.cellsMax else {
                    throw ImportError(line: first, "more than \(CSVReader.cellsMax) columns")
                }
            }
        }
        throw ImportError(line: first, "a quotation mark is never closed")
    }
}
