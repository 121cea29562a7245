// @ts-check
// The console's additions to the flow language: short keys that cover IPv4 and IPv6, and filters in the style of
// tcpdump.

import { ServerError } from '../server.js';
import { addressText, isIP, isIPv6, isMAC, isPrefix, macDigits } from './addresses.js';
import { addressesNamed } from './hosts.js';
import { portNumber } from './services.js';
import { findWorkloads } from './workloads.js';

const sourcePort = 'or:tcpsourceport:udpsourceport', destinationPort = 'or:tcpdestinationport:udpdestinationport';
/** @param {string} end */
const workloadKey = (end) => `or:[workload:ip${end}]:[workload:ip6${end}]`;

/** @type {Map<string, {expression: string, description: string}>} */
export const shortKeys = new Map(Object.entries({
  source: {
    expression: 'or:ipsource:ip6source:macsource',
    description: 'IPv4 or IPv6 source; MAC source of other frames',
  },
  destination: {
    expression: 'or:ipdestination:ip6destination:macdestination',
    description: 'IPv4 or IPv6 destination; MAC destination of other frames',
  },
  transport: { expression: 'null:[or:ipprotocol:ip6nexthdr]:-', description: 'IP protocol' },
  sourceport: { expression: `null:[${sourcePort}]:-`, description: 'TCP or UDP source port' },
  destinationport: { expression: `null:[${destinationPort}]:-`, description: 'TCP or UDP destination port' },
  sourceworkload: {
    expression: `null:[${workloadKey('source')}]:-`,
    description: 'The workload that owned the source address',
  },
  destinationworkload: {
    expression: `null:[${workloadKey('destination')}]:-`,
    description: 'The workload that owned the destination address',
  },
  service: {
    expression: `null:[if:[range:[${destinationPort}]:0:32767]:true:[${destinationPort}]:[${sourcePort}]]:-`,
    description: 'TCP or UDP destination port, or the source port if that one is ephemeral',
  },
}));

/** @param {string} key */
export const expandKey = (key) => shortKeys.get(key)?.expression ?? key;

/** One value for all addresses of a host. @param {string} key */
export const hostKey = (key) => key.startsWith('hostaddress:') ? key : `hostaddress:[${expandKey(key)}]`;

