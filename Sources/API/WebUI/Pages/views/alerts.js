// @ts-check
// Firing alerts and incidents, the rules that raise them, the destinations that are notified, and mutes.

import { count, counted, dateTime, duration, plain } from '../format.js';
import { showCurl } from '../frame.js';
import { segment } from '../server.js';
import { get, namedRows, send, unlessMissing } from '../data/api.js';
import { incidentURL, pageURL } from '../data/urls.js';
import { deleteColumn } from '../components/actions.js';
import { alertForm } from '../components/alert-form.js';
import {
  nameColumn,
  numberColumn,
  sentenceColumn,
  table,
  timeColumn,
  viewColumn,
  wide,
} from '../components/columns.js';
import { badge, button, byId, element, notice, render, sentence } from '../components/elements.js';
import { incidentTable } from '../components/incident-table.js';
import { severityBadge } from '../components/problem-table.js';
import { refresh } from '../components/refresh.js';

/**
 * @typedef {{id: string, source: string, name: string, severity: string, summary: string, start: number, labels:
 *   Record<string, string>}} Alert
 */
/**
 * @typedef {{name: string, format: string, problems?: string, attacks: boolean, heartbeat?: number, state: {sent:
 *   number, failed: number, queued: number, lastError?: string}}} Destination
 */

/** The alert's own `url` names the server as it knows itself, which a proxy may hide. @param {Alert} alert */
const alertURL = (alert) => incidentURL(alert.id);

let hasDestinations = false;
/** @type {import('../components/columns.js').Table<Alert>} */
const firing = table(byId('firing'), {
  label: 'Firing alerts',
  key: (alert) => alert.id,
  limit: 20,
  columns: [
    viewColumn('Severity', (alert) => alert.severity, (alert) => severityBadge(alert.severity)),
    viewColumn(
      'Alert',
      (alert) => alert.summary,
      (alert) => element('a', { href: alertURL(alert) }, sentence(alert.summary)),
    ),
    wide(nameColumn('Rule', (alert) => alert.name)),
    timeColumn('Start', (alert) => alert.start, alertURL),
  ],
  empty: () =>
    hasDestinations
      ? notice('No alert is firing.')
      : notice('Nobody is notified.', 'Alerts need a destination: create one below.'),
});

const incidents = incidentTable(byId('incidents'), () => reload(), () => notice('No incidents.'));

const mutes = table(byId('mutes'), {
  label: 'Mutes',
  key: (row) => row.name,
  sort: { column: 0, isDescending: false },
  limit: 20,
  columns: [
    wide(nameColumn('Name', (row) => row.name)),
    sentenceColumn('Location', (row) => [...row.switches ?? [], ...row.ports ?? []].join(', ') || 'everywhere'),
    sentenceColumn('Kinds', (row) => row.kinds?.join(', ') ?? 'all'),
    wide(sentenceColumn('Comment', (row) => row.comment ?? '')),
    sentenceColumn(
      'End',
      (row) => row.end ? `${dateTime(row.end)}${row.end <= Date.now() ? ' (expired)' : ''}` : 'none',
    ),
    deleteColumn(
      'mute',
      'Incidents that it matches are notified again.',
      (name) => `mute/${segment(name)}/json`,
      () => reload(),
    ),
  ],
  empty: () => notice('Nothing is muted.'),
});

const rules = table(byId('rules'), {
  label: 'Alert rules',
  key: (row) => row.name,
  sort: { column: 0, isDescending: false },
  columns: [
    nameColumn('Name', (row) => row.name, (row) => pageURL('events', { threshold: row.name })),
    sentenceColumn(
      'Condition',
      (row) =>
        `${row.metric} > ${plain(row.value)}${row.duration ? ` for ${duration(1_000 * row.duration)}` : ''}` +
        Object.entries(row.filter ?? {}).map(([name, patterns]) => `, ${name}=${patterns}`).join(''),
    ),
    sentenceColumn('Notifies', (row) => row.notify.join(', ')),
    deleteColumn(
      'alert rule',
      'Its firing alerts are resolved, and it raises no more events.',
      (name) => `threshold/${segment(name)}/json`,
      () => reload(),
    ),
  ],
  empty: () => notice('No threshold notifies anyone.'),
});

