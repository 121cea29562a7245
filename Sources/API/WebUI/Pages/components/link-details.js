// @ts-check
// The link of the port page: both ends and their LAG members, with status over time, errors, PFC and optical power.

import { name } from '../dom.js';
import { counted, dateTime, isNumber, nothing, percent, scaled } from '../format.js';
import { get } from '../data/api.js';
import { keyOf, statusOf } from '../data/fabric.js';
import { portHistory } from '../data/history.js';
import { loadHostsOf } from '../data/hosts.js';
import { eventsInRange, setBandScope } from '../data/incidents.js';
import { linkAt, statusInRange, utilization } from '../data/link.js';
import { range } from '../data/time-range.js';
import { parameter } from '../data/urls.js';
import { locationColumn, numberColumn, table, utilizationColumn, viewColumn, wide } from './columns.js';
import { badge, byId, element, muted, render, verdict } from './elements.js';
import { findingList } from './finding-list.js';
import { incidentList } from './incident-table.js';
import { diagnosis, isDark } from './link-diagnosis.js';
import { locationLinks, locationText, nodeText, statusBadge } from './mentions.js';
import { RangeChart } from './range-chart.js';
import { refresh } from './refresh.js';
import { spanBars } from './spans.js';

/** @typedef {import('../data/link.js').LinkDetails} LinkDetails */
/** @typedef {import('../data/link.js').Port} Port */
/** @typedef {import('../data/link.js').Power} Power */
/** @typedef {import('../data/link.js').Lane & {port: Port, isLow: {rx: boolean, tx: boolean}}} LaneRow */
/**
 * @typedef {{port: Port, timeline: import('../data/history.js').Timeline, series:
 *   import('../data/history.js').PortSeries[]}} Recorded
 */

const agent = parameter('agent'), ifindex = parameter('ifindex');
/** The labels of the chart's lines, by the ending of their metrics. */
const nearLines = {
  ifindiscards: 'input discards',
  ifoutdiscards: 'output discards',
  ifinerrors: 'input errors',
  ifouterrors: 'output errors',
};
const farLines = { discards: 'discards', errors: 'errors' };
const counters = Object.keys(nearLines);
const polledKinds = ['discards', 'errors', 'saturation'];

/** @param {(number | null | undefined)[]} values */
const sum = (values) => values.some(isNumber) ? values.map((value) => value ?? 0).reduce((a, b) => a + b) : null;
/** @param {string} title @param {string[]} metrics */
const rateColumn = (title, ...metrics) =>
  numberColumn(title, (/** @type {Port} */ port) => sum(metrics.map((metric) => port.metrics?.[metric])));

/** @type {import('./columns.js').Table<Port>} */
const portTable = table(byId('ports'), {
  label: 'Ports',
  key: keyOf,
  columns: [
    locationColumn('Port', (port) => port),
    viewColumn(
      'Status now',
      (port) => port.status ?? 'unknown',
      (port) => [
        statusBadge(port.status),
        port.status === 'up' && port.distributing === false && muted(' not distributing'),
      ],
    ),
    wide(numberColumn('Speed', (port) => port.speed || null, (speed) => scaled(speed, 'bit/s'), 'bit/s')),
    utilizationColumn('In', (port) => utilization(port, 'in')),
    utilizationColumn('Out', (port) => utilization(port, 'out')),
    rateColumn('Errors/s', 'ifinerrors', 'ifouterrors'),
    wide(rateColumn('FCS errors/s', 'eth_fcserrors')),
    rateColumn('Discards/s', 'ifindiscards', 'ifoutdiscards'),
    rateColumn('PFC requests/s', 'pfc_requests'),
    rateColumn('PFC indications/s', 'pfc_indications'),
  ],
});

/** @param {number | undefined} value */
const dBm = (value) => value === undefined ? nothing : `${value.toFixed(1).replace('-', '−')} dBm`;
/** @param {Power | undefined} power */
const powerText = (power) => isDark(power) ? 'no light' : dBm(power?.dBm);
/** @param {string} title @param {'rx' | 'tx'} side */
const powerColumn = (title, side) => ({
  ...numberColumn(title, (/** @type {LaneRow} */ row) => row[side]?.dBm, dBm, 'dBm'),
  /** @param {HTMLElement} cell @param {LaneRow} row */
  paint(cell, row) {
    const text = powerText(row[side]);
    const label = isDark(row[side]) ? text : `${text}, low`;
    render(cell, row.isLow[side] ? badge(label, 'bad') : text);
  },
});

