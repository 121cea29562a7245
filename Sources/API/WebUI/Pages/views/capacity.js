// @ts-check
// Which links need upgrading, and what each provider or customer has used in a billing period.

import { write } from '../address.js';
import { name } from '../dom.js';
import { count, nothing, percent } from '../format.js';
import { showCurl } from '../frame.js';
import { keyOf, linksAt, peersOf } from '../data/fabric.js';
import { loadServerTime } from '../data/incidents.js';
import { knownLabels } from '../data/label-values.js';
import { loadHostNames } from '../data/names.js';
import { labelPrefix, literal, scope } from '../data/scope.js';
import { serverTime } from '../data/time-range.js';
import { pageURL, parameter } from '../data/urls.js';
import {
  directions,
  forecasts,
  larger,
  periodChoices,
  periodOf,
  recordedPart,
  sumsQuery,
  usage,
  usagePath,
  utcText,
} from '../data/usage.js';
import { downloadLinks } from '../components/billed-ports.js';
import { choice } from '../components/choice.js';
import {
  exported,
  nameColumn,
  numberColumn,
  sentenceColumn,
  table,
  timeColumn,
  utilizationColumn,
  viewColumn,
  wide,
} from '../components/columns.js';
import { badge, button, byId, element, notice, render } from '../components/elements.js';
import { locationLinks, locationText } from '../components/mentions.js';
import { loadAttachedHosts, otherEndColumn } from '../components/other-end.js';
import { refresh } from '../components/refresh.js';
import { rateText, signed, usageDetails, volumeText } from '../components/usage-details.js';

/** @typedef {import('../data/usage.js').Usage} Usage */
/** @typedef {import('../data/usage.js').Period} Period */
/**
 * `selection` has the parameters that request only this row.
 * @typedef {import('../data/usage.js').Row & import('../data/time-range.js').Interval & {id: string, title: string,
 *   selection: import('../data/api.js').Parameters, label?: string, port?: import('../data/fabric.js').End, peer?:
 *   import('../data/fabric.js').End}} Row
 */
/** @typedef {import('../components/columns.js').Column<Row>} Column */

const portsMax = 100, groupsMax = 500, labelsMax = 4, exportedMax = 10_000;
const billedLabels = ['provider', 'customer', 'tenant'], noLabel = '-';
const rankings = [['utilization'], ['p95', '95th percentile'], ['growth'], ['bytes', 'volume']];
/** The figures change with each five-minute rate. */
const polling = { interval: 300_000, isTimed: false };
/** For the parts that are loaded again after the links. */
const dependent = { ...polling, interval: 10 * polling.interval };

/** @param {Row} row */
function forecastText({ reaches80 }) {
  if (reaches80 === undefined) return nothing;
  return reaches80 <= serverTime() ? 'reached' : new Date(reaches80).toISOString().slice(0, 10);
}

/** @type {{period: Period, recorded: import('../data/time-range.js').Interval, links: Row[], groups: Row[]}} */
let shown;

// Tables

function selectedRow() {
  const rows = shown ? [...shown.groups, ...shown.links] : [];
  return rows.find((row) => row.id === parameter('chart')) ?? rows.at(0);
}

/** @param {string} title @returns {Column} */
const titleColumn = (title) =>
  viewColumn(title, (row) => row.title, (row) =>
    button(name(row.title), () => {
      write({ chart: row.id }, { chart: '' });
      reloadTrend();
      byId('trend').scrollIntoView({ block: 'nearest' });
    }, { class: 'link', title: 'Show its chart and its details' }));

/** @param {Row} row */
const statementLink = ({ label, title }) =>
  label && element('a', {
    class: 'statement',
    href: pageURL('statement', { by: label, value: title, period: parameter('period') }),
    title: 'Its usage in this period, for printing',
  }, 'Statement');