/** @param {Destination} destination @returns {[text: string, level: string]} */
function deliveryOf({ state: { sent, failed, queued, lastError } }) {
  if (lastError && (queued > 0 || failed > 0)) {
    return [`${count(failed)} failed, ${count(queued)} queued: ${lastError}`, 'bad'];
  }
  return sent > 0 ? ['delivering', 'good'] : ['nothing sent yet', ''];
}

/** @param {string} name */
async function test(name) {
  const result = byId('test-result');
  render(result, `Sending a test notification to ${name}…`);
  try {
    // Longer than Weir waits for a mail server, so that the cause of a timeout is shown.
    await send(`notification/${segment(name)}/test/json`, { method: 'POST', patience: 30_000 });
    render(result, element('span', { class: 'good-text' }, `${name} accepted the test notification.`));
  } catch (error) {
    render(
      result,
      element('span', { class: 'bad-text' }, `The test of ${name} failed: ${/** @type {Error} */ (error).message}`),
    );
  }
  reload();
}

/** @type {import('../components/columns.js').Table<Destination>} */
const destinations = table(byId('destinations'), {
  label: 'Destinations',
  key: (row) => row.name,
  sort: { column: 0, isDescending: false },
  columns: [
    nameColumn('Name', (row) => row.name),
    wide({ title: 'Format', text: (row) => row.format }),
    wide(
      sentenceColumn('Also gets', (row) =>
        [
          row.problems && `problems from ${row.problems}`,
          row.attacks && 'attacks',
          row.heartbeat && `a heartbeat every ${duration(1_000 * row.heartbeat)}`,
        ].filter(Boolean).join(', ')),
    ),
    wide(numberColumn('Sent', (row) => row.state.sent, count)),
    viewColumn('Delivery', (row) => deliveryOf(row)[0], (row) => badge(...deliveryOf(row))),
    viewColumn(
      '',
      undefined,
      ({ name }) =>
        button('Test', () => test(name), { class: 'small test', 'data-needs': 'write', 'aria-label': `Test ${name}` }),
    ),
    deleteColumn(
      'destination',
      'It gets no more notifications, and its URL cannot be recovered.',
      (name) => `notification/${segment(name)}/json`,
      () => reload(),
    ),
  ],
  empty: () => notice('No destinations.'),
});

const reload = refresh(byId('state'), async (signal) => {
  const [{ alerts, suppressed }, thresholds, notifications, muteDefinitions, timeline] = await Promise.all([
    ...['alerts', 'threshold', 'notification', 'mute'].map((path) => get(`${path}/json`, {}, signal)),
    // During a rolling upgrade, the leader may not have this route yet.
    unlessMissing(get('incidents/json', {}, signal)),
  ]);
  if (timeline) incidents.show(timeline.incidents);
  render(
    byId('durability'),
    timeline?.durable === false &&
      notice(
        'Nothing survives a restart.',
        'Incidents, destinations and mutes are held only in memory. Start Weir with --data-dir to store them.',
      ),
  );
  mutes.show(namedRows(muteDefinitions));
  hasDestinations = Object.keys(notifications).length > 0;
  firing.show(alerts);
  render(byId('suppressed'), suppressed > 0 && `${counted(suppressed, 'more condition')} beyond the limit`);
  rules.show(namedRows(thresholds).filter((row) => row.notify?.length > 0));
  destinations.show(namedRows(notifications));
  offerDestinations(Object.keys(notifications));
}, { isTimed: false });
const offerDestinations = alertForm(reload);

showCurl([
  ['Firing alerts', 'alerts/json'],
  ['Incidents', 'incidents/json'],
  ['Destinations', 'notification/json'],
  ['Mute a switch', 'mute/maintenance/json', { method: 'PUT', body: { switches: ['leaf1'], comment: 'upgrade' } }],
  ['Notify a destination', 'threshold/busy/json', {
    method: 'PUT',
    body: { metric: 'ifoututilization', value: 80, notify: ['noc'] },
  }],
]);