/** @type {import('./columns.js').Table<LaneRow>} */
const laneTable = table(byId('lanes'), {
  label: 'Optical lanes',
  key: (row) => `${keyOf(row.port)} ${row.lane}`,
  limit: 16,
  columns: [
    locationColumn('Port', (row) => row.port),
    numberColumn('Lane', (row) => row.lane),
    powerColumn('Receive', 'rx'),
    wide(numberColumn('Minimum', (row) => row.rx?.minDBm, dBm, 'dBm')),
    wide(numberColumn('Maximum', (row) => row.rx?.maxDBm, dBm, 'dBm')),
    powerColumn('Transmit', 'tx'),
    wide(numberColumn('Bias', (row) => row.biasMicroamps, (value) => scaled(value / 1_000, 'mA'), 'µA')),
    wide(
      numberColumn(
        'Temperature',
        (row) => row.port.metrics?.opt_module_temperature,
        (value) => scaled(value, '°C'),
        '°C',
      ),
    ),
  ],
});

/** @param {Recorded} row */
const statusSeries = ({ series }) => series.find((one) => one.metricName.endsWith('ifoperstatus'));

/** @param {Recorded} row */
const recordedStatus = (row) => statusInRange(statusSeries(row), row.timeline);

/** @param {Recorded} row */
function statusBars(row) {
  const { from, step } = row.timeline;
  const spans = (statusSeries(row)?.points ?? []).flatMap((up, index) =>
    up === null ? [] : { from: from + index * step, to: from + (index + 1) * step, kind: up < 1 ? 'down' : 'up' }
  );
  const down = spans.filter((span) => span.kind === 'down');
  return spanBars(
    row.timeline,
    spans,
    down.length > 0
      ? `Down between ${dateTime(down[0].from)} and ${dateTime(down[down.length - 1].to)}`
      : 'No outage was recorded',
  );
}

/** @type {import('./columns.js').Table<Recorded>} */
const statusTable = table(byId('status-table'), {
  label: 'Status over time',
  key: (row) => keyOf(row.port),
  columns: [
    locationColumn('Port', (row) => row.port),
    viewColumn('Status', (row) => recordedStatus(row), (row) => statusBadge(recordedStatus(row))),
    viewColumn('In the time range', undefined, statusBars),
  ],
});
const chart = new RangeChart(byId('errors-chart'), 'Errors and discards', (value) => scaled(value, '/s'));
const incidentTable = incidentList(byId('incidents').appendChild(element('div')));

/** @param {LinkDetails} link @param {AbortSignal} signal @returns {Promise<Recorded[]>} */
async function showRecorded({ ends }, signal) {
  /** @type {Recorded[]} */
  const rows = [];
  // One at a time, because the server limits concurrent history queries.
  for (const port of ends.flatMap((end) => end.ports)) {
    const timeline = await portHistory(
      port.agent ?? '',
      ['ifoperstatus', ...counters].map((metric) => `${port.ifindex}.${metric}`),
      {},
      signal,
    );
    if (timeline) rows.push({ port, timeline, series: timeline.series });
  }
  byId('recorded').hidden = rows.length === 0;
  if (rows.length === 0) return rows;
  statusTable.show(rows);
  const [{ timeline }] = rows, members = ends[0].ports.map((port) => port.ifindex).join(',');
  const lag = ends[0].ports[0]?.lagIfindex, named = lag ? `${members},${lag}` : members;
  const lines = ends.flatMap((end) =>
    Object.entries(end === ends[0] ? nearLines : farLines).map(([counter, label]) => {
      const series = rows.filter((row) => end.ports.includes(row.port)).flatMap((row) => row.series).filter((one) =>
        one.metricName.endsWith(counter)
      );
      return {
        label: end === ends[0] ? label : `${label} at ${nodeText(end)}`,
        kind: 'line',
        values: timeline.times.map((_, index) => sum(series.map((one) => one.points[index]))),
      };
    })
  ).map((line, index) => ({ ...line, colour: `--c${index}` }));
  chart.show(timeline, lines, {
    metrics: counters,
    agents: agent,
    ifindex: members,
    peer: ends[1] && { agent: ends[1].ports[0]?.agent, ifindex: ends[1].ports.map((port) => port.ifindex).join(',') },
    flows: { keys: [], agents: agent, filter: `inputifindex=${named}|outputifindex=${named}` },
  });
  render(
    byId('errors-legend'),
    lines.map(({ label }, index) => element('span', {}, element('span', { class: `swatch c${index}` }), name(label))),
  );
  return rows;
}

