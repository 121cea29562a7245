// @ts-check
// What changed: the hosts, services, conversations and ports that grew or shrank most against an earlier period.

import { write } from '../address.js';
import { clockTime, dateTime, scaled } from '../format.js';
import { segment } from '../server.js';
import { isIP } from '../data/addresses.js';
import { get, unlessMissing } from '../data/api.js';
import { allOf, innerKey, keyAt, unitOf } from '../data/flow-language.js';
import { definitionOf, isGroupable, symbolOf } from '../data/flows.js';
import { groupedAddresses, hostText, loadHosts, pathEnd } from '../data/hosts.js';
import { range } from '../data/time-range.js';
import { pageURL, parameter, pathURL } from '../data/urls.js';
import {
  exported,
  hostColumns,
  locationColumn,
  nameColumn,
  numberColumn,
  table,
  viewColumn,
  wide,
  withBar,
} from './columns.js';
import { button, element, notice, sentence, verdict } from './elements.js';
import { tunnelText, valueText } from './mentions.js';
import { baselineOffset } from './previous-period.js';
import { refresh } from './refresh.js';

/** @typedef {import('../data/flows.js').FlowQuery} FlowQuery */
/**
 * @typedef {{values: string[], before: number, during: number, change: number, margin: number, atLeast?: boolean,
 *   location?: import('../data/names.js').Location}} Row
 */
/** @typedef {import('./columns.js').Column<Row>} Column */

/** A comparison scans the history a dozen times, so it is seldom repeated. Unit: milliseconds. */
const interval = 120_000;
const serviceText = (/** @type {Row} */ { values: [protocol, port] }) =>
  `${valueText('transport', protocol)} ${port === '-' ? '' : valueText('service', port)}`.trim();
const subject = (/** @type {string} */ key) => current.hasTunnels ? innerKey(key) : keyAt(key, 'host');
const serviceURL = (/** @type {Row} */ { values: [protocol, port] }) =>
  pageURL('flows', {
    ...current.query,
    keys: undefined,
    count: undefined,
    dropped: current.query.dropped || undefined,
    filter: allOf(current.query.filter, `${subject('transport')}=${protocol}&${subject('service')}=${port}`),
  });
/** @param {string} title @param {number} index @returns {Column[]} */
const hosts = (title, index) => hostColumns(title, (row) => row.values[index]);

/** By their names in the response. @type {Record<string, {columns: Column[]}>} */
const dimensions = {
  sources: { columns: hosts('Source', 0) },
  destinations: { columns: hosts('Destination', 0) },
  conversations: {
    columns: [viewColumn('Conversation', (row) => row.values.map(hostText).join(' → '), ({ values }) =>
      element(
        'a',
        {
          href: values.every(isIP) &&
            pathURL(pathEnd(groupedAddresses(values[0])), pathEnd(groupedAddresses(values[1]))),
        },
        sentence(values.map(hostText).join(' → ')),
      ))],
  },
  services: { columns: [nameColumn('Service', serviceText, serviceURL)] },
  tunnels: {
    columns: [{
      title: 'Tunnel',
      text: ({ values: [source, destination, vni] }) => tunnelText({ source, destination, vni }),
    }],
  },
  inputPorts: { columns: [locationColumn('Input port', (row) => row.location)] },
  outputPorts: { columns: [locationColumn('Output port', (row) => row.location)] },
};

/** The largest change first. @param {Row[]} rows */
const ranked = (rows) => rows.toSorted((a, b) => Math.abs(b.change) - Math.abs(a.change));

