// @ts-check
// Which links need upgrading, and what each provider or customer has used in a billing period.

import { write } from '../address.js';
import { TimeChart } from '../chart.js';
import { name } from '../dom.js';
import { count, dateTime, duration, nothing, percent, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { keyOf, linksAt, peersOf } from '../data/fabric.js';
import { loadServerTime } from '../data/incidents.js';
import { knownLabels } from '../data/label-values.js';
import { loadHostNames } from '../data/names.js';
import { labelPrefix, scope } from '../data/scope.js';
import { serverTime } from '../data/time-range.js';
import { parameter } from '../data/urls.js';
import {
  csvURL,
  forecasts,
  larger,
  periodChoices,
  periodOf,
  recordedPart,
  slot,
  stepFor,
  usage,
  usagePath,
  utcText,
} from '../data/usage.js';
import { billedPorts } from '../components/billed-ports.js';
import { choice } from '../components/choice.js';
import {
  exported,
  numberColumn,
  sentenceColumn,
  table,
  timeColumn,
  utilizationColumn,
  viewColumn,
  wide,
} from '../components/columns.js';
import {
  badge,
  button,
  byId,
  element,
  figure,
  link,
  notice,
  render,
  sentence,
  verdict,
} from '../components/elements.js';
import { legendEntry } from '../components/heat-map.js';
import { locationLinks, locationText } from '../components/mentions.js';
import { loadAttachedHosts, otherEndColumn } from '../components/other-end.js';
import { refresh } from '../components/refresh.js';

/** @typedef {import('../data/usage.js').Usage} Usage */
/** @typedef {import('../data/usage.js').Period} Period */
/**
 * `selection` has the parameters that request only this row.
 * @typedef {import('../data/usage.js').Row & import('../data/time-range.js').Interval & {id: string, title: string,
 *   selection: import('../data/api.js').Parameters, port?: import('../data/fabric.js').End, peer?:
 *   import('../data/fabric.js').End}} Row
 */
/** @typedef {import('../components/columns.js').Column<Row>} Column */

const portsMax = 100, groupsMax = 500, exportedMax = 10_000;
/** The polls of the last seconds are always missing. */
const completeCoverage = 0.98;
const billedLabels = ['provider', 'customer', 'tenant'], noLabel = '-';
const rankings = [['utilization'], ['p95', '95th percentile'], ['growth'], ['bytes', 'volume']];
const directions = /** @type {const} */ (['in', 'out']);
/** The figures change with each five-minute rate. */
const polling = { interval: 300_000, isTimed: false };
/** For the parts that are loaded again after the links. */
const dependent = { ...polling, interval: 10 * polling.interval };

const rateText = (/** @type {number | null} */ rate) => scaled(rate, 'bit/s');
const volumeText = (/** @type {number | null} */ bytes) => scaled(bytes, 'B');
/** @param {number | null} change @param {(size: number) => string} format */
const signed = (change, format) => change === null ? nothing : `${change < 0 ? '−' : '+'}${format(Math.abs(change))}`;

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
    wide(numberColumn('Ports', (row) => row.ports, count)),
    ...figureColumns,
    viewColumn('', undefined, (row) => row.warnings?.length ? badge('check', 'warn') : ''),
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

/** Each link once, and a server's by its switch port. @param {Usage} result @param {AbortSignal} signal */
async function linkRows({ rows, from, to }, signal) {
  const ports = rows.map(({ agent, dataSource, ifname }) => ({ agent, ifindex: dataSource, port: ifname }));
  const [links] = await Promise.all([linksAt(ports, true, signal), loadHostNames(ports.map((port) => port.agent))]);
  await loadAttachedHosts(ports, signal);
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
  shown = { period, recorded, links: await linkRows(ports, signal), groups: [] };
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
    link(`CSV of up to ${count(exportedMax)} ports`, csvURL(period, { ...byLink, n: exportedMax })),
  );
  showCurl([['Ports', csvPath], ['By provider', usagePath(period, { groupBy: 'label.provider' }, 'csv')]]);
  const times = await forecasts(shown.links.map((row) => row.id), signal);
  shown.links = shown.links.map((row) => ({ ...row, reaches80: times.get(row.id) }));
  linkTable.show(shown.links);
}, polling);

