// @ts-check
// The incidents that the server has recorded, with the buttons Acknowledge, Mute and Close.

import {count, duration} from '../format.js';
import {segment} from '../server.js';
import {get, send, unlessMissing} from '../data/api.js';
import {around, serverTime} from '../data/time-range.js';
import {isPort} from '../data/urls.js';
import {change, confirmed} from './actions.js';
import {exported, locationColumn, numberColumn, table, timeColumn, viewColumn, wide} from './columns.js';
import {badge, button, element, muted, sentence} from './elements.js';
import {locationText} from './mentions.js';
import {problemURL, severityBadge} from './problem-table.js';
import {refresh} from './refresh.js';

/**
 * @typedef {import('../data/fabric.js').Problem & {state: string, reason?: string, symptoms: {location?: import('../data/fabric.js').Location}[],
 *   acknowledged: boolean, acknowledgement?: {user: string}, muted: boolean}} Incident
 */

/** Unit: milliseconds. */
const hour = 3_600_000;
const muteLengths = {'1 hour': hour, '8 hours': 8 * hour, '1 day': 24 * hour, '1 week': 168 * hour, 'Until deleted': 0};
/** @type {Record<string, string>} */
const levels = {failing: 'bad', resolved: 'good'};

/** @param {Incident} incident @param {string} action */
const post = ({id}, action) => send(`incidents/${segment(id)}/${action}/json`, {method: 'POST'});

/** Mutes the incident's kind at its port or switch. @param {Incident} incident @param {() => void} reload */
async function mute({kind, location, summary}, reload) {
  const device = kind === 'collector_down' ? undefined : location?.agent ?? location?.node;
  const port = device && (isPort(location.ifindex) ? location.ifindex : location.port);
  const length = element('select', {name: 'length'}, Object.entries(muteLengths).map(([title, value]) => element('option', {value}, title)));
  const comment = element('input', {name: 'comment', value: summary.slice(0, 200), maxlength: 200});
  const fields = element('div', {class: 'fields'}, element('label', {}, 'For ', length), element('label', {class: 'grow'}, 'Comment ', comment));
  const question = `Mute all '${kind.replace('_', ' ')}' incidents${device ? ` at ${locationText(location)}` : ''}?`;
  if (!await confirmed('Mute', question, 'They are still recorded, but nobody is notified.', fields)) return;
  const name = [kind, device, port].filter(Boolean).join('-').replace(/[^\w.:-]/g, '_').slice(0, 128);
  const scope = port ? {ports: [`${device} ${port}`]} : device ? {switches: [device]} : {};
  const end = Number(length.value) > 0 ? serverTime() + Number(length.value) : undefined;
  await change(() => send(`mute/${segment(name)}/json`, {method: 'PUT', body: {...scope, kinds: [kind], end, comment: comment.value}}), reload);
}

/** @param {Incident} incident @param {() => void} reload */
async function close(incident, reload) {
  if (await confirmed('Close', 'Close this incident?', `It is resolved without evidence of recovery: ${incident.summary}`)) {
    await change(() => post(incident, 'close'), reload);
  }
}

/** @param {Incident} incident */
const notes = ({reason, acknowledged, acknowledgement, muted}) =>
  [reason, acknowledged && `acknowledged${acknowledgement ? ` by ${acknowledgement.user}` : ''}`, muted && 'muted'].filter(Boolean).join(', ');

/** @param {Incident} incident @param {() => void} reload */
const buttons = (incident, reload) => incident.state !== 'resolved' && element('div', {class: 'buttons'},
  !incident.acknowledged && button('Acknowledge', () => change(() => post(incident, 'acknowledge'), reload)),
  !incident.muted && button('Mute', () => mute(incident, reload)), button('Close', () => close(incident, reload)));

/**
 * The page needs an element `refusal`.
 * @param {HTMLElement} place @param {() => void} reload @param {() => Node} [empty]
 * @returns {import('./columns.js').Table<Incident>}
 */
export function incidentTable(place, reload, empty) {
  /** @type {import('./columns.js').Table<Incident>} */
  const incidents = table(place, {
    label: 'Incidents', empty, limit: 10, key: incident => incident.id,
    columns: [
      viewColumn('Severity', incident => incident.severity, incident => severityBadge(incident.severity)),
      viewColumn('Incident', incident => incident.summary, incident =>
        element('a', {href: problemURL(incident, around(incident.start, incident.end))}, sentence(incident.summary))),
      viewColumn('State', incident => incident.state, incident =>
        [badge(incident.state, levels[incident.state] ?? ''), notes(incident) !== '' && muted(' ', sentence(notes(incident)))]),
      exported({title: 'Kind', text: incident => incident.kind}), exported(locationColumn('Location', incident => incident.location)),
      wide(numberColumn('Symptoms', incident => incident.symptoms.length, count)), wide(timeColumn('Start', incident => incident.start)),
      wide(numberColumn('Duration', ({start, end = serverTime()}) => Math.max(0, end - start), duration, 'ms')),
      viewColumn('', undefined, incident => buttons(incident, reload)),
    ],
  });
  // An old incident that is still open must not disappear below the resolved ones.
  return {show: rows => incidents.show(rows.toSorted((a, b) => Number(a.state === 'resolved') - Number(b.state === 'resolved')))};
}

/**
 * Fills a section with a switch's incidents of the last week, and hides it while there are none.
 * @param {HTMLElement} section @param {string} agent @returns {() => void} loads them again
 */
export function showIncidentsAt(section, agent) {
  const incidents = incidentTable(section.appendChild(element('div')), () => reload());
  const reload = refresh(section, async signal => {
    // During a rolling upgrade, the leader may not have this route yet.
    /** @type {Incident[]} */
    const all = (await unlessMissing(get('incidents/json', {from: '-7d'}, signal)))?.incidents ?? [];
    const relevant = all.filter(incident => [incident, ...incident.symptoms].some(({location}) => location?.agent === agent));
    section.hidden = relevant.length === 0;
    incidents.show(relevant);
  }, {interval: 10_000, isTimed: false});
  return reload;
}
