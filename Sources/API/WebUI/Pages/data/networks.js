// @ts-check
// Networks (autonomous systems) and countries: the server's databases, and the names of AS numbers.

import { databaseNetworkKey, networkKey } from './dimensions.js';
import { topFlows } from './flows.js';
import { lookUp } from './names.js';
import { takeWarnings } from './warnings.js';

/** @typedef {import('./flows.js').FlowQuery} FlowQuery */
/** @typedef {'country' | 'asn'} Database */

const ends = ['source', 'destination'];
const batchSize = 200, namesMax = 5_000;
/** A database can be installed or updated at any time. Unit: milliseconds. */
const lifetime = 60_000;
/** The length of the shortest summary. Unit: milliseconds. */
const hour = 3_600_000;
/** @type {Database[]} */
const databases = ['asn', 'country'];

/** By AS number, the most recently loaded last. @type {Map<string, {name: string, time: number}>} */
const names = new Map();

/** @param {string} key */
export const isNetworkKey = (key) => ends.some((end) => key === networkKey(end));

/** @param {string[]} values what is not a number is ignored @param {AbortSignal} signal */
export async function loadNetworkNames(values, signal) {
  const now = performance.now();
  /** @param {string} number */
  const isStale = (number) => now - (names.get(number)?.time ?? -Infinity) > lifetime;
  const stale = [...new Set(values)].filter((value) => /^\d+$/.test(value) && isStale(value));
  for (let start = 0; start < stale.length; start += batchSize) {
    const batch = stale.slice(start, start + batchSize);
    const response = await lookUp('geo/json', { asn: batch.join(',') }, signal);
    if (!response) return;
    for (const number of batch) {
      names.delete(number);
      names.set(number, { name: response.names[number] ?? '', time: now });
    }
  }
  for (const number of [...names.keys()].slice(0, -namesMax)) names.delete(number);
}

/** Call `loadNetworkNames` first. @param {string} number */
export const networkName = (number) => names.get(number)?.name ?? '';

/**
 * `AS64496 Example Transit`. AS 0 is reserved (RFC 7607), and agents send it for an unknown one.
 * @param {string} number
 */
export const networkText = (number) => `AS${number} ${number === '0' ? '(unknown)' : networkName(number)}`.trim();

/** The databases that the server lacks; none if it does not respond. @param {AbortSignal} signal */
export async function missingDatabases(signal) {
  const loaded = await lookUp('geo/json', {}, signal);
  return databases.filter((database) => loaded && !loaded[database]);
}

/** For a result without rows: a coordinator reports only its own files. @param {AbortSignal} signal */
export async function workerAdvice(signal) {
  const role = (await lookUp('cluster/json', {}, signal))?.role;
  return role === 'serve' ? '' : 'In a cluster, each worker needs the database files too (geoipupdate). ';
}

/**
 * The databases that the queries of one refresh have lacked. Their warnings are removed, so the page must say it.
 * @param {AbortSignal} signal
 */
export const takeMissingDatabases = (signal) =>
  databases.filter((database) =>
    takeWarnings(signal, (warning) => warning.code === 'missing_database' && warning.database === database)
  );

/** @param {string} text a key or a filter */
const withoutBGP = (text) =>
  ends.reduce((rest, end) => rest.replaceAll(networkKey(end), databaseNetworkKey(end)), text);

/**
 * Top flows, also for a query by network over a time of which only summaries remain. Those have addresses but no BGP
 * attributes, so the database then gives all networks.
 * @param {FlowQuery} query @param {AbortSignal} signal
 * @returns {Promise<import('./flows.js').FlowResult & {isFromDatabase?: boolean}>}
 */
export async function flowsWithNetworks(query, signal) {
  const result = await topFlows(query, signal);
  const summarizable = { ...query, keys: query.keys.map(withoutBGP), filter: withoutBGP(query.filter ?? '') };
  const readsBGP = query.keys.join() !== summarizable.keys.join() || (query.filter ?? '') !== summarizable.filter;
  const notableGap = Math.min(hour, (result.to - result.from) / 2);
  if (!readsBGP || !result.isRecorded || unrecordedLength(result) < notableGap) return result;
  const summarized = await topFlows(summarizable, signal);
  const coversMore = unrecordedLength(result) - unrecordedLength(summarized) >= notableGap;
  if (!coversMore || summarized.flows.length === 0) return result;
  return { ...summarized, query: result.query, isFromDatabase: true };
}

/** Unit: milliseconds. @param {import('./history.js').Timeline} timeline */
const unrecordedLength = ({ gaps }) => gaps.reduce((sum, gap) => sum + gap.to - gap.from, 0);