/** @type {Column[]} */
const figureColumns = [
  utilizationColumn('95th of speed', (row) => larger(row, 'utilization')),
  ...directions.map((way) => numberColumn(`95th ${way}`, (/** @type {Row} */ row) => row[way].p95, rateText, 'bit/s')),
  wide(numberColumn('Peak', (row) => larger(row, 'peak'), rateText, 'bit/s')),
  ...directions.map((way) =>
    wide(numberColumn(`Volume ${way}`, (/** @type {Row} */ row) => row[way].bytes, volumeText, 'bytes'))
  ),
  // The growth of a sum is that of its ports only within one direction.
  ...directions.map((way) =>
    wide(
      numberColumn(`Growth ${way}`, (/** @type {Row} */ row) =>
        row[way].growth, (rate) =>
        signed(rate, rateText), 'bit/s'),
    )
  ),
  wide(numberColumn('Coverage', (row) => 100 * row.coverage, percent, '%')),
  exported(sentenceColumn('Warnings', (row) => row.warnings?.join('; ') ?? '')),
  exported(timeColumn('From', (row) => row.from)),
  exported(timeColumn('To', (row) => row.to)),
];

const groupTable = table(byId('label-usage'), {
  label: 'Usage by label',
  key: (row) => row.id,
  limit: 10,
  columns: [
    titleColumn('Name'),
    wide(nameColumn('Label', (row) => row.label ?? '')),
    wide(numberColumn('Ports', (row) => row.ports, count)),
    ...figureColumns,
    viewColumn(
      '',
      undefined,
      (row) => [statementLink(row), ' ', Boolean(row.warnings?.length) && badge('check', 'warn')],
    ),
  ],
  empty: () =>
    notice('No usage by label in this period.', 'Choose a label, or label ports with their provider in Settings.'),
});
const linkTable = table(byId('link-usage'), {
  label: 'Usage of links',
  key: (row) => row.id,
  limit: 15,
  columns: [
    titleColumn('Port'),
    wide(otherEndColumn('Other end', (row) => row)),
    ...figureColumns,
    wide({ ...sentenceColumn('Reaches 80 %', forecastText), value: (row) => row.reaches80 }),
  ],
  empty: () => notice('No port counters were recorded in this period.'),
});

/**
 * Each link once, and a server's by its switch port.
 * @param {Usage} result @param {Period} period @param {AbortSignal} signal
 */
async function linkRows({ rows, from, to }, period, signal) {
  const ports = rows.map(({ agent, dataSource, ifname }) => ({ agent, ifindex: dataSource, port: ifname }));
  const [links] = await Promise.all([linksAt(ports, true, signal), loadHostNames(ports.map((port) => port.agent))]);
  const isCurrent = period.to > serverTime() - polling.interval;
  await loadAttachedHosts(ports, signal, isCurrent);
  const peers = peersOf(links), ranks = new Map(ports.map((port, rank) => [keyOf(port), rank]));
  return ports.flatMap((port, rank) => {
    const peer = peers.get(keyOf(port)), peerRank = peer && ranks.get(keyOf(peer));
    if (peer && peerRank !== undefined && !peer.server) {
      const isServer = peers.get(keyOf(peer))?.server;
      if (isServer || peerRank < rank) return [];
    }
    const id = `${port.agent}/${port.ifindex}`, selection = { agent: port.agent, ports: id };
    return [{ ...rows[rank], from, to, id, title: locationText(port), selection, port, peer }];
  });
}

const [periodChoice, rankingChoice] = ['period', 'sort'].map((id) => choice(id, () => reload()));
const labelChoice = choice('by', () => reloadGroups());

