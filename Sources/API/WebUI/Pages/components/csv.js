// @ts-check
// Exports a table as CSV (RFC 4180), with numbers in full instead of as they are shown.

/** @typedef {import('./columns.js').Column<any>} Column */

/** @param {unknown} value */
function field(value) {
  if (typeof value === 'number') return Number.isFinite(value) ? String(value) : '';
  // A spreadsheet would run such text as a formula.
  const text = String(value ?? '').replace(/^\s*[=+\-@]|^[\t\r]/, (start) => value === '-' ? start : `'${start}`);
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** @param {Column[]} columns @param {unknown[]} rows */
function csvText(columns, rows) {
  const exported = columns.filter((column) => column.text);
  const header = exported.map(({ title, csvTitle = title, unit }) => unit ? `${csvTitle} (${unit})` : csvTitle);
  const cells = rows.map((row) =>
    exported.map((column) => (column.csv ?? (column.isNumber ? column.value : null) ?? column.text)?.(row))
  );
  return [header, ...cells].map((line) => `${line.map(field).join(',')}\r\n`).join('');
}

/** @param {string} label @param {Column[]} columns @param {unknown[]} rows */
export function downloadCSV(label, columns, rows) {
  const anchor = document.createElement('a');
  // Without a byte order mark, Excel does not recognize UTF-8.
  anchor.href = URL.createObjectURL(new Blob(['\ufeff', csvText(columns, rows)], { type: 'text/csv' }));
  anchor.download = `weir-${label.toLowerCase().replace(/\W+/g, '-')}.csv`;
  anchor.click();
  setTimeout(() => URL.revokeObjectURL(anchor.href), 10_000);
}
