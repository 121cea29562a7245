// @ts-check
// One link with the physical ports at both ends.

import { get, unlessMissing } from './api.js';
import { range } from './time-range.js';

/** @typedef {{microwatts: number, dBm?: number, minDBm?: number, maxDBm?: number, wavelength?: number}} Power */
/** @typedef {{lane: number, rx?: Power, tx?: Power, biasMicroamps?: number}} Lane */
/**
 * @typedef {import('./fabric.js').End & {status?: string, speed?: number, distributing?: boolean, metrics?:
 *   Record<string, number>, lanes?: Lane[], lagIfindex?: string, cachedCounters?: boolean}} Port
 */
/**
 * @typedef {import('./fabric.js').End & {silent?: boolean, lag?: boolean, ports: Port[]}} LinkEnd
 *   `ports` are the members of a LAG, or the port itself
 */
/** @typedef {{name?: string, ends: LinkEnd[], problems: import('./fabric.js').Problem[]}} LinkDetails */

/**
 * @param {string} agent
 * @param {string} ifindex
 * @param {AbortSignal} signal
 * @returns {Promise<LinkDetails | null>} with this port's end first
 */
export const linkAt = (agent, ifindex, signal) =>
  unlessMissing(get('fabric/link/json', { agent, ifindex, to: range.isOpen ? undefined : range.interval.to }, signal));

/** Metrics are not corrected for cached counters. @param {Port} port @param {'in' | 'out'} side */
export const utilization = (port, side) =>
  port.cachedCounters ? port[`${side}Utilization`] : port.metrics?.[`if${side}utilization`];

/** The latest poll can be this old. Unit: milliseconds. */
const pollAgeMax = 60_000;

/**
 * @param {import('./history.js').PortSeries | undefined} series of `ifoperstatus`
 * @param {import('./history.js').Timeline | null} timeline
 */
export function statusInRange(series, timeline) {
  const points = series?.points ?? [], known = points.filter((point) => point !== null);
  if (!timeline || known.length === 0) return 'unknown';
  if (known.some((up) => up < 1)) return known.some((up) => up > 0) ? 'was down' : 'down';
  const { times, gaps, step } = timeline,
    missed = times.filter((time, index) =>
      points[index] === null && !gaps.some((gap) => gap.from <= time && time <= gap.to)
    );
  return (missed.length - 1) * step > pollAgeMax ||
      points.slice(points.indexOf(1), points.lastIndexOf(1)).includes(null)
    ? 'partly unknown'
    : 'up';
}
