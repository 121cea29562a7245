// @ts-check
// What went wrong in the time range, according to the recorded port counters. The server itself lists only current problems.

import {percent, scaled} from '../format.js';
import {keyOf, links} from './fabric.js';
import {portHistory, portMeans} from './history.js';
import {hostName, loadHostNames} from './names.js';
import {neighborsOf} from './neighbors.js';
import {range} from './time-range.js';

/** @typedef {import('./fabric.js').Problem} Problem */
/** @typedef {import('./history.js').PortSeries} PortSeries */
/** @typedef {import('./history.js').Timeline} Timeline */
/** @typedef {{kind: string, severity: string, isFaulty: (value: number) => boolean, describe: (peak: number, direction: string) => string}} Check */

/** By the metric's name without its direction, in the order in which incidents are listed. @type {Record<string, Check>} */
const checks = {
  operstatus: {kind: 'link_down', severity: 'critical', isFaulty: up => up < 1, describe: () => 'was down'},
  errors: {kind: 'errors', severity: 'warning', isFaulty: rate => rate >= 1,
    describe: (peak, direction) => `had up to ${scaled(peak)} ${direction} errors per second`},
  utilization: {kind: 'saturation', severity: 'warning', isFaulty: share => share >= 90,
    describe: (peak, direction) => `reached ${percent(peak)} ${direction} utilization`},
  discards: {kind: 'discards', severity: 'warning', isFaulty: rate => rate >= 10,
    describe: (peak, direction) => `had up to ${scaled(peak)} ${direction} discards per second`},
};
const portsPerMetric = 20;

/** One incident for each run of faulty steps. @param {PortSeries} series @param {Timeline} timeline @returns {Problem[]} */
function incidentsOf(series, {from, to, step}) {
  const [, direction, metric] = series.metricName.match(/^if(in|out)?(.*)$/) ?? [];
  const {kind, severity, isFaulty, describe} = checks[metric];
  const location = {agent: series.agent, ifindex: series.dataSource, port: series.ifname};
  /** @type {{first: number, last: number, peak: number}[]} */
  const runs = [];
  (direction ? series.maxPoints : series.points).forEach((value, index) => {
    if (value === null || !isFaulty(value)) return;
    const run = runs.at(-1);
    if (run?.last === index - 1) Object.assign(run, {last: index, peak: Math.max(run.peak, value)});
    else runs.push({first: index, last: index, peak: value});
  });
  // A port that has the same fault again and again is listed once, with its worst run.
  const worst = runs.toSorted((a, b) => b.peak * (b.last - b.first + 1) - a.peak * (a.last - a.first + 1))[0];
  if (!worst) return [];
  return [{
    id: `${series.metricName} ${keyOf(location)}`, kind, severity, location, start: from + worst.first * step,
    end: Math.min(to, from + (worst.last + 1) * step),
    summary: describe(worst.peak, `${direction}put`) + (runs.length > 1 ? ` (${runs.length} episodes)` : ''),
  }];
}

/** The ends of links that were down throughout. Other such ports are merely unused. @param {AbortSignal} signal @returns {Promise<Problem[]>} */
async function lastingOutages(signal) {
  const [ports, all] = await Promise.all([portMeans('ALL', ['ifoperstatus'], signal), links(null, signal)]);
  const {from: start, to: end} = range.interval;
  return all.flatMap(link => link.ends).filter(location => ports.get(keyOf(location))?.means.ifoperstatus === 0)
    .map(location => ({id: `down ${keyOf(location)}`, kind: 'link_down', severity: 'critical', location, start, end, summary: 'was down'}));
}

/** @param {AbortSignal} signal @returns {Promise<{timeline: Timeline, hasCounters: boolean, incidents: Problem[]} | null>} null without the history */
export async function incidentsInRange(signal) {
  const metrics = ['errors', 'discards', 'utilization'].flatMap(metric => [`ifout${metric}`, `ifin${metric}`]);
  const loads = await portHistory('ALL', metrics, {sort: 'max', n: portsPerMetric}, signal);
  const statuses = await portHistory('ALL', ['ifoperstatus'], {sort: 'min', n: 5 * portsPerMetric}, signal);
  if (!loads || !statuses) return null;
  const found = [
    ...statuses.series.filter(series => series.mean !== 0).flatMap(series => incidentsOf(series, statuses)),
    ...range.isLive ? [] : await lastingOutages(signal), ...loads.series.flatMap(series => incidentsOf(series, loads)),
  ];
  const kinds = Object.values(checks).map(check => check.kind), length = (/** @type {Problem} */ {start, end = start}) => end - start;
  found.sort((a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind) || length(b) - length(a));
  const ports = found.map(incident => incident.location);
  const [peers] = await Promise.all([neighborsOf(ports, signal), loadHostNames(ports.map(port => port.agent))]);
  const listed = new Set();
  const incidents = found.flatMap(incident => {
    const {kind, location} = incident, peer = peers.get(keyOf(location));
    // Both ends of a cable report its status and load. It is listed once, and not by a server's end.
    const isMirrored = peer && ['link_down', 'saturation'].includes(kind) && found.some(other => other.kind === kind && keyOf(other.location) === keyOf(peer));
    if (isMirrored && (listed.has(`${kind} ${keyOf(peer)}`) || peers.get(keyOf(peer))?.server)) return [];
    listed.add(`${kind} ${keyOf(location)}`);
    const subject = `${hostName(location.agent ?? '') ?? location.agent} ${location.port ?? location.ifindex}`;
    return [{...incident, peer, summary: `${subject} ${incident.summary}`}];
  });
  return {timeline: loads, hasCounters: statuses.series.length > 0, incidents};
}