/** @param {import('../data/time-range.js').Interval} interval @param {AbortSignal} signal @returns {Promise<Row[]>} */
async function groupRows(interval, signal) {
  const labels = (await knownLabels(signal)).filter((label) => label.ports > 0);
  const ofPorts = labels.filter((label) => label.switches === 0).map((label) => label.name);
  const standard = billedLabels.find((label) => ofPorts.includes(label)) ?? noLabel;
  const label = labelChoice([[noLabel, 'none'], ...labels.map((one) => one.name)], standard);
  render(byId('label-note'));
  if (label === noLabel) return [];
  // All ports inherit the label of a switch, and their sum would count a packet at each hop.
  const isLimitedToEdge = !ofPorts.includes(label) && !('label.kind' in scope), groupBy = labelPrefix + label;
  const query = { groupBy, ...isLimitedToEdge && { 'label.kind': ['host', 'external'] } };
  const { rows } = await usage(interval, { ...query, n: groupsMax }, signal);
  render(
    byId('label-note'),
    `${isLimitedToEdge ? 'host and external ports' : 'ports'} are added before the percentile is taken`,
    isLimitedToEdge && '; ports of unknown kind are left out',
    rows.some((row) => row.in.p95 === null) && '; some have too few five-minute rates for a percentile',
    rows.length === groupsMax && `; the largest ${groupsMax} values`,
  );
  return rows.map((row) => {
    const title = row.labels?.[label] ?? '';
    return {
      ...row,
      from: interval.from,
      to: interval.to,
      id: `${label}=${title}`,
      title,
      selection: { ...query, [groupBy]: title },
    };
  });
}

const reloadGroups = refresh(byId('by-label'), async (signal) => {
  if (!shown) return;
  try {
    shown.groups = await groupRows(shown.period, signal);
    groupTable.show(shown.groups);
  } finally {
    reloadTrend();
  }
}, dependent);

// The chart of one row

const chart = new TimeChart(byId('chart'), { label: 'Usage', format: rateText, time: dateTime });
const showPorts = billedPorts(byId('billed-ports'), byId('downloads'));

/** @param {Row} row @param {import('../data/usage.js').Row | undefined} previous */
function showFigures(row, previous) {
  const p95 = larger(row, 'p95'), earlier = larger(previous, 'p95');
  const coverage = previous && element('small', {}, ` ${Math.round(100 * previous.coverage)} % covered`);
  render(
    byId('figures'),
    figure('95th percentile', rateText(p95)),
    figure('Coverage of the period', percent(100 * row.coverage), row.coverage < completeCoverage ? 'warn' : ''),
    figure('Previous period', [rateText(earlier), coverage]),
    figure('Change', signed(p95 !== null && earlier ? 100 * (p95 / earlier - 1) : null, percent)),
    directions.map((way) => figure(`Volume ${way}`, volumeText(row[way].bytes))),
  );
}

/**
 * Each step at its start and end, so that it is drawn level. As in the percentile, a brief part of five minutes does
 * not count.
 * @param {import('../data/usage.js').Row | undefined} row
 */
const drawnSteps = (row) =>
  (row?.steps ?? []).filter(({ from, to, coverage }) => coverage * (to - from) > slot / 2)
    .flatMap((step) => [{ ...step, time: step.from }, { ...step, time: step.to - 1 }]);

const reloadTrend = refresh(byId('trend'), async (signal) => {
  const row = selectedRow();
  byId('trend').hidden = !row;
  if (!shown || !row) return;
  const { period, recorded } = shown, step = stepFor(recorded);
  /** A label's value may contain a wildcard. @param {Usage} result */
  const own = ({ rows }) => rows.find(({ labels }) => JSON.stringify(labels) === JSON.stringify(row.labels));
  const current = await usage(recorded, { ...row.selection, step }, signal);
  const steps = drawnSteps(own(current));
  const previousStep = Math.max(step, stepFor(period.previous));
  const previous = own(await usage(period.previous, { ...row.selection, step: previousStep }, signal));

  const times = steps.map(({ time }) => time);
  const billed = (row.in.p95 ?? 0) >= (row.out.p95 ?? 0) ? 'in' : 'out';
  const earlier = times.map((time) =>
    previous?.steps?.[Math.floor((time - period.from) / previousStep)]?.[billed].mean ?? null
  );
  const series = [
    { label: 'in', kind: 'area', colour: '--band', values: steps.map((one) => one.in.mean) },
    { label: 'out', kind: 'line', colour: '--c2', values: steps.map((one) => one.out.mean) },
    { label: `previous period, ${billed}`, kind: 'line', colour: '--other', values: earlier },
    { label: '95th percentile', kind: 'line', colour: '--c1', isRule: true, values: times.map(() => row[billed].p95) },
  ].filter(({ values }) => values.some((value) => value !== null));
  chart.gap = step;
  chart.show({ times, series, gaps: current.gaps, start: times[0] ?? recorded.from, end: times.at(-1) ?? recorded.to });
  render(byId('legend'), series.map(({ colour, label }) => legendEntry(colour.slice('--'.length), label)));
  render(
    byId('subject'),
    locationLinks(row.port) ?? name(row.id.replace('=', ' ')),
    element('small', {}, `means of ${duration(step)}; the percentile is that of five-minute rates`),
  );
  showFigures(row, previous);
  const warnings = (row.warnings ?? []).map((text) => element('div', {}, sentence(text)));
  render(byId('bill-warnings'), warnings.length > 0 && verdict('warn', 'Check before billing', warnings));
  await showPorts(period, row.selection, signal);
}, dependent);
