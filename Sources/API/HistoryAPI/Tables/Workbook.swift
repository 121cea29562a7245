// Writes a table as an Office Open XML workbook (ECMA-376). Unlike those of CSV, its cells have types: a spreadsheet
// neither converts a text such as 1/1/1 to a date, nor runs one as a formula.

internal import NIOCore

enum Workbook {
    static let mediaType: String = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
    /// Spreadsheets round longer numbers.
    static let digitsMax: Int = 15

    private static let schemas: String = "http://schemas.openxmlformats.org"
    private static let namespace: String = "\(schemas)/spreadsheetml/2006/main"
    private static let relationshipTypes: String = "\(schemas)/officeDocument/2006/relationships"
    /// Excel accepts 32,767 UTF-16 code units in a cell.
    private static let scalarsMax: Int = 16_383

    // MARK: Cells

    /// Each cell's text continues the tag that begins with its reference, such as `<c r="B7"`.
    static func cellStart(column: Int, row: Int) -> String { "<c r=\"\(letters(of: column))\(row + 1)\"" }
    static func rowStart(_ row: Int) -> String { "<row r=\"\(row + 1)\">" }
    static let rowEnd: String = "</row>"
    static let emptyCell: String = "/>"

    static func cell(_ number: Double) -> String { number.isFinite ? "><v>\(number)</v></c>" : emptyCell }
    static func cell(_ flag: Bool) -> String { " t=\"b\"><v>\(flag ? 1 : 0)</v></c>" }

    static func cell(_ text: String) -> String {
        // A spreadsheet reads `_x0041_` as `A`.
        let literal: String = text.replacing("_x", with: "_x005F_x")
        let escaped: String = literal.unicodeScalars.prefix(scalarsMax).map(escape).joined()
        return " t=\"inlineStr\"><is><t xml:space=\"preserve\">\(escaped)</t></is></c>"
    }

    private static func escape(_ scalar: Unicode.Scalar) -> String {
        switch scalar {
        case "&", "<", ">", "\t", "\n", "\r": "&#\(scalar.value);"
        // XML cannot represent these.
        case "\0"..<" ", "\u{FFFE}", "\u{FFFF}": "\u{FFFD}"
        default: String(scalar)
        }
    }

    private static func letters(of column: Int) -> String {
        let last = String(Unicode.Scalar(UInt8(ascii: "A") + UInt8(column % 26)))
        return column < 26 ? last : letters(of: column / 26 - 1) + last
    }

    // MARK: The file

    static func file(rows: ByteBuffer) -> ByteBuffer {
        var sheet = ByteBuffer(string: "<worksheet xmlns=\"\(namespace)\"><sheetData>")
        sheet.writeImmutableBuffer(rows)
        sheet.writeString("</sheetData></worksheet>")
        var archive = ZipArchive()
        archive.add("[Content_Types].xml", ByteBuffer(string: contentTypes))
        archive.add("_rels/.rels", relationship("officeDocument", to: "xl/workbook.xml"))
        archive.add("xl/workbook.xml", ByteBuffer(string: workbook))
        archive.add("xl/_rels/workbook.xml.rels", relationship("worksheet", to: "worksheets/sheet1.xml"))
        archive.add("xl/worksheets/sheet1.xml", sheet)
        return archive.finished()
    }

    private static let contentTypes: String = """
        <Types xmlns="\(schemas)/package/2006/content-types">\
        <Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>\
        <Override PartName="/xl/workbook.xml" ContentType="\(mediaType).main+xml"/>\
        <Override PartName="/xl/worksheets/sheet1.xml" \
        ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.worksheet+xml"/></Types>
        """

    private static let workbook: String = """
        <workbook xmlns="\(namespace)" xmlns:r="\(relationshipTypes)">\
        <sheets><sheet name="Weir" sheetId="1" r:id="rId1"/></sheets></workbook>
        """

    private static func relationship(_ type: String, to target: String) -> ByteBuffer {
        let text: String = """
            <Relationships xmlns="\(schemas)/package/2006/relationships">\
            <Relationship Id="rId1" Type="\(relationshipTypes)/\(type)" Target="\(target)"/></Relationships>
            """
        return ByteBuffer(string: text)
    }
}
