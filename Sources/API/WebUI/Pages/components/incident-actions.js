// @ts-check
// The buttons Acknowledge, Mute and Close of an incident. A page with them needs an element `refusal`.

import { segment } from '../server.js';
import { get, send } from '../data/api.js';
import { isOfJob } from '../data/incidents.js';
import { withCurrentSummary } from '../data/ended-faults.js';
import { literal } from '../data/scope.js';
import { isPort } from '../data/urls.js';
import { change, confirmed } from './actions.js';
import { button, element } from './elements.js';
import { incidentList } from './incident-table.js';
import { locationText } from './mentions.js';
import { isLostNode } from './problem-parts.js';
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

/** @param {Incident} incident @param {string} action */
const post = ({ id }, action) => send(`incidents/${segment(id)}/${action}/json`, { method: 'POST' });

/**
 * Mutes the kinds of the incident's causes at their ports or switches.
 * @param {string} id
 */
async function mute(id) {
  /** Lists omit the symptoms. @type {Incident} */
  const incident = await get(`incidents/${segment(id)}/json`);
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
    ports: ports?.map(({ device, port }) => literal(`${device} ${port}`)),
    switches: switches?.map((place) => literal(`${place.device}`)),
  };
  // Mutes expire by the wall clock, also during a replay.
  const end = Number(length.value) > 0 ? Date.now() + Number(length.value) : undefined;
  await send(`mute/${segment(name)}/json`, { method: 'PUT', body: { ...scope, kinds, end, comment: comment.value } });
}

/** @param {Incident} incident @param {() => void} reload */
async function close(incident, reload) {
  if (
    await confirmed('Close', 'Close this incident?', `It is resolved without evidence of recovery: ${incident.summary}`)
  ) {
    await change(() => post(incident, 'close'), reload);
  }
}

/** @param {Incident} incident @param {() => void} reload */
export const incidentButtons = (incident, reload) =>
  incident.state !== 'resolved' &&
  element(
    'div',
    { class: 'buttons', 'data-needs': 'write' },
    !incident.acknowledged && button('Acknowledge', () => change(() => post(incident, 'acknowledge'), reload)),
    // Muting a lost node would also mute total outages, which have the same kind.
    !incident.muted && !isLostNode(incident) && button('Mute', () => change(() => mute(incident.id), reload)),
    button('Close', () => close(incident, reload)),
  );

/**
 * Fills a section with a switch's incidents of the last week, and hides it while there are none.
 * @param {HTMLElement} section @param {string} agent @returns {() => void} loads them again
 */
export function showIncidentsAt(section, agent) {
  const incidents = incidentList(section.appendChild(element('div')), {
    limit: 10,
    buttons: (incident) => incidentButtons(incident, reload),
  });
  const reload = refresh(section, async (signal) => {
    /** @type {Incident[]} */
    const relevant = (await get('incidents/json', { from: '-7d', agent }, signal)).incidents;
    section.hidden = relevant.length === 0;
    incidents.show(relevant.map(withCurrentSummary));
  }, { interval: 10_000, isTimed: false });
  return reload;
}
