// @ts-check
// The console's additions to the flow language: short keys that cover IPv4 and IPv6, and filters in the style of tcpdump.

import {isIP, isIPv6, isMAC, isPrefix, macDigits} from './addresses.js';

const sourcePort = 'or:tcpsourceport:udpsourceport', destinationPort = 'or:tcpdestinationport:udpdestinationport';

/** @type {Map<string, {expression: string, description: string}>} */
export const shortKeys = new Map(Object.entries({
  source: {expression: 'or:ipsource:ip6source:macsource', description: 'IPv4 or IPv6 source; MAC source of other frames'},
  destination: {expression: 'or:ipdestination:ip6destination:macdestination', description: 'IPv4 or IPv6 destination; MAC destination of other frames'},
  transport: {expression: 'null:[or:ipprotocol:ip6nexthdr]:-', description: 'IP protocol'},
  sourceport: {expression: `null:[${sourcePort}]:-`, description: 'TCP or UDP source port'},
  destinationport: {expression: `null:[${destinationPort}]:-`, description: 'TCP or UDP destination port'},
  service: {
    expression: `null:[if:[range:[${destinationPort}]:0:32767]:true:[${destinationPort}]:[${sourcePort}]]:-`,
    description: 'TCP or UDP destination port, or the source port if that one is ephemeral',
  },
}));

/** @param {string} key */
export const expandKey = key => shortKeys.get(key)?.expression ?? key;

/** The short name of a key expression, if it has one. @param {string} key */
export function shortKey(key) {
  const known = [...shortKeys].find(([, {expression}]) => expression === key || expression.startsWith(`${key}:mac`) && key.startsWith('or:'));
  return known?.[0] ?? key;
}

/** Splits a list of keys. Commas inside brackets or after a backslash belong to a key. @param {string} text */
export function splitKeys(text) {
  const keys = [''];
  let depth = 0;
  for (const [token] of text.matchAll(/\\?./gs)) {
    depth += token === '[' ? 1 : token === ']' ? -1 : 0;
    if (token === ',' && depth <= 0) keys.push('');
    else keys[keys.length - 1] += token;
  }
  return keys.map(key => key.trim()).filter(Boolean);
}

/** The condition that an address or prefix is at one end of a packet. @param {'source' | 'destination'} end @param {string} address */
export function addressCondition(end, address) {
  if (isMAC(address)) return `mac${end}=${macDigits(address)}`;
  return `${isIPv6(address.split('/')[0]) ? 'ip6' : 'ip'}${end}=${address}`;
}

/** Translates the text between two operators. @param {string} term @returns {string} */
function expandTerm(term) {
  const [, word, rest] = term.match(/^(not|host|net|src|dst|port)\s+(?![=!~])(.+)$/is) ?? [];
  const keyword = word?.toLowerCase(), operand = rest ?? term;
  if (keyword === 'not') return `!(${expandTerm(rest)})`;
  if (keyword === 'port' && /^\d+$/.test(rest)) return `(${sourcePort}=${rest}|${destinationPort}=${rest})`;
  if (isIP(operand) || isPrefix(operand) || isMAC(operand)) {
    const source = addressCondition('source', operand), destination = addressCondition('destination', operand);
    return keyword === 'src' ? source : keyword === 'dst' ? destination : `(${source}|${destination})`;
  }
  if (/^(tcp|udp|icmp)$/i.test(term)) return `or:ipprotocol:ip6nexthdr=${{tcp: '6', udp: '17'}[term.toLowerCase()] ?? '1,58'}`;
  return term.toLowerCase() === 'not' ? '!' : term.replace(/^\w+(?=\s*[=!~])/, expandKey);
}

/** Translates a filter into the server's language. A filter in that language retains its meaning. @param {string} text */
export function expandFilter(text) {
  const terms = [''];
  /** @type {string[]} */
  const operators = [];
  const tokens = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\\.|([&|()])|(?<=[\s)])(and|or)(?=[\s(])|./gis;
  for (const [token, symbol, word] of text.matchAll(tokens)) {
    if (symbol || word) {
      operators.push(symbol ?? (word.toLowerCase() === 'and' ? '&' : '|'));
      terms.push('');
    } else {
      terms[terms.length - 1] += token;
    }
  }
  return terms.map((term, index) => expandTerm(term.trim()) + (operators[index] ?? '')).join('');
}

/** The conjunction of filters; empty ones are ignored. @param {(string | undefined)[]} filters */
export function allOf(...filters) {
  const given = [...new Set(filters.map(filter => filter?.trim() ?? '').filter(Boolean))];
  return given.map(filter => given.length > 1 && /\||\bor[\s(]/i.test(filter) ? `(${filter})` : filter).join('&');
}

/** Adds `key=value` to a filter. @param {string} filter @param {string} key @param {string} value */
export function narrowed(filter, key, value) {
  const subject = /[=!~&|(),'"\s]/.test(key) ? `"${key}"` : key;
  const condition = `${subject}=${/^[\w.:/-]+$/.test(value) ? value : `"${value.replace(/[\\"]/g, '\\$&')}"`}`;
  return filter.split('&').includes(condition) && !filter.includes('|') ? filter : allOf(filter, condition);
}

/** The values of a flow key. If a value contains the separator, the excess belongs to the last one. @param {string} key @param {string} separator @param {number} count */
export function splitValues(key, separator, count) {
  const parts = key.split(separator);
  return count === 0 ? [] : [...parts.slice(0, count - 1), parts.slice(count - 1).join(separator)];
}

/** What each unit counts, and the factor from that value to the unit. @type {Map<string, {value: string, scale: number, symbol: string}>} */
const units = new Map(Object.entries({
  bits: {value: 'bytes', scale: 8, symbol: 'bit/s'}, bytes: {value: 'bytes', scale: 1, symbol: 'B/s'},
  frames: {value: 'frames', scale: 1, symbol: 'pps'}, requests: {value: 'requests', scale: 1, symbol: 'requests/s'},
  bps: {value: 'bps', scale: 1, symbol: 'bit/s'},
}));

/** Any other value of a definition is its own unit. @param {string} [name] */
export const unitOf = (name = 'bits') => units.get(name) ?? {value: name, scale: 1, symbol: ''};

/**
 * The parameters of the flow explorer that show a definition, or one of its flows.
 * @param {{keys?: string, value: string, filter?: string, fs?: string, dropped?: boolean, aggMode?: string}} definition @param {string} [key]
 */
export function explorerState({keys = '', value, filter = '', fs = ',', dropped, aggMode}, key) {
  const names = splitKeys(keys), values = key === undefined ? [] : splitValues(key, fs, names.length);
  return {
    keys: names.map(name => [...shortKeys].find(([, {expression}]) => expression === name)?.[0] ?? name).join(','),
    unit: value === 'bytes' ? 'bits' : value, dropped: dropped ? 'true' : '',
    filter: values.reduce((result, text, index) => narrowed(result, names[index], text), filter),
    // The rates that its thresholds see.
    mode: aggMode && /^(edge|agent)$/i.test(aggMode) ? aggMode.toLowerCase() : 'max',
  };
}
