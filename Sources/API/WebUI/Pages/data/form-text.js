// @ts-check
// Lists and filters as users type them into one field.

/** In a definition, `{empty: true}` matches what has no value. @typedef {string | {empty: true}} Pattern */
/** @typedef {Record<string, Pattern[]>} Filter */

/** How a pattern is written in a field or a URL. @param {Pattern} pattern */
const patternText = (pattern) => typeof pattern === 'object' ? '' : pattern;

/** @param {string} text @returns {Pattern} */
const parsePattern = (text) => text || { empty: true };

/** @param {string} text separated by commas @returns {string[] | undefined} undefined if it is empty */
export function parseList(text) {
  const items = text.split(',').map((item) => item.trim()).filter(Boolean);
  return items.length > 0 ? items : undefined;
}

/** @param {string[]} [items] */
export const listText = (items = []) => items.join(', ');

/** @param {string} text `name=value` */
export function parsePair(text) {
  const [, name, value] = text.match(/^([^=]+)=(.*)$/s) ?? [];
  if (!name) throw new Error(`Expected NAME=VALUE, found '${text}'.`);
  return [name.trim(), value.trim()];
}

/** Only the next `name=` ends a value, which may contain commas and spaces. @param {string} text */
export const parsePairs = (text) =>
  text.replace(/,\s*$/, '').trim().split(/[,&\s]+(?=[\w.:-]+\s*=)/).filter(Boolean).map(parsePair);

/**
 * @param {string} text such as `site=ams1, site=fra1`
 * @param {string} [prefix] of all names; the user may omit it
 * @returns {Filter | undefined}
 */
export function parseFilter(text, prefix = '') {
  const pairs = parsePairs(text);
  if (pairs.length === 0) return undefined;
  const groups = Map.groupBy(pairs, ([name]) => name.startsWith(prefix) ? name : prefix + name);
  return Object.fromEntries([...groups].map(([name, group]) => [name, group.map(([, text]) => parsePattern(text))]));
}

/** The patterns of a definition as the parameters of a URL. @param {Filter} [filter] */
export const filterParameters = (filter = {}) =>
  Object.fromEntries(Object.entries(filter).map(([name, patterns]) => [name, patterns.map(patternText)]));

/** @param {Record<string, Pattern | Pattern[]>} [filter] @param {string} [prefix] */
export const filterText = (filter = {}, prefix = '') =>
  listText(
    Object.entries(filter).flatMap(([name, values]) =>
      [values].flat().map((value) => `${name.slice(prefix.length)}=${patternText(value)}`)
    ),
  );