/** @param {FlowQuery} query @param {any} response of `/history/compare` @returns {Promise<HTMLElement[]>} */
async function comparison(query, { aggMode, baseline, total, warnings, dimensions: found }) {
  current.hasTunnels = 'tunnels' in found;
  const { scale } = unitOf(query.unit),
    unit = symbolOf(query),
    rate = (/** @type {number} */ value) => scaled(scale * value, unit);
  /** @param {string} name @returns {Row[]} */
  const rowsOf = (name) => [...found[name]?.grew ?? [], ...found[name]?.shrank ?? []];
  await loadHosts(['sources', 'destinations', 'conversations'].flatMap(rowsOf).flatMap((row) => row.values));
  const changed = Object.keys(dimensions).filter((name) => rowsOf(name).length > 0);
  const largest = Math.max(...changed.flatMap(rowsOf).map((row) => Math.abs(row.change)));
  /** @param {string} title @param {'before' | 'during' | 'change' | 'margin'} member @returns {Column} */
  const column = (title, member) =>
    numberColumn(title, (row) => scale * row[member], (value) => scaled(value, unit), unit);
  const change = (/** @type {Row} */ row) =>
    `${row.change > 0 ? '+' : '−'}${rate(Math.abs(row.change))}${row.atLeast ? ' or more' : ''}`;
  const tables = changed.map((name) => {
    const { columns } = dimensions[name], place = element('div', { id: `changed-${name}` });
    table(place, {
      label: `Changes by ${columns[0].title.toLowerCase()}`,
      limit: 5,
      key: (row) => row.values.join(),
      columns: [
        ...columns,
        withBar({ ...column('Change', 'change'), text: change }, (row) => Math.abs(row.change) / largest),
        wide(column('Before', 'before')),
        exported(column('During', 'during')),
        exported(column('Sampling error', 'margin')),
      ],
    }).show(ranked(rowsOf(name)));
    return place;
  });
  /** @type {[string, string, (row: Row) => string][]} */
  const phrases = [['sources', 'from', (row) => hostText(row.values[0])], [
    'destinations',
    'to',
    (row) => hostText(row.values[0]),
  ], ['services', 'on', serviceText]];
  // Maxima at different ports are no shares of a total.
  const causes = ['max', 'avg', 'agent'].includes(aggMode)
    ? []
    : phrases.flatMap(([name, word, text]) =>
      ranked(rowsOf(name)).filter((row) => row.change / total.change > 0.5).slice(0, 1).map(
        (row) => `${word} ${text(row)}`,
      )
    );
  const headline = total.significant
    ? `The total ${total.change > 0 ? 'rose' : 'fell'} from ${rate(total.before)} to ${rate(total.during)}${
      causes.length > 0 ? `, mostly ${causes.join(' and ')}` : ''
    }.`
    : changed.length > 0
    ? `The total stayed at about ${rate(total.during)}, but its composition changed.`
    : 'Nothing changed by more than the sampling error.';
  return [
    ...(warnings ?? []).map((/** @type {string} */ warning) => verdict('warn', warning)),
    verdict(
      '',
      headline,
      `Compared with ${dateTime(baseline.from)} – ${
        clockTime(baseline.to)
      }. Differences within the sampling error are omitted.`,
    ),
    element('div', { class: 'columns' }, tables),
  ];
}

/** A page explains one chart at a time. @type {{query: FlowQuery, hasTunnels?: boolean, reload?: () => void}} */
const current = { query: { keys: [] } };
const content = element('div');
const section = element(
  'section',
  { class: 'panel', id: 'explanation' },
  element('h2', {}, 'What changed', button('Close', close, { class: 'small end' })),
  content,
);

function close() {
  section.remove();
  write({ explain: '' }, { explain: '' });
}

/** @param {AbortSignal} signal */
async function load(signal) {
  if (range.isLive || !parameter('explain')) return close();
  const { query } = current;
  // Without the keys of its ports, `direction` would count a packet at each of them.
  const aggMode = query.mode === 'direction' ? undefined : query.mode;
  const parameters = { ...definitionOf({ ...query, keys: [] }), aggMode, ...range.parameters };
  const { from, to } = range.interval, offset = baselineOffset();
  const baseline = { baselineFrom: Math.max(0, from - offset), baselineTo: to - offset };
  const path = `history/compare/${segment(query.agents ?? 'ALL')}/json`;
  const response = await unlessMissing(
    get(
      path,
      { ...parameters, ...baseline, endpoint: query.endpoint, byHost: isGroupable('source', query.filter) },
      signal,
    ),
  );
  const parts = !response
    ? [notice('No comparison is available.', 'The history is disabled.')]
    : response.comparable
    ? await comparison(query, response)
    : [
      notice(
        'There is nothing to compare.',
        'This range or the earlier period was not recorded. Drag across a shorter part of the chart.',
      ),
    ];
  if (!signal.aborted) content.replaceChildren(...parts);
}

/**
 * Shows the section below a chart, until the range is live again.
 * @param {HTMLElement} chart
 * @param {FlowQuery} query
 */
export function explain(chart, query) {
  if (section.isConnected && JSON.stringify(query) === JSON.stringify(current.query)) return;
  current.query = query;
  // Directly below a chart that has the full width; a long table may follow it.
  (chart.closest('.columns') ?? chart).after(section);
  content.replaceChildren('Comparing…');
  section.scrollIntoView({ block: 'nearest' });
  if (current.reload) current.reload();
  else current.reload = refresh(section, load, { interval });
}