/** @typedef {Partial<import('./finding-list.js').Direction> & {detectableLossPercent?: number}} Checks */

/** @type {{range: string, checks: Checks} | undefined} */
let lastChecks;

/** The same as on the Path page. Without `findings`, they could not run. @param {AbortSignal} signal */
async function checksInRange(signal) {
  const times = JSON.stringify(range.parameters);
  if (!range.isLive && lastChecks?.range === times && lastChecks.checks.findings) return lastChecks.checks;
  /** @type {Checks} */
  const checks = await get('fabric/link/json', { agent, ifindex, ...range.parameters }, signal).catch(() => ({}));
  signal.throwIfAborted();
  await loadHostsOf((checks.findings ?? []).flatMap((finding) => finding.flows ?? []));
  lastChecks = { range: times, checks };
  return checks;
}

/**
 * @param {LinkDetails} link @param {import('../data/incidents.js').Events} events @param {Recorded[]} recorded
 * @param {Checks} checks
 */
function conclusion({ ends, problems }, { incidents, complete }, recorded, checks) {
  const findingCount = checks.findings?.length ?? 0;
  const fault = diagnosis({ ends, problems }, incidents);
  if (fault) return fault;
  const silent = ends.find((end) => end.silent), status = statusOf({ name: '', ends });
  if (silent) return verdict('warn', `The state of this link is unknown, because ${nodeText(silent)} is silent.`);
  if (status !== 'up') return verdict(status === 'down' ? 'bad' : '', `The status of this link is ${status}.`);
  const down = ends.flatMap((end) => end.ports).find((port) => port.status === 'down');
  if (down) return verdict('warn', `The LAG is up, but its member ${locationText(down)} is down.`);
  const ports = ends.flatMap((end) => end.ports), standby = ports.find((port) => port.distributing === false);
  if (standby) return verdict('', `The LAG is up, but its member ${locationText(standby)} is not distributing.`);
  const incidentCount = incidents.filter(({ location, severity }) => location?.agent && severity !== 'info').length,
    wasDown = recorded.some((row) => recordedStatus(row).includes('down'));
  const hadErrors = recorded.some((row) =>
    row.series.some((series) => series.metricName.endsWith('errors') && Number(series.max) > 0)
  );
  const missing = [
    ports.some((port) => !isNumber(port.metrics?.ifinerrors)) && 'errors, which are not reported',
    !complete && 'stored incidents',
    !checks.findings && 'past congestion',
    (recorded.length === 0 || recorded.some((row) => recordedStatus(row).includes('unknown')) ||
      incidents.some((incident) => !incident.location?.agent)) && 'time without counters',
  ].filter(Boolean);
  const limit = checks.detectableLossPercent, hasLoss = checks.findings?.some(({ kind }) => kind === 'silent_loss');
  const unchecked = [
    ...missing,
    ends.length < 2 && 'the other end, which is unknown or not monitored',
    !ends.some((end) => end.ports.some((port) => port.lanes?.length)) && 'optics',
    !hasLoss && (limit ? `silent loss below ${percent(limit)}` : 'silent loss'),
  ].filter(Boolean).join('; ');
  const past = wasDown && (ends[0].lag ? 'had a member that was down' : 'was down') ||
    incidentCount > 0 && `had ${counted(incidentCount, 'incident')}` ||
    hadErrors && 'had errors' ||
    findingCount > 0 && `had ${counted(findingCount, 'problem')}`;
  const isLossUnknown = !limit && ends.filter((end) => !end.server).length > 1;
  // Only problems of the severity `info` are left.
  const notice = checks.status === 'unknown' && 'The checks of this link are inconclusive' ||
    problems[0]?.summary ||
    (incidents.some(({ location }) => location?.agent) && 'This link had an informational incident in this time range');
  const now = problems.length > 0 ? `${problems[0].summary}.` : 'It has no problem now.';
  return verdict(
    past ? 'warn' : notice || isLossUnknown || missing.length > 0 ? '' : 'good',
    past ? `This link ${past} in this time range. ${now}` : `${notice || 'No problem found on this link'}.`,
    unchecked && `Not checked: ${unchecked}.`,
    (checks.unchecked ?? []).map((text) => ` ${text}.`).join(''),
  );
}