const reload = refresh(byId('main'), async (signal) => {
  await loadServerTime(signal);
  const byLink = { sort: rankingChoice(rankings, 'utilization'), n: portsMax };
  const period = periodOf(periodChoice(periodChoices(), periodChoices()[0][0]));

  const recorded = await recordedPart(period, signal), isShortened = recorded.from > period.from;
  const ports = await usage(period, byLink, signal);
  shown = { period, recorded, links: await linkRows(ports, period, signal), groups: [] };
  linkTable.show(shown.links);
  reloadGroups();
  render(
    byId('summary'),
    `${utcText(recorded.from)} to ${utcText(recorded.to)} UTC`,
    isShortened && '; nothing earlier was recorded in this period',
    shown.links.some((row) => row.in.p95 === null) &&
      '. A percentile is missing where there are too few five-minute rates',
  );
  const csvPath = usagePath(period, { ...byLink, n: exportedMax }, 'csv');
  render(
    byId('links-note'),
    'growth is the mean of the second half minus that of the first · ',
    ports.truncated && 'some ports are missing · ',
    downloadLinks(`up to ${count(exportedMax)} ports`, period, { ...byLink, n: exportedMax }),
  );
  showCurl([['Ports', csvPath], ['By provider', usagePath(period, { groupBy: 'label.provider' }, 'csv')]]);
  const times = await forecasts(shown.links.map((row) => row.id), signal);
  shown.links = shown.links.map((row) => ({ ...row, reaches80: times.get(row.id) }));
  linkTable.show(shown.links);
}, polling);

/**
 * A scope of one customer asks for that bill, whatever other labels there are.
 * @param {import('../data/label-values.js').Label[]} labels
 */
function standardLabels(labels) {
  const ofPorts = labels.filter((label) => label.switches === 0 && label.name !== 'kind').map((label) => label.name);
  const inScope = labels.map((label) => label.name)
    .filter((label) => labelPrefix + label in scope && [...billedLabels, ...ofPorts].includes(label));
  return inScope.length > 0 ? inScope : billedLabels.filter((label) => ofPorts.includes(label));
}

/**
 * @param {string} label @param {Period} period @param {AbortSignal} signal
 * @returns {Promise<{rows: Row[], isLimitedToEdge: boolean}>}
 */
async function groupRows(label, period, signal) {
  const query = await sumsQuery(label, signal), { from, to } = period;
  const rows = (await usage(period, { ...query, n: groupsMax }, signal)).rows.map((row) => {
    const title = row.labels?.[label] ?? '', selection = { ...query, [labelPrefix + label]: literal(title) };
    return { ...row, from, to, id: `${label}=${title}`, label, title, selection };
  });
  return { rows, isLimitedToEdge: 'label.kind' in query };
}

/** @param {Period} period @param {AbortSignal} signal */
async function loadGroups(period, signal) {
  const labels = (await knownLabels(signal)).filter((label) => label.ports > 0);
  const standard = standardLabels(labels).join() || noLabel;
  const options = [...new Set([standard, ...labels.map((label) => label.name), noLabel])]
    .map((value) => [value, value === noLabel ? 'none' : new Intl.ListFormat('en-GB').format(value.split(','))]);
  const chosen = labelChoice(options, standard).split(',').filter((label) => label !== noLabel).slice(0, labelsMax);
  const groups = [];
  for (const label of chosen) groups.push(await groupRows(label, period, signal));
  const rows = groups.flatMap((group) => group.rows), isLimitedToEdge = groups.some((group) => group.isLimitedToEdge);
  render(
    byId('label-note'),
    chosen.length > 0 &&
      `${isLimitedToEdge ? 'host and external ports' : 'ports'} are added before the percentile is taken`,
    isLimitedToEdge && '; ports of unknown kind are left out',
    rows.some((row) => row.in.p95 === null) && '; some have too few five-minute rates for a percentile',
    groups.some((group) => group.rows.length === groupsMax) && `; the largest ${groupsMax} values`,
  );
  return rows;
}

const reloadGroups = refresh(byId('by-label'), async (signal) => {
  if (!shown) return;
  try {
    shown.groups = await loadGroups(shown.period, signal);
    groupTable.show(shown.groups);
  } finally {
    reloadTrend();
  }
}, dependent);

// The details of one row

const showDetails = usageDetails({ portsShown: 5 });

const reloadTrend = refresh(byId('trend'), async (signal) => {
  const row = selectedRow();
  byId('trend').hidden = !row;
  if (!shown || !row) return;
  render(byId('subject'), locationLinks(row.port) ?? name(row.id.replace('=', ' ')), statementLink(row));
  await showDetails(row, shown.period, shown.recorded, signal);
}, dependent);
