// @ts-check
// Exports a table as CSV (RFC 4180) or as a workbook, with numbers in full instead of as they are shown.

/** @typedef {import('./columns.js').Column<any>} Column */

/** @param {unknown} value */
function field(value) {
  if (typeof value === 'number') return Number.isFinite(value) ? String(value) : '';
  // A spreadsheet would run such text as a formula.
  const text = String(value ?? '').replace(/^\s*[=+\-@]|^[\t\r]/, (start) => value === '-' ? start : `'${start}`);
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** @param {Column[]} columns @param {unknown[]} rows */
function cellsOf(columns, rows) {
  const exported = columns.filter((column) => column.text);
  const header = exported.map(({ title, csvTitle = title, unit }) => unit ? `${csvTitle} (${unit})` : csvTitle);
  const cells = rows.map((row) =>
    exported.map((column) => (column.csv ?? (column.isNumber ? column.value : null) ?? column.text)?.(row))
  );
  return [header, ...cells];
}

/** @param {unknown[][]} cells */
function csvFile(cells) {
  const lines = cells.map((line) => `${line.map(field).join(',')}\r\n`);
  // Without a byte order mark, Excel does not recognize UTF-8.
  return new Blob(['\ufeff', lines.join('')], { type: 'text/csv' });
}

/** @param {'csv' | 'xlsx'} type @param {string} label @param {Column[]} columns @param {unknown[]} rows */
export async function download(type, label, columns, rows) {
  const cells = cellsOf(columns, rows), anchor = document.createElement('a');
  anchor.href = URL.createObjectURL(type === 'csv' ? csvFile(cells) : (await import('./workbook.js')).workbook(cells));
  anchor.download = `weir-${label.toLowerCase().replace(/\W+/g, '-')}.${type}`;
  anchor.click();
  setTimeout(() => URL.revokeObjectURL(anchor.href), 10_000);
}
