// @ts-check
// Requests to the history for the current time range.

import { duration } from '../format.js';
import { segment } from '../server.js';
import { get, unlessMissing, withQuery } from './api.js';
import { fittedSteps, range, setServerTime } from './time-range.js';
import { addWarning } from './warnings.js';

/** @typedef {import('./api.js').Parameters} Parameters */
/** @typedef {(number | null)[]} Points */
/**
 * @typedef {object} Timeline
 * @property {number} from
 * @property {number} to
 * @property {number} step
 * @property {number[]} times the middle of each step
 * @property {{from: number, to: number, missingShards: number, shards: number, reason?: string}[]} gaps
 * @property {number} [lostShare] the estimated share of the traffic that the samples lack
 * @property {{agent: string, from: number, to: number}[]} [agentGaps]
 * @property {number} [oneIn]
 * @property {number} [pointError] of a typical downsampled point, if it is large: relative, with 95 % confidence
 * @property {string[]} [basedOn]
 * @property {number} [resolution]
 * @property {number | null} [upperBound] present if nothing was found in incomplete data
 * @property {boolean} [truncated]
 */
/**
 * @typedef {{metricName: string, agent: string, dataSource: string, ifname?: string, mean: number | null, max: number |
 *   null, points: Points, maxPoints: Points}} PortSeries
 */

let isDisabled = false;

/** @param {string} path @param {Parameters} [parameters] */
export const historyPath = (path, parameters = {}) =>
  withQuery(`history/${path}/json`, { ...range.parameters, step: range.step, ...parameters });

/**
 * @param {string} path @param {Parameters} parameters @param {AbortSignal} signal
 * @returns {Promise<any>} a `Timeline` with the members of the response; null if the history is disabled
 */
export async function queryHistory(path, { isUnscoped, ...parameters }, signal) {
  const isLive = range.isLive && !parameters.to;
  const response = isDisabled
    ? null
    : await unlessMissing(get(historyPath(path, parameters), {}, signal, Boolean(isUnscoped)));
  isDisabled = response === null;
  if (!response) return null;
  const finer = isLive && !parameters.step && !parameters.from && response.gaps && fittedSteps(response);
  if (finer) return queryHistory(path, { ...parameters, ...finer, isUnscoped }, signal);
  const { from, to, step } = response;
  if (isLive) setServerTime(to);
  // A step that has barely begun has too few samples for a rate.
  const length = Math.max(1, Math.round((to - from) / step));
  return { ...response, times: Array.from({ length }, (_, index) => Math.min(to, from + (index + 0.5) * step)) };
}

/**
 * Whether each step was recorded for at least half of its time. The rate of a shorter part may be that of one burst.
 * @param {Timeline} timeline
 */
export function representativeSteps({ from, step, times, gaps }) {
  const outages = gaps.filter((gap) => gap.missingShards === gap.shards);
  const steps = times.map((_, index) => {
    const start = from + index * step;
    const overlaps = outages.map((gap) => Math.max(0, Math.min(gap.to, start + step) - Math.max(gap.from, start)));
    return overlaps.reduce((sum, overlap) => sum + overlap, 0) <= step / 2;
  });
  // A history that is shorter than a step has nothing better.
  return steps.includes(true) ? steps : steps.map(() => true);
}

/** Of those that are known; null if none is. @param {Points} points */
export function meanOf(points) {
  const known = points.filter((point) => point !== null);
  return known.length > 0 ? known.reduce((sum, point) => sum + point) / known.length : null;
}

/**
 * The points of a series at the times of another, which may have longer steps.
 * @param {Timeline} timeline @param {Points} points @param {number[]} times
 */
export function pointsAt({ from, step }, points, times) {
  const count = Math.max(1, Math.round((times[1] - times[0]) / step) || 1);
  return times.map((time) => {
    const first = Math.floor((time - from) / step - (count - 1) / 2);
    return meanOf(points.slice(Math.max(0, first), Math.max(0, first + count)));
  });
}

/**
 * @param {string} agents @param {string[]} metrics @param {Parameters} parameters @param {AbortSignal} signal
 * @returns {Promise<Timeline & {series: PortSeries[]} | null>}
 */
export async function portHistory(agents, metrics, parameters, signal) {
  const result = await queryHistory(`metric/${segment(agents)}/${segment(metrics.join(','))}`, parameters, signal);
  // Finer means affect only the points of a chart, which says so.
  if (result?.resolution > range.length) {
    addWarning(signal, `the counters are means of up to ${duration(result.resolution)}, which exceeds this range`);
  }
  return result;
}

/** @param {string | undefined} agent @param {string | undefined} ifindex */
export const portKey = (agent, ifindex) => `${agent} ${ifindex}`;