/**
 * The server's checks know which lanes belong to a breakout.
 * @param {LinkDetails} link
 * @param {Port} port
 * @returns {LaneRow[]}
 */
const lanesOf = ({ problems }, port) =>
  (port.lanes ?? []).map((lane) => {
    const [rx, tx] = [':in', ':out'].map((direction) =>
      problems.some(({ id, kind, location, evidence }) =>
        kind === 'optical_power' && id.endsWith(direction) && keyOf(location) === keyOf(port) &&
        evidence?.lane === lane.lane
      )
    );
    // The server does not check the lanes of a port that is down.
    const isDown = port.status === 'down';
    return { ...lane, port, isLow: { rx: rx || isDown && isDark(lane.rx), tx: tx || isDown && isDark(lane.tx) } };
  });

/** Faulty lanes come first, then the dimmest. @param {LaneRow} row */
const laneRank = ({ isLow, rx }) => isLow.rx || isLow.tx ? -1 : rx?.microwatts ?? 0;

/**
 * An open incident states its latest poll, which may have only the end of a burst. A finding states the highest one.
 * @param {import('../data/incidents.js').Incident} incident @param {import('./finding-list.js').Finding[]} findings
 */
function withRecordedPeak(incident, findings) {
  const stated = incident.symptoms?.find(({ summary }) => summary && incident.summary.endsWith(summary));
  if (!stated || !polledKinds.includes(stated.kind)) return incident;
  const own = findings.filter((finding) =>
    finding.incident === incident.id && finding.kind === stated.kind &&
    keyOf(finding.location) === keyOf(stated.location ?? {})
  );
  // Each direction has a finding, and that of a repeated fault may have the peak of another incident.
  const isShared = own[0]?.occurrences?.some((occurrence) => occurrence.incident !== incident.id);
  if (own.length !== 1 || isShared) return incident;
  return { ...incident, summary: incident.summary.slice(0, -stated.summary.length) + own[0].summary };
}

/** @param {AbortSignal} signal */
async function update(signal) {
  const known = await linkAt(agent, ifindex, signal);
  /** A port that is no longer reported still has its history. @type {LinkDetails} */
  const link = known ?? { ends: [{ agent, ifindex, ports: [{ agent, ifindex }] }], problems: [] };
  byId('ends').hidden = !known;
  const [near, far] = link.ends,
    scope = { agent, ifindex: [...new Set([near, ...near.ports].flatMap((port) => port.ifindex ?? []))] };
  setBandScope(scope);
  const members = near.lag && `LAG with ${counted(near.ports.length, 'member')}`;
  render(
    byId('link-name'),
    locationLinks(near),
    far && [' – ', locationLinks(far)],
    members && ` · ${members}`,
    ' · latest poll',
  );
  render(byId('errors-note'), near.lag && 'of all members');
  // The last values of a silent switch are not current.
  const ports = link.ends.flatMap((end) =>
    end.ports.map((port) => end.silent ? { ...port, status: 'unknown', metrics: {}, lanes: [] } : port)
  );
  portTable.show(ports);
  byId('optics').hidden = !ports.some((port) => port.lanes?.length);
  laneTable.show(ports.flatMap((port) => lanesOf(link, port)).sort((a, b) => laneRank(a) - laneRank(b)));
  const withSymptoms = { ...scope, brief: false };
  const [events, recorded] = await Promise.all([eventsInRange(withSymptoms, signal), showRecorded(link, signal)]),
    { incidents } = events;
  const checks = known ? await checksInRange(signal) : {}, { findings = [] } = checks;
  byId('incidents').hidden = incidents.length === 0;
  incidentTable.show(incidents.map((incident) => withRecordedPeak(incident, findings)));
  // The others are in the list of incidents.
  const unlisted = findings.filter((finding) => finding.flows || !finding.incident);
  render(byId('verdict'), conclusion(link, events, recorded, checks), findingList(unlisted));
}

export const showLink = () => refresh(byId('link'), update, { interval: 5_000, isTimed: false });
