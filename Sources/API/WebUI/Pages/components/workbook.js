// @ts-check
// Writes a table as an Office Open XML workbook (ECMA-376). Unlike those of CSV, its cells have types: a spreadsheet
// neither converts a text such as 1/1/1 to a date, nor runs one as a formula.

const schemas = 'http://schemas.openxmlformats.org', namespace = `${schemas}/spreadsheetml/2006/main`;
const relationshipTypes = `${schemas}/officeDocument/2006/relationships`;
const mediaTypes = 'application/vnd.openxmlformats-officedocument.spreadsheetml';
/** The length of a cell's text that Excel accepts. */
const lengthMax = 32_767;

/** XML cannot represent most control characters, and a spreadsheet reads `_x0041_` as `A`. @param {string} text */
const escaped = (text) =>
  text.replaceAll('_x', '_x005F_x')
    .replace(/[&<>\t\n\r]/g, (character) => `&#${character.charCodeAt(0)};`)
    .replace(/[^ -\ufffd]/g, '\ufffd');

/** @param {number} column from 0 @returns {string} */
const letters = (column) =>
  (column < 26 ? '' : letters(Math.floor(column / 26) - 1)) + String.fromCharCode(65 + column % 26);

/** @param {unknown} value @param {string} reference */
function cell(value, reference) {
  if (typeof value === 'number') return Number.isFinite(value) ? `<c r="${reference}"><v>${value}</v></c>` : '';
  const text = escaped(String(value ?? '').slice(0, lengthMax));
  return text && `<c r="${reference}" t="inlineStr"><is><t xml:space="preserve">${text}</t></is></c>`;
}

/** @param {string} type @param {string} target */
const relationship = (type, target) =>
  `<Relationships xmlns="${schemas}/package/2006/relationships">` +
  `<Relationship Id="rId1" Type="${relationshipTypes}/${type}" Target="${target}"/></Relationships>`;

const crcTable = Uint32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = crc & 1 ? 0xedb88320 ^ (crc >>> 1) : crc >>> 1;
  return crc;
});

/** @param {Uint8Array} bytes */
const crc32 = (bytes) => ~bytes.reduce((crc, byte) => crcTable[(crc ^ byte) & 255] ^ (crc >>> 8), -1);

/** Little-endian. @param {number} size of each, in bytes @param {number[]} numbers */
const integers = (size, ...numbers) =>
  numbers.flatMap((number) => Array.from({ length: size }, (_, index) => (number >>> 8 * index) & 255));

/** A ZIP archive without compression. @param {Record<string, string>} files */
function zipParts(files) {
  const encoder = new TextEncoder(), version = 20, earliestDate = 0x21;
  const entries = [], directory = [];
  let offset = 0;
  for (const [path, text] of Object.entries(files)) {
    const name = encoder.encode(path), contents = encoder.encode(text);
    // Both headers have these: the version, flags, method, time, date, checksum, two sizes, and two lengths.
    const shared = [
      ...integers(2, version, 0, 0, 0, earliestDate),
      ...integers(4, crc32(contents), contents.length, contents.length),
      ...integers(2, name.length, 0),
    ];
    // No comment, the first disk, and no attributes.
    const location = [...integers(2, 0, 0, 0), ...integers(4, 0, offset)];
    directory.push(...integers(4, 0x02014b50), ...integers(2, version), ...shared, ...location, ...name);
    const header = Uint8Array.from([...integers(4, 0x04034b50), ...shared, ...name]);
    entries.push(header, contents);
    offset += header.length + contents.length;
  }
  const count = Object.keys(files).length;
  const end = [
    ...integers(4, 0x06054b50),
    ...integers(2, 0, 0, count, count),
    ...integers(4, directory.length, offset),
  ];
  return [...entries, Uint8Array.from([...directory, ...end, ...integers(2, 0)])];
}

/** @param {unknown[][]} rows */
export function workbook(rows) {
  const sheet = rows.map((values, index) => {
    const cells = values.map((value, column) => cell(value, `${letters(column)}${index + 1}`));
    return `<row r="${index + 1}">${cells.join('')}</row>`;
  });
  const parts = zipParts({
    '[Content_Types].xml': `<Types xmlns="${schemas}/package/2006/content-types">` +
      '<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>' +
      `<Override PartName="/xl/workbook.xml" ContentType="${mediaTypes}.sheet.main+xml"/>` +
      `<Override PartName="/xl/worksheets/sheet1.xml" ContentType="${mediaTypes}.worksheet+xml"/></Types>`,
    '_rels/.rels': relationship('officeDocument', 'xl/workbook.xml'),
    'xl/workbook.xml': `<workbook xmlns="${namespace}" xmlns:r="${relationshipTypes}">` +
      '<sheets><sheet name="Weir" sheetId="1" r:id="rId1"/></sheets></workbook>',
    'xl/_rels/workbook.xml.rels': relationship('worksheet', 'worksheets/sheet1.xml'),
    'xl/worksheets/sheet1.xml': `<worksheet xmlns="${namespace}"><sheetData>${sheet.join('')}</sheetData></worksheet>`,
  });
  return new Blob(parts, { type: `${mediaTypes}.sheet` });
}
