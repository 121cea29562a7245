// @ts-check
// The incidents that the server has recorded, as a list.

import { write } from '../address.js';
import { counted, duration } from '../format.js';
import { eventsInRange, setBandScope } from '../data/incidents.js';
import { around, serverTime } from '../data/time-range.js';
import { incidentURL, parameter } from '../data/urls.js';
import { exported, table, timeColumn, viewColumn, wide } from './columns.js';
import { badge, button, element, link, muted, render, sentence } from './elements.js';
import { locationText } from './mentions.js';
import { problemURL, severityBadge } from './problem-parts.js';
import { refresh } from './refresh.js';

/** @typedef {import('../data/incidents.js').Incident} Incident */

/** @type {Record<string, string>} */
const levels = { failing: 'bad', resolved: 'good' };

/** @param {Incident} incident */
const stateText = (incident) => incident.recovering ? 'recovering' : incident.state;

/** @param {Incident} incident */
const notes = ({ reason, acknowledged, acknowledgement, muted }) =>
  [reason, acknowledged && `acknowledged${acknowledgement ? ` by ${acknowledgement.user}` : ''}`, muted && 'muted']
    .filter(Boolean).join(', ');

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
const outcomeText = (incident) =>
  incident.state === 'resolved' ? `ended after ${lengthText(lengthOf(incident))}` : stateText(incident);

/** @typedef {Incident & {url?: string}} Entry with `url`, a configuration change or a threshold event */

const severities = ['critical', 'warning', 'info'];

/** Open incidents first, by severity; then the latest. @param {Entry} a @param {Entry} b */
function byUrgency(a, b) {
  const phase = (/** @type {Entry} */ entry) => ['recovering', 'resolved'].indexOf(stateText(entry));
  const rank = (/** @type {Entry} */ entry) => entry.state === 'resolved' ? 0 : severities.indexOf(entry.severity);
  return phase(a) - phase(b) || rank(a) - rank(b) || b.start - a.start;
}

/** @param {Entry} entry */
const outcomeView = (entry) =>
  !entry.url && [
    badge(outcomeText(entry), stateText(entry) === 'failing' ? 'bad' : ''),
    notes(entry) !== '' && element('div', { class: 'muted' }, sentence(notes(entry))),
  ];

/** @param {Entry} entry */
function locationView(entry) {
  const times = entry.end ? around(entry.start, entry.end) : undefined;
  return locationText(entry.location) && link(locationText(entry.location), problemURL(entry, times));
}

/**
 * The list of every page. Informational incidents are shown on request.
 * @param {HTMLElement} place
 * @param {object} [options]
 * @param {() => Node} [options.empty]
 * @param {number} [options.limit]
 * @param {(entry: Entry) => Node | false} [options.buttons] the content of a last column
 * @returns {import('./columns.js').Table<Entry>}
 */
export function incidentList(
  place,
  { empty = () => muted('No warnings or critical incidents.'), limit = 5, buttons } = {},
) {
  place.classList.add('incident-list', 'cards');
  /** @type {import('./columns.js').Column<Entry>[]} */
  const columns = [
    viewColumn('Severity', (entry) => entry.severity, (entry) => severityBadge(entry.severity)),
    viewColumn(
      'Incident',
      (entry) => entry.summary,
      (entry) => element('a', { href: entry.url ?? incidentURL(entry.id) }, sentence(entry.summary)),
    ),
    wide(viewColumn('Location', (entry) => locationText(entry.location), locationView)),
    exported({ title: 'Kind', text: (entry) => entry.kind }),
    wide(timeColumn('Start', (entry) => entry.start)),
    exported(timeColumn('End', (entry) => entry.end)),
    viewColumn('State', (entry) => entry.url ? '' : outcomeText(entry), outcomeView),
  ];
  if (buttons) columns.push(viewColumn('', undefined, buttons));
  const list = table(place, { label: 'Incidents', empty, limit, columns, key: (entry) => entry.id });
  const toggle = place.appendChild(element('div', { class: 'info-toggle' }));

  /** @param {Entry[]} entries */
  function show(entries) {
    const showsInfo = Boolean(parameter('info'));
    const infoCount = entries.filter((entry) => entry.severity === 'info').length;
    list.show(entries.filter((entry) => showsInfo || entry.severity !== 'info').sort(byUrgency));
    const flip = () => {
      write({ info: !showsInfo }, { info: 'false' });
      show(entries);
    };
    const label = `${showsInfo ? 'Hide' : 'Show'} ${counted(infoCount, 'informational incident')}`;
    render(toggle, infoCount > 0 && button(label, flip, { class: 'link' }));
  }
  return { show };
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

/** Why incidents may be missing; empty if none are. @param {import('../data/incidents.js').Events} events */
export const incompleteness = ({ complete, count, incidents }) =>
  [
    !complete && 'Stored incidents could not be read, so some may be missing.',
    count > incidents.length && `These are the ${incidents.length} most urgent of ${count} incidents.`,
  ].filter(Boolean).join(' ');
