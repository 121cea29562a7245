// @ts-check
// The incidents that the server has recorded, with the buttons Acknowledge, Mute and Close.

import { count, duration } from '../format.js';
import { segment } from '../server.js';
import { get, send, unlessMissing } from '../data/api.js';
import { eventsInRange, setBandScope } from '../data/incidents.js';
import { isOfJob } from '../data/jobs.js';
import { serverTime } from '../data/time-range.js';
import { incidentURL, isPort } from '../data/urls.js';
import { change, confirmed } from './actions.js';
import { exported, locationColumn, numberColumn, table, timeColumn, viewColumn, wide } from './columns.js';
import { badge, button, element, muted, sentence } from './elements.js';
import { locationText } from './mentions.js';
import { isLostWorker, severityBadge } from './problem-table.js';
import { refresh } from './refresh.js';

/** @typedef {import('../data/incidents.js').Incident} Incident */

/** Unit: milliseconds. */
const hour = 3_600_000;
const muteLengths = {
  '1 hour': hour,
  '8 hours': 8 * hour,
  '1 day': 24 * hour,
  '1 week': 168 * hour,
  'Until deleted': 0,
};
/** @type {Record<string, string>} */
const levels = { failing: 'bad', resolved: 'good' };

/** @param {Incident} incident @param {string} action */
const post = ({ id }, action) => send(`incidents/${segment(id)}/${action}/json`, { method: 'POST' });

/**
 * Mutes the kinds of the incident's causes at their ports or switches.
 * @param {Incident} incident
 * @param {() => void} reload
 */
async function mute(incident, reload) {
  const { kind, summary, symptoms } = incident,
    causes = [incident, ...symptoms.filter((symptom) => !symptom.secondary)];
  // A large group lists only some of its ports.
  const isPartial = incident.count > symptoms.length && symptoms.every((symptom) => !symptom.secondary);
  const all = causes.map(({ location }) => isPartial ? { agent: location?.agent, node: location?.node } : location).map(
    (location) => ({
      text: locationText(location),
      device: location?.agent ?? location?.node,
      port: isPort(location?.ifindex) ? location.ifindex : location?.port,
    }),
  );
  const isEverywhere = kind === 'collector_down' || all.some((place) => !place.device);
  const places = isEverywhere ? [] : [...new Map(all.map((place) => [place.text, place])).values()],
    kinds = [...new Set(causes.map((cause) => cause.kind))];
  const length = element(
    'select',
    { name: 'length' },
    Object.entries(muteLengths).map(([title, value]) => element('option', { value }, title)),
  );
  const comment = element('input', { name: 'comment', value: summary.slice(0, 200), maxlength: 200 });
  const fields = element(
    'div',
    { class: 'fields' },
    element('label', {}, 'For ', length),
    element('label', { class: 'grow' }, 'Comment ', comment),
  );
  const where = isEverywhere
    ? 'everywhere'
    : `${isOfJob(incident) ? 'of job' : 'at'} ${places.map((place) => place.text).join(', ')}`;
  if (
    !await confirmed(
      'Mute',
      `Mute all '${kinds.join("', '").replaceAll('_', ' ')}' incidents ${where}?`,
      'They are still recorded, but nobody is notified.',
      fields,
    )
  ) return;
  const name = [kind, ...places.length > 1 ? [incident.id] : [places[0]?.device, places[0]?.port]].filter(Boolean).join(
    '-',
  ).replace(/[^\w.:-]/g, '_').slice(0, 128);
  const { ports, switches } = Object.groupBy(places, (place) => place.port ? 'ports' : 'switches');
  const scope = {
    ports: ports?.map(({ device, port }) => `${device} ${port}`),
    switches: switches?.map((place) => place.device),
  };
  // Mutes expire by the wall clock, also during a replay.
  const end = Number(length.value) > 0 ? Date.now() + Number(length.value) : undefined;
  await change(
    () => send(`mute/${segment(name)}/json`, { method: 'PUT', body: { ...scope, kinds, end, comment: comment.value } }),
    reload,
  );
}

/** @param {Incident} incident @param {() => void} reload */
async function close(incident, reload) {
  if (
    await confirmed('Close', 'Close this incident?', `It is resolved without evidence of recovery: ${incident.summary}`)
  ) {
    await change(() => post(incident, 'close'), reload);
  }
}

/** @param {Incident} incident */
const stateText = (incident) => incident.recovering ? 'recovering' : incident.state;

/** @param {Incident} incident */
const notes = ({ reason, acknowledged, acknowledgement, muted }) =>
  [reason, acknowledged && `acknowledged${acknowledgement ? ` by ${acknowledgement.user}` : ''}`, muted && 'muted']
    .filter(Boolean).join(', ');

