// @ts-check
// The incidents and configuration changes that the server has recorded.

import { Poll } from '../server.js';
import { get, withQuery } from './api.js';
import { withCurrentSummary } from './ended-faults.js';
import { range, setServerTime } from './time-range.js';

/** @typedef {import('./names.js').Location} Location */
/**
 * @typedef {{id: string, kind: string, severity: string, start: number, end?: number, summary: string, location:
 *   Location, peer?: Location, link?: string, evidence?: Record<string, number>, origin?: Location & {sender: string},
 *   suspects?: string[], checked?: {switches: number, ports: number, uncheckedPorts: number, complete: boolean, kinds:
 *   string[]}}} Problem
 */
/** @typedef {Problem & {state: string, secondary?: boolean, endedSummary?: string}} Symptom */
/**
 * @typedef {Problem & {state: string, reason?: string, count: number, symptoms: Symptom[], acknowledged: boolean,
 *   acknowledgement?: {user: string, time?: number}, muted: boolean, recovering?: boolean, endedSummary?: string}}
 *   Incident
 */
/** @typedef {{time: number, method: string, path: string, user?: string}} Change */
/** @typedef {{incidents: Incident[], changes: Change[], count: number, complete: boolean, durable?: boolean}} Events */
/** @typedef {{agent?: string | string[], ifindex?: string | string[], brief?: boolean}} Scope */

export const incidentsMax = 500;

/** It differs from the browser's in a replay. @param {AbortSignal} signal */
export async function loadServerTime(signal) {
  setServerTime((await get('incidents/json', { from: '-1s', maxIncidents: 0 }, signal)).time);
}

/** @param {Scope} scope */
export const eventsPath = (scope) =>
  withQuery('incidents/json', { brief: true, ...scope, ...range.parameters, maxIncidents: incidentsMax });

/**
 * @param {Scope} scope
 * @param {AbortSignal} signal
 * @param {string} [search] of the summaries; incidents that match are included even if the list is cut
 * @returns {Promise<Events>}
 */
export async function eventsInRange(scope, signal, search = '') {
  const events = await get(eventsPath(scope), {}, signal);
  if (events.time) setServerTime(events.time);
  /** @type {Incident[]} */
  const found = events.incidents;
  if (events.count > found.length) {
    // The server cuts by severity, so resolved critical incidents would displace open warnings.
    const selections = [range.isLive && { from: '-1s' }, search && { ...range.parameters, search }];
    for (const selection of selections.filter(Boolean)) {
      const parameters = { ...scope, ...selection, brief: true, maxIncidents: incidentsMax };
      found.push(...(await get('incidents/json', parameters, signal)).incidents);
    }
  }
  const unique = new Map(found.map((incident) => [incident.id, withCurrentSummary(incident)]));
  return { ...events, incidents: [...unique.values()] };
}

/** `Changed threshold busy`. @param {Change} change */
export function changeText({ method, path, user }) {
  // Unlike decodeURIComponent, this tolerates malformed escapes.
  const subject = new URLSearchParams(`p=${path.replace(/[&+]/g, encodeURIComponent)}`).get('p')?.replace(
    /^\/|\/json(\?.*)?$/g,
    '',
  ).replaceAll('/', ' ');
  return `${method === 'DELETE' ? 'Deleted' : 'Changed'} ${subject}${user ? ` (${user})` : ''}`;
}

/** @typedef {{from: number, to: number, colour: string, label: string}} Band */

/**
 * All charts of a page share one request.
 * @type {{scope: Scope, isRelated?: (incident: Incident) => boolean, bands: Band[], poll?: Poll,
 *   listeners: (() => void)[]}}
 */
const shared = { scope: {}, bands: [], listeners: [] };

/**
 * Charts shade only related incidents: by default those at the scope's switches or ports, and none without them.
 * @param {Scope} scope @param {(incident: Incident) => boolean} [isRelated]
 */
export function setBandScope(scope, isRelated) {
  shared.isRelated = isRelated;
  if (JSON.stringify(scope) === JSON.stringify(shared.scope)) return;
  shared.scope = scope;
  shared.poll?.again();
}

/** The most severe last. @param {number} start @param {number} end @returns {Band[]} */
export const bandsWithin = (start, end) =>
  shared.bands.filter(({ from, to }) => from <= end && to >= start)
    .map((band) => ({ ...band, from: Math.max(band.from, start), to: Math.min(band.to, end) }));

/** @param {() => void} listener is called when the bands have been loaded */
export function onBands(listener) {
  shared.listeners.push(listener);
  if (shared.poll) return;
  shared.poll = new Poll(10_000, async (/** @type {AbortSignal} */ signal) => {
    const { scope } = shared, { incidents: all, changes } = await eventsInRange(scope, signal);
    const incidents = all.filter(shared.isRelated ?? (() => Boolean(scope.agent?.length)));
    shared.bands = [
      ...changes.map((change) => ({
        from: change.time,
        to: change.time,
        colour: '--accent',
        label: changeText(change),
      })),
      ...Object.entries({ warning: '--caution', critical: '--alarm' }).flatMap(([severity, colour]) =>
        incidents.filter((incident) => incident.severity === severity).map(({ start, end = Infinity, summary }) => ({
          from: start,
          to: end,
          colour,
          label: summary,
        }))
      ),
    ];
    for (const notify of shared.listeners) notify();
  });
  range.onChange(() => shared.poll?.again());
}

/** The location of a GPU job's problem or incident is the job's ID. @param {{kind: string}} problem */
export const isOfJob = ({ kind }) => kind === 'job_slowed' || kind === 'job_stalled';
