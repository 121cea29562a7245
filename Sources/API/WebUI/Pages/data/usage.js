// @ts-check
// The volume, the 95th percentile and the growth of ports, for calendar months and other periods.

import { base, ServerError } from '../server.js';
import { get, withQuery } from './api.js';
import { knownLabels } from './label-values.js';
import { isScopedPage, labelPrefix, scope, scopedRequest } from './scope.js';
import { serverTime } from './time-range.js';

/** @typedef {import('./time-range.js').Interval} Interval */
/** @typedef {'bytes' | 'mean' | 'p95' | 'peak' | 'utilization' | 'growth'} Figure */
/** @typedef {Record<'in' | 'out', Record<Figure, number | null>> & {coverage: number}} Figures */
/**
 * @typedef {Figures & {agent?: string, dataSource?: string, ifname?: string, labels?: Record<string, string>, ports?:
 *   number, steps?: (Figures & Interval)[], switch?: string, warnings?: string[], periods?: Interval[], reaches80?:
 *   number}} Row
 */
/** @typedef {Interval & {rows: Row[], truncated: boolean, gaps: import('./history.js').Timeline['gaps']}} Usage */
/** @typedef {Interval & {previous: Interval}} Period */

/** The percentile is that of rates over this time. Unit: milliseconds. */
export const slot = 300_000;
export const directions = /** @type {const} */ (['in', 'out']);
const day = 86_400_000, monthsListed = 13, trendDays = 56;
const steps = [1, 2, 3, 6, 12, 24, 48, 72, 144, 288, 576].map((slots) => slots * slot), pointsMax = 200;

/** Values and titles, beginning with this month. Months are in UTC, so that everybody gets the same bill. */
export function periodChoices() {
  const now = new Date(serverTime());
  const months = Array.from({ length: monthsListed }, (_, age) => {
    const start = new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - age));
    const title = start.toLocaleDateString('en-GB', { month: 'long', year: 'numeric', timeZone: 'UTC' });
    return [start.toISOString().slice(0, 7), title];
  });
  return [...months, ['1d', 'Last 24 hours'], ...[7, 30, 90, 365].map((days) => [`${days}d`, `Last ${days} days`])];
}

/** @param {string} text a month such as `2026-01`, or the last days, such as `30d` @returns {Period} */
export function periodOf(text) {
  const now = serverTime();
  if (/^[1-9]\d{0,2}d$/.test(text)) {
    const length = parseInt(text) * day, from = Math.ceil((now - length) / slot) * slot;
    return { from, to: now, previous: { from: from - length, to: from } };
  }
  const [, year, month] = text.match(/^(\d{4})-(0[1-9]|1[0-2])$/)?.map(Number) ?? [];
  const [before, from, end] = [-2, -1, 0].map((offset) => Date.UTC(year, month + offset));
  if (!(from < now)) throw new ServerError(400, 'the period must be a month that has begun, such as 2026-01, or 30d');
  return { from, to: Math.min(end, now), previous: { from: before, to: from } };
}

/** @param {Interval} interval */
export const stepFor = ({ from, to }) =>
  steps.find((step) => (to - from) / step <= pointsMax) ?? steps[steps.length - 1];

/** @param {Interval} interval @param {import('./api.js').Parameters} parameters */
export const usagePath = ({ from, to }, { agent = 'ALL', ...parameters }, format = 'json') =>
  withQuery(`history/usage/${agent}/${format}`, { from: Math.max(0, from), to: Math.max(1, to), ...parameters });

/**
 * @param {Interval} interval @param {import('./api.js').Parameters} parameters @param {AbortSignal} signal
 * @returns {Promise<Usage>}
 */
export const usage = (interval, parameters, signal) => get(usagePath(interval, parameters), {}, signal);

/**
 * Without a byte order mark, Excel does not recognize UTF-8.
 * @param {Interval} interval @param {import('./api.js').Parameters} parameters @param {'csv' | 'xlsx'} type
 */
export function downloadURL(interval, parameters, type) {
  const marked = type === 'csv' ? { ...parameters, bom: 'true' } : parameters;
  return new URL(scopedRequest(usagePath(interval, marked, type)), base).href;
}

/**
 * The parameters that request a sum for each value of a label. All ports inherit the label of a switch, and their sum
 * would count a packet at each hop, so it has only the edge ports.
 * @param {string} label @param {AbortSignal} signal
 */
export async function sumsQuery(label, signal) {
  const isOfSwitches = (await knownLabels(signal)).some(({ name, switches }) => name === label && switches > 0);
  const isKindSelected = isScopedPage && 'label.kind' in scope;
  return { groupBy: labelPrefix + label, ...isOfSwitches && !isKindSelected && { 'label.kind': ['host', 'external'] } };
}

/** @param {Usage} result @param {Row['labels']} labels */
export const rowOf = ({ rows }, labels) => rows.find((row) => JSON.stringify(row.labels) === JSON.stringify(labels));

export const utcText = (/** @type {number} */ time) => new Date(time).toISOString().slice(0, 16).replace('T', ' ');

/**
 * When each port will reach 80 %, by the last weeks. Ports without a clear trend are missing.
 * @param {string[]} ports as `agent/ifIndex` @param {AbortSignal} signal
 */
export async function forecasts(ports, signal) {
  const to = Math.floor(serverTime() / day) * day, query = { ports: ports.join(), step: '1d', n: ports.length };
  const rows = ports.length > 0 ? (await usage({ from: to - trendDays * day, to }, query, signal)).rows : [];
  return new Map(rows.map((row) => [`${row.agent}/${row.dataSource}`, row.reaches80]));
}

/**
 * The part of an interval since the history begins.
 * @param {Interval} interval @param {AbortSignal} signal @returns {Promise<Interval>}
 */
export async function recordedPart(interval, signal) {
  // A port that does not exist gives the gaps without a scan.
  const { from, to, gaps } = await usage(interval, { ports: '0.0.0.0/0' }, signal);
  const before = gaps.find((gap) => gap.from <= from && gap.to < to && gap.missingShards === gap.shards);
  return { from: before ? Math.floor(before.to / slot) * slot : from, to };
}

/** Of the two directions. @param {Figures | undefined} figures @param {Figure} figure */
export function larger(figures, figure) {
  const known = [figures?.in[figure] ?? [], figures?.out[figure] ?? []].flat();
  return known.length > 0 ? Math.max(...known) : null;
}