/** The short name of a key expression, if it has one. @param {string} key */
export function shortKey(key) {
  const known = [...shortKeys].find(([, { expression }]) =>
    [expression, hostKey(expression)].includes(key) || expression.startsWith(`${key}:mac`) && key.startsWith('or:')
  );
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
const anyOf = (conditions) => conditions.length > 1 ? `(${conditions.join('|')})` : conditions[0];

/** The condition for one end of a packet, by name: see `resolveNames`. @type {Map<string, (end: string) => string>} */
const namedConditions = new Map();
const protocolConditions = new Map(Object.entries({
  tcp: 'or:ipprotocol:ip6nexthdr=6',
  udp: 'or:ipprotocol:ip6nexthdr=17',
  icmp: 'or:ipprotocol:ip6nexthdr=1,58',
  ip: 'ipsource!=null',
  ip6: 'ip6source!=null',
  arp: 'ethernetprotocol=2054',
}));

/**
 * Translates the text between two operators.
 * @param {string} term
 * @param {(name: string) => void} [onName]
 * @returns {string}
 */
function expandTerm(term, onName) {
  const negated = term.match(/^not\s+(?![=!~])(.+)$/is)?.[1];
  if (negated) return `!(${expandTerm(negated, onName)})`;
  if (term.toLowerCase() === 'not') return '!';
  const match = term.match(
    /^(?:(tcp|udp)\s+)?(?:(src|dst)\s+)?(?:(host|net|port|portrange|vlan)\s+)?([^\s=!~"'\\]+)$/i,
  );
  if (!match) return term.replace(/^\w+(?=\s*[=!~])/, expandKey);
  const [transport, direction, kind] = match.slice(1, 4).map((word) => word?.toLowerCase()), operand = match[4];
  /** @param {(end: string) => string} condition */
  const atEnds = (condition) =>
    anyOf((direction ? [direction === 'src' ? 'source' : 'destination'] : ['source', 'destination']).map(condition));
  const portKey = (/** @type {string} */ end) =>
    transport ? `${transport}${end}port` : `or:tcp${end}port:udp${end}port`;
  // Frames at an access port have no tag, but the switch reports their VLAN.
  if (kind === 'vlan' && !transport) {
    return anyOf([
      ...direction ? [] : [`vlan=${operand}`],
      atEnds((end) => `vlan${end}=${operand}`),
    ]);
  }
  if (kind === 'portrange' && /^\d+-\d+$/.test(operand)) {
    return atEnds((end) => `range:[${portKey(end)}]:${operand.replace('-', ':')}=true`);
  }
  if ((kind ?? 'port') === 'port' && portNumber(operand)) {
    return atEnds((end) => `${portKey(end)}=${portNumber(operand)}`);
  }
  if (transport || kind?.startsWith('port')) return term;
  if (isIP(operand) || isPrefix(operand) || isMAC(operand)) return atEnds((end) => addressCondition(end, operand));
  const protocol = protocolConditions.get(term.toLowerCase()), named = namedConditions.get(operand);
  if (!protocol) onName?.(operand);
  return protocol ?? (named ? atEnds(named) : term);
}

/** Each term of a filter, with the operator after it. @param {string} text */
function termsOf(text) {
  const terms = [{ term: '', operator: '' }];
  const tokens = /"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\\.|([&|()])|(?<=[\s)])(and|or)(?=[\s(])|./gis;
  for (const [token, symbol, word] of text.matchAll(tokens)) {
    const last = terms[terms.length - 1];
    if (symbol || word) {
      last.operator = symbol ?? (word.toLowerCase() === 'and' ? '&' : '|');
      terms.push({ term: '', operator: '' });
    } else {
      last.term += token;
    }
  }
  return terms.map(({ term, operator }) => ({ term: term.trim(), operator }));
}

/**
 * Translates a filter into the server's language. A filter in that language retains its meaning.
 * @param {string} text
 */
export const expandFilter = (text) => termsOf(text).map(({ term, operator }) => expandTerm(term) + operator).join('');

/**
 * Looks up the names in a filter, so that `expandFilter` knows them.
 * @param {string} text
 * @param {AbortSignal} [signal]
 */
export async function resolveNames(text, signal) {
  /** @type {Set<string>} */
  const names = new Set();
  for (const { term } of termsOf(text)) expandTerm(term, (name) => names.add(name));
  for (const name of names) {
    const addresses = await addressesNamed(name, signal);
    if (addresses.length > 0) namedConditions.set(name, (end) => addressCondition(end, ...addresses));
    else if ((await findWorkloads({ name }, signal)).length > 0) {
      namedConditions.set(name, (end) => narrowed('', workloadKey(end), name));
    } else namedConditions.delete(name);
  }
}

/**
 * Throws an error again. The server cites a position in the translated text, which is replaced with the term that the
 * user typed.
 * @param {unknown} error @param {string} filter @returns {never}
 */
export function rethrowForUser(error, filter) {
  const [, field, position, reason] =
    error instanceof ServerError && error.message.match(/^(keys|filter), character (\d+): (.*)$/s) || [];
  if (!field) throw error;
  let end = 0;
  const typed = field === 'filter' &&
    termsOf(filter).find(({ term }) =>
      (end += new TextEncoder().encode(expandTerm(term)).length + 1) > Number(position)
    )?.term;
  throw new ServerError(
    400,
    !typed
      ? `${field}: ${reason}`
      : /[=~]/.test(typed)
      ? `'${typed}' in the filter: ${reason}`
      : `'${typed}' in the filter is not a known name, address or service. Write, for example, host 10.1.1.1, tcp port 443 or vlan=101`,
  );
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

/**
 * The parameters of the flow explorer that show a definition, or one of its flows.
 * @param {{keys?: string, value: string, filter?: string, fs?: string, dropped?: boolean, aggMode?: string}} definition
 *   @param {string} [key]
 */
export function explorerState({ keys = '', value, filter = '', fs = ',', dropped, aggMode }, key) {
  const names = splitKeys(keys), values = key === undefined ? [] : splitValues(key, fs, names.length);
  return {
    keys: names.map((name) => [...shortKeys].find(([, { expression }]) => expression === name)?.[0] ?? name).join(','),
    unit: value === 'bytes' ? 'bits' : value,
    dropped: dropped ? 'true' : '',
    filter: values.reduce((result, text, index) => narrowed(result, names[index], text), filter),
    // The rates that its thresholds see.
    mode: aggMode && /^(edge|agent)$/i.test(aggMode) ? aggMode.toLowerCase() : 'max',
  };
}
