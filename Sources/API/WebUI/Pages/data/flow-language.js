// @ts-check
// Builds keys and filters. The short keys cover IPv4 and IPv6; a filter is a `match` expression of the API.

import { addressText, isIPv6, isMAC, macDigits } from './addresses.js';
import { get } from './api.js';

export const vniKey = 'or:vxlanvni:genevevni', vlanKey = 'or:vlan:vlansource';

/** The console reads them at the level of hosts, unless they have another prefix. */
export const shortKeys = new Map(Object.entries({
  source: 'IPv4 or IPv6 source; MAC source of other frames',
  destination: 'IPv4 or IPv6 destination; MAC destination of other frames',
  transport: 'IP protocol',
  sourceport: 'TCP or UDP source port',
  destinationport: 'TCP or UDP destination port',
  sourceworkload: 'The workload that owned the source address',
  destinationworkload: 'The workload that owned the destination address',
  service: 'The TCP or UDP port of the server',
}));

/** The short name of a key for hosts or guests, if it has one. @param {string} key */
export function shortKey(key) {
  const name = key.replaceAll('.inner', '').replace(/^(hostaddress:)?(host|guest)?|address$/g, '');
  return shortKeys.has(name) ? name : key;
}

/** A short key with a prefix. Workloads are found at any level. @param {string} key @param {string} level */
export const keyAt = (key, level) => shortKeys.has(key) && !key.endsWith('workload') ? level + key : key;

/** Reads the innermost header. @param {string} text a short key or a filter */
export const innerKey = (text) =>
  shortKeys.has(text) ? `${text}.inner` : text.replace(/\bip6?(source|destination)\b(?!\.)/g, '$&.inner');

/** Splits a list of keys. Commas inside brackets or after a backslash belong to a key. @param {string} text */
export function splitKeys(text) {
  const keys = [''];
  let depth = 0;
  for (const [token] of text.matchAll(/\\?./gs)) {
    depth += token === '[' ? 1 : token === ']' ? -1 : 0;
    if (token === ',' && depth <= 0) keys.push('');
    else keys[keys.length - 1] += token;
  }
  return keys.map((key) => key.trim()).filter(Boolean);
}

/**
 * The condition that one of some addresses or prefixes is at one end of a packet.
 * @param {string} end `source` or `destination`
 * @param {string[]} addresses
 */
export function addressCondition(end, ...addresses) {
  const families = Map.groupBy(
    addresses,
    (address) => isMAC(address) ? 'mac' : isIPv6(address.split('/')[0]) ? 'ip6' : 'ip',
  );
  return anyOf(
    [...families].map(([family, members]) =>
      `${family}${end}=${members.map(family === 'mac' ? macDigits : addressText).join(',')}`
    ),
  );
}

/** @param {string[]} conditions */
export const anyOf = (conditions) => conditions.length > 1 ? `(${conditions.join('|')})` : conditions[0];

/** @type {Map<string, {filter: string, time: number}>} */
const translations = new Map();
/** The addresses of a host can change. Unit: milliseconds. */
const translationLifetime = 15_000;

/**
 * Has the server translate a filter to the flow language, whose keys decide how a chart is aggregated.
 * @param {string} [match]
 * @param {AbortSignal} [signal]
 */
export async function loadTranslation(match, signal) {
  if (!match || Date.now() - (translations.get(match)?.time ?? 0) < translationLifetime) return;
  const { filter } = await get('match/json', { match }, signal);
  translations.set(match, { filter, time: Date.now() });
}

/** The result of `loadTranslation`. @param {string} match */
export const translated = (match) => translations.get(match)?.filter ?? match;

const quoted = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'/.source;
/** A word of a filter. If it is a key, the second group is its operator with the values. */
export const filterTerm = `(${quoted}|[^\\s&|()=!~"']+)(\\s*!?[=~]\\s*(?:${quoted}|\\\\.|[^\\s&|)"'\\\\])*)?`;

/**
 * The comparisons of a filter. `excludes` is true for those that remove values, as `!(a=1)` and `a!=1` do.
 * @param {string} filter in the flow language
 * @returns {{key: string, values: string, excludes: boolean}[]}
 */
export function comparisonsOf(filter) {
  const negations = [false], comparisons = [];
  for (const [token, key, comparison] of filter.matchAll(new RegExp(`${filterTerm}|(?:!\\s*)?\\(|\\)`, 'g'))) {
    const isNegated = negations.at(-1) !== (comparison ?? token).trim().startsWith('!');
    if (token === ')') negations.pop();
    else if (!key) negations.push(isNegated);
    if (!comparison) continue;
    const values = comparison.replace(/^\s*!?[=~]\s*/, '');
    // `a!=null` selects the packets that have the key.
    comparisons.push({ key: key.replace(/^["']|["']$/g, ''), values, excludes: isNegated !== (values === 'null') });
  }
  return comparisons;
}

/** The conjunction of filters; empty ones are ignored. @param {(string | undefined)[]} filters */
export function allOf(...filters) {
  const given = [...new Set(filters.map((filter) => filter?.trim() ?? '').filter(Boolean))];
  return given.map((filter) => given.length > 1 && /\||\bor[\s(]/i.test(filter) ? `(${filter})` : filter).join('&');
}

/** Adds `key=value` to a filter. @param {string} filter @param {string} key @param {string[]} values alternatives */
export function narrowed(filter, key, ...values) {
  const subject = /[=!~&|(),'"\s]/.test(key) ? `"${key}"` : key;
  const condition = `${subject}=${
    values.map((value) => /^[\w.:/-]+$/.test(value) ? value : `"${value.replace(/[\\"]/g, '\\$&')}"`).join(',')
  }`;
  return filter.split('&').includes(condition) && !filter.includes('|') ? filter : allOf(filter, condition);
}

/**
 * The values of a flow key. If a value contains the separator, the excess belongs to the last one.
 * @param {string} key
 * @param {string} separator
 * @param {number} count
 */
export function splitValues(key, separator, count) {
  const parts = key.split(separator);
  return count === 0 ? [] : [...parts.slice(0, count - 1), parts.slice(count - 1).join(separator)];
}

/**
 * What each unit counts, and the factor from that value to the unit.
 * @type {Map<string, {value: string, scale: number, symbol: string}>}
 */
const units = new Map(Object.entries({
  bits: { value: 'bytes', scale: 8, symbol: 'bit/s' },
  bytes: { value: 'bytes', scale: 1, symbol: 'B/s' },
  frames: { value: 'frames', scale: 1, symbol: 'pps' },
  requests: { value: 'requests', scale: 1, symbol: 'requests/s' },
  bps: { value: 'bps', scale: 1, symbol: 'bit/s' },
}));

/** Any other value of a definition is its own unit. @param {string} [name] */
export const unitOf = (name = 'bits') => units.get(name) ?? { value: name, scale: 1, symbol: '' };

/** Selects the drop notifications of the network: none of a server, and none of the sockets of a switch. */
export const networkDrops = 'ishostdrop=false&label:agent:tier!=host';
