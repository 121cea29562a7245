"""Reads the cells of an XLSX file with the types that a spreadsheet gives them."""

import io
import zipfile
from xml.etree import ElementTree

Cell = str | float | bool


def workbook_rows(content: bytes) -> list[dict[str, Cell]]:
    """The rows by the titles of the first one, without their empty cells."""
    with zipfile.ZipFile(io.BytesIO(content)) as archive:
        parts = {name: ElementTree.fromstring(archive.read(name)) for name in archive.namelist()}
    sheet = parts["xl/worksheets/sheet1.xml"]
    assert sheet.find(".//{*}f") is None, "a cell has a formula"
    titles, *rows = [
        {cell.attrib["r"].rstrip("0123456789"): _value(cell) for cell in row if len(cell)}
        for row in sheet.iterfind(".//{*}row")
    ]
    return [{str(titles[column]): value for column, value in row.items()} for row in rows]


def _value(cell: ElementTree.Element) -> Cell:
    text = "".join(cell.itertext())
    if cell.get("t") == "inlineStr":
        return text
    return text == "1" if cell.get("t") == "b" else float(text)
