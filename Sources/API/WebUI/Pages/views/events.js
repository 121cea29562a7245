// @ts-check
// Thresholds and their events.

import { complete } from '../completion.js';
import { name } from '../dom.js';
import { EventLog } from '../event-log.js';
import { duration, plain } from '../format.js';
import { showCurl } from '../frame.js';
import { segment } from '../server.js';
import { withAddressText } from '../data/addresses.js';
import { get, namedRows, send } from '../data/api.js';
import { explorerState } from '../data/flow-language.js';
import { loadNames } from '../data/names.js';
import { around, range } from '../data/time-range.js';
import { isPort, metricURL, pageURL, parameter, portURL } from '../data/urls.js';
import { change, deleteColumn } from '../components/actions.js';
import {
  locationColumn,
  nameColumn,
  numberColumn,
  table,
  timeColumn,
  viewColumn,
  wide,
} from '../components/columns.js';
import { button, byId, element, formById, notice, render } from '../components/elements.js';
import { refresh } from '../components/refresh.js';

/**
 * @typedef {{eventID: number, timestamp: number, thresholdID: string, metric: string, value: number, threshold: number,
 *   agent: string, dataSource: string, flowKey?: string}} Event
 */

const eventsMax = 500, selected = parameter('threshold');
/** @param {string} threshold */
const path = (threshold) => `threshold/${segment(threshold)}/json`;
/** @type {Map<string, any>} */
let thresholds = new Map(), flows = new Map();
/** @type {{text: string, note: string}[]} */
let metricNames = [];

/** The page that shows the cause of an event at its moment. @param {Event} event */
function eventURL({ timestamp, metric, agent, dataSource, flowKey }) {
  const times = around(timestamp);
  if (flows.has(metric)) return pageURL('flows', explorerState(flows.get(metric), flowKey), times);
  return isPort(dataSource) ? portURL(agent, dataSource, times) : metricURL(agent, dataSource, metric, times);
}

/** @type {import('../components/columns.js').Table<Event>} */
const events = table(byId('events'), {
  label: 'Events',
  key: (event) => event.eventID,
  columns: [
    timeColumn('Time', (event) => event.timestamp, eventURL),
    nameColumn(
      'Threshold',
      (event) => event.thresholdID,
      (event) => pageURL('events', { threshold: event.thresholdID }),
    ),
    locationColumn('Data source', (event) => ({ agent: event.agent, ifindex: event.dataSource })),
    numberColumn('Value', (event) => event.value, plain),
    wide(numberColumn('Threshold value', (event) => event.threshold, plain)),
    wide(nameColumn('Metric', (event) => event.metric, eventURL)),
    nameColumn(
      'Flow',
      (event) => withAddressText(event.flowKey ?? ''),
      (event) => event.flowKey === undefined ? null : eventURL(event),
    ),
    wide(numberColumn('Event ID', (event) => event.eventID, String)),
  ],
  empty: () =>
    thresholds.size === 0 ? notice('No events: no thresholds are defined.', 'Define one above.') : notice(
      'No events.',
      'An event is raised when a metric exceeds its threshold. The threshold re-arms when the metric drops back.',
    ),
});

async function showEvents() {
  await loadNames(log.rows.map((event) => event.agent)).catch(() => {});
  const { from, to } = range.interval;
  events.show(range.isLive ? log.rows : log.rows.filter((event) => event.timestamp >= from && event.timestamp < to));
  render(
    byId('log-note'),
    range.isLive ? `the latest ${eventsMax} at most` : `those of the latest ${eventsMax} that are in the range`,
  );
}
const log = new EventLog(eventsMax, showEvents);
log.start(selected);

const only = /** @type {HTMLSelectElement} */ (byId('only'));
only.addEventListener('change', () => location.assign(pageURL('events', { threshold: only.value })));

const [form, fields] = formById('define');

/** @param {{filter?: Record<string, string[]>}} threshold */
const filterText = ({ filter = {} }) =>
  Object.entries(filter).flatMap(([key, list]) => list.map((item) => `${key}=${item}`)).join('&');

/** The reverse of `filterText`. @param {string} text */
function filterLists(text) {
  const pairs = text.split('&').filter(Boolean).map((pair) => pair.split(/=(.*)/s).map((part) => part.trim()));
  return Object.fromEntries(
    [...Map.groupBy(pairs, ([key]) => key)].map(([key, group]) => [key, group.map(([, value = '']) => value)]),
  );
}

/** @param {any} threshold */
function edit(threshold) {
  for (const field of ['name', 'metric', 'value', 'timeout']) fields[field].value = threshold[field] ?? '';
  fields.filter.value = filterText(threshold);
  fields.byFlow.checked = Boolean(threshold.byFlow);
  fields.name.focus();
}

form.addEventListener('submit', async (event) => {
  event.preventDefault();
  const threshold = fields.name.value.trim(), filter = fields.filter.value.trim();
  // Retains the members that the form does not have, such as `notify`.
  const body = {
    ...thresholds.get(threshold),
    metric: fields.metric.value.trim(),
    value: Number(fields.value.value),
    byFlow: fields.byFlow.checked || undefined,
    timeout: fields.timeout.value ? Number(fields.timeout.value) : undefined,
    filter: filter ? filterLists(filter) : undefined,
  };
  if (await change(() => send(path(threshold), { method: 'PUT', body }), reload)) form.reset();
});
for (const field of [fields.metric, fields.filter]) complete(field, () => metricNames);

const thresholdTable = table(byId('thresholds'), {
  label: 'Thresholds',
  key: (row) => row.name,
  sort: { column: 0, isDescending: false },
  columns: [
    viewColumn(
      'Name',
      (row) => row.name,
      (row) => button(name(row.name), () => edit(row), { class: 'link', title: 'Edit' }),
    ),
    nameColumn(
      'Metric',
      (row) => row.metric,
      (row) =>
        flows.has(row.metric) ? pageURL('flows', { name: row.metric }) : pageURL('metrics', { metric: row.metric }),
    ),
    numberColumn('Above', (row) => row.value, plain),
    wide(nameColumn('Filter', (row) => [row.byFlow && 'per flow', filterText(row)].filter(Boolean).join('; '))),
    wide(
      numberColumn('Re-arm after', (row) => row.timeout, (seconds) => seconds ? duration(1_000 * seconds) : '', 's'),
    ),
    wide(nameColumn('Notifies', (row) => row.notify?.join(', ') ?? '')),
    deleteColumn('threshold', 'It raises no more events or alerts.', path, () => reload()),
  ],
  empty: () =>
    notice('No thresholds.', 'Define one by choosing a metric and the value above which an event is raised.'),
});

const reload = refresh(byId('definitions'), async (signal) => {
  const [all, definitions, metrics] = await Promise.all(
    ['threshold', 'flow', 'metrics'].map((kind) => get(`${kind}/json`, {}, signal)),
  );
  [thresholds, flows] = [new Map(Object.entries(all)), new Map(Object.entries(definitions))];
  metricNames = Object.entries(metrics).map(([text, age]) => ({ text, note: duration(age) }));
  thresholdTable.show(namedRows(all));
  render(
    only,
    [...new Set(['', selected, ...thresholds.keys()])].sort().map((value) =>
      element('option', { value }, value || 'all thresholds')
    ),
  );
  only.value = selected;
  await showEvents();
}, { interval: 5_000, isTimed: false });

showCurl([
  ['Events (long poll)', 'events/json?maxEvents=10&timeout=60'],
  ['Thresholds', 'threshold/json'],
  ['Define', path('busy'), { method: 'PUT', body: { metric: 'ifinutilization', value: 80, timeout: 10 } }],
]);