/** @param {Incident} incident @param {() => void} reload */
export const incidentButtons = (incident, reload) =>
  incident.state !== 'resolved' &&
  element(
    'div',
    { class: 'buttons', 'data-needs': 'write' },
    !incident.acknowledged && button('Acknowledge', () => change(() => post(incident, 'acknowledge'), reload)),
    // Muting a lost worker would also mute total outages, which have the same kind.
    !incident.muted && !isLostWorker(incident) && button('Mute', () => mute(incident, reload)),
    button('Close', () => close(incident, reload)),
  );

/** @param {string} state */
export const stateBadge = (state) => badge(state, levels[state] ?? '');

/** @param {Incident} incident */
export const incidentState = (
  incident,
) => [stateBadge(stateText(incident)), notes(incident) !== '' && muted(' ', sentence(notes(incident)))];

/** @param {{start: number, end?: number}} incident */
export const lengthOf = ({ start, end = serverTime() }) => Math.max(0, end - start);

/** A fault that only one poll has shown has no measurable length. @param {number} length */
export const lengthText = (length) => length < 1_000 ? 'a moment' : duration(length);

/** The same at every zoom level. @param {Incident} incident */
export const outcomeText = (incident) =>
  incident.state === 'resolved' ? `ended after ${lengthText(lengthOf(incident))}` : stateText(incident);

/** @type {import('./columns.js').Column<Incident>[]} */
const summaryColumns = [
  viewColumn('Severity', (incident) => incident.severity, (incident) => severityBadge(incident.severity)),
  viewColumn(
    'Incident',
    (incident) => incident.summary,
    (incident) => element('a', { href: incidentURL(incident.id) }, sentence(incident.summary)),
  ),
];

/**
 * A short table without buttons, the most severe first.
 * @param {HTMLElement} place
 * @param {() => Node} [empty]
 * @returns {import('./columns.js').Table<Incident>}
 */
export function incidentList(place, empty) {
  const list = table(place, {
    label: 'Incidents',
    empty,
    limit: 5,
    key: (incident) => incident.id,
    columns: [
      ...summaryColumns,
      wide(timeColumn('Start', (incident) => incident.start)),
      exported(timeColumn('End', (incident) => incident.end)),
      viewColumn(
        'State',
        outcomeText,
        (incident) => badge(outcomeText(incident), incident.state === 'failing' ? 'bad' : ''),
      ),
    ],
  });
  const rank = (/** @type {Incident} */ incident) => ['critical', 'warning', 'info'].indexOf(incident.severity);
  return { show: (rows) => list.show(rows.toSorted((a, b) => rank(a) - rank(b))) };
}

/**
 * Fills a section with the incidents of the time range, and hides it while there are none.
 * @param {HTMLElement} section @param {() => import('../data/incidents.js').Scope | null} scope null while it is
 *   unknown
 */
export function showIncidentsInRange(section, scope) {
  const list = incidentList(section.appendChild(element('div')));
  return refresh(section, async (signal) => {
    const where = scope();
    if (where) setBandScope(where);
    const incidents = where ? (await eventsInRange(where, signal)).incidents : [];
    section.hidden = incidents.length === 0;
    list.show(incidents);
  }, { interval: 10_000 });
}

/**
 * The page needs an element `refusal`.
 * @param {HTMLElement} place @param {() => void} reload @param {() => Node} [empty]
 * @returns {import('./columns.js').Table<Incident>}
 */
export function incidentTable(place, reload, empty) {
  place.classList.add('cards');
  /** @type {import('./columns.js').Table<Incident>} */
  const incidents = table(place, {
    label: 'Incidents',
    empty,
    limit: 10,
    key: (incident) => incident.id,
    columns: [
      ...summaryColumns,
      viewColumn('State', (incident) => incident.state, incidentState),
      exported({ title: 'Kind', text: (incident) => incident.kind }),
      exported(locationColumn('Location', (incident) => incident.location)),
      wide(numberColumn('Symptoms', (incident) => incident.count, count)),
      wide(timeColumn('Start', (incident) => incident.start)),
      wide(numberColumn('Duration', lengthOf, lengthText, 'ms')),
      viewColumn('', undefined, (incident) => incidentButtons(incident, reload)),
    ],
  });
  // An old incident that is still open must not disappear below the resolved ones.
  return {
    show: (rows) =>
      incidents.show(rows.toSorted((a, b) => Number(a.state === 'resolved') - Number(b.state === 'resolved'))),
  };
}

/**
 * Fills a section with a switch's incidents of the last week, and hides it while there are none.
 * @param {HTMLElement} section @param {string} agent @returns {() => void} loads them again
 */
export function showIncidentsAt(section, agent) {
  const incidents = incidentTable(section.appendChild(element('div')), () => reload());
  const reload = refresh(section, async (signal) => {
    // During a rolling upgrade, the leader may not have this route yet.
    /** @type {Incident[]} */
    const relevant = (await unlessMissing(get('incidents/json', { from: '-7d', agent }, signal)))?.incidents ?? [];
    section.hidden = relevant.length === 0;
    incidents.show(relevant);
  }, { interval: 10_000, isTimed: false });
  return reload;
}
