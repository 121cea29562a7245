// @ts-check
// One link: both ends and their LAG members, with status over time, errors, PFC and optical power.

import { name } from '../dom.js';
import { counted, dateTime, isNumber, nothing, percent, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { isIP } from '../data/addresses.js';
import { withQuery } from '../data/api.js';
import { keyOf, statusOf } from '../data/fabric.js';
import { portHistory } from '../data/history.js';
import { eventsInRange, setBandScope } from '../data/incidents.js';
import { linkAt, statusInRange } from '../data/link.js';
import { isPort, pageURL, parameter } from '../data/urls.js';
import { locationColumn, numberColumn, table, utilizationColumn, viewColumn, wide } from '../components/columns.js';
import { badge, byId, element, muted, notice, render, sentence, setTitle, verdict } from '../components/elements.js';
import { incidentList } from '../components/incident-table.js';
import { locationLinks, locationText, nodeText, statusBadge } from '../components/mentions.js';
import { RangeChart } from '../components/range-chart.js';
import { refresh } from '../components/refresh.js';
import { spanBars } from '../components/spans.js';

/** @typedef {import('../data/link.js').LinkDetails} LinkDetails */
/** @typedef {import('../data/link.js').Port} Port */
/** @typedef {import('../data/link.js').Power} Power */
/** @typedef {import('../data/link.js').Lane & {port: Port, isLow: {rx: boolean, tx: boolean}}} LaneRow */
/**
 * @typedef {{port: Port, timeline: import('../data/history.js').Timeline, series:
 *   import('../data/history.js').PortSeries[]}} Recorded
 */

const agent = parameter('agent'), ifindex = parameter('ifindex');
const counters = ['ifinerrors', 'ifouterrors', 'ifindiscards', 'ifoutdiscards'];

/** @param {(number | null | undefined)[]} values */
const sum = (values) => values.some(isNumber) ? values.map((value) => value ?? 0).reduce((a, b) => a + b) : null;
/** @param {string} title @param {string[]} metrics */
const rateColumn = (title, ...metrics) =>
  numberColumn(title, (/** @type {Port} */ port) => sum(metrics.map((metric) => port.metrics?.[metric])));

/** @type {import('../components/columns.js').Table<Port>} */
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
    utilizationColumn('In', (port) => port.metrics?.ifinutilization),
    utilizationColumn('Out', (port) => port.metrics?.ifoututilization),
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
const powerText = (power) => power?.microwatts === 0 ? 'no light' : dBm(power?.dBm);
/** @param {string} title @param {'rx' | 'tx'} side */
const powerColumn = (title, side) => ({
  ...numberColumn(title, (/** @type {LaneRow} */ row) => row[side]?.dBm, dBm, 'dBm'),
  /** @param {HTMLElement} cell @param {LaneRow} row */
  paint: (cell, row) =>
    render(cell, row.isLow[side] ? badge(`${powerText(row[side])}, low`, 'bad') : powerText(row[side])),
});

/** @type {import('../components/columns.js').Table<LaneRow>} */
const laneTable = table(byId('lanes'), {
  label: 'Optical lanes',
  key: (row) => `${keyOf(row.port)} ${row.lane}`,
  limit: 16,
  empty: () => notice('No optical data.', 'The cable is copper, or the agents do not export optical counters.'),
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

/** @type {import('../components/columns.js').Table<Recorded>} */
const statusTable = table(byId('status-table'), {
  label: 'Status over time',
  key: (row) => keyOf(row.port),
  columns: [
    locationColumn('Port', (row) => row.port),
    viewColumn('Status', (row) => recordedStatus(row), (row) => statusBadge(recordedStatus(row))),
    viewColumn('In the time range', undefined, statusBars),
  ],
});
const chart = new RangeChart(byId('chart'), 'Errors and discards', (value) => scaled(value, '/s'));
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
  const lines = ends.flatMap((end) =>
    ['errors', 'discards'].map((counter) => {
      const series = rows.filter((row) => end.ports.includes(row.port)).flatMap((row) => row.series).filter((one) =>
        one.metricName.endsWith(counter)
      );
      return {
        label: `${counter} at ${nodeText(end)}`,
        kind: 'line',
        values: timeline.times.map((_, index) => sum(series.map((one) => one.points[index]))),
      };
    })
  ).map((line, index) => ({ ...line, colour: `--c${index}` }));
  chart.show(timeline, lines, {
    metrics: counters,
    agents: agent,
    ifindex: members,
    flows: { keys: [], agents: agent, filter: `inputifindex=${members}|outputifindex=${members}` },
  });
  render(
    byId('legend'),
    lines.map(({ label }, index) => element('span', {}, element('span', { class: `swatch c${index}` }), name(label))),
  );
  return rows;
}

/** @param {LinkDetails} link @param {import('../data/incidents.js').Events} events @param {Recorded[]} recorded */
function conclusion({ ends, problems }, { incidents, complete }, recorded) {
  const [worst, ...others] = problems.filter((problem) => problem.severity !== 'info'),
    silent = ends.find((end) => end.silent),
    status = statusOf({ name: '', ends });
  if (worst) {
    return verdict(
      worst.severity === 'critical' ? 'bad' : 'warn',
      worst.summary,
      others.map((problem) => element('div', {}, sentence(problem.summary))),
    );
  }
  if (silent) return verdict('warn', `The state of this link is unknown, because ${nodeText(silent)} is silent.`);
  if (status !== 'up') return verdict(status === 'down' ? 'bad' : '', `The status of this link is ${status}.`);
  const down = ends.flatMap((end) => end.ports).find((port) => port.status === 'down');
  if (down) return verdict('warn', `The LAG is up, but its member ${locationText(down)} is down.`);
  const ports = ends.flatMap((end) => end.ports), standby = ports.find((port) => port.distributing === false);
  if (standby) return verdict('', `The LAG is up, but its member ${locationText(standby)} is not distributing.`);
  const incidentCount = incidents.filter((incident) => incident.location?.agent).length,
    wasDown = recorded.some((row) => recordedStatus(row).includes('down'));
  const hadErrors = recorded.some((row) =>
    row.series.some((series) => series.metricName.endsWith('errors') && Number(series.max) > 0)
  );
  const missing = [
    ports.some((port) => !isNumber(port.metrics?.ifinerrors)) && 'errors, which are not reported',
    !complete && 'stored incidents',
    (recorded.length === 0 || recorded.some((row) => recordedStatus(row).includes('unknown')) ||
      incidents.length > incidentCount) && 'time without counters',
  ].filter(Boolean);
  const limits = ends.map((end) =>
    Math.min(...(end.received ?? []).map((window) => window.detectablePercent ?? Infinity))
  );
  const unchecked = [
    ...missing,
    ends.length < 2 && 'the other end, which is unknown or not monitored',
    !ends.some((end) => end.ports.some((port) => port.lanes?.length)) && 'optics',
    limits.every(Number.isFinite) ? `silent loss below ${percent(Math.max(...limits))}` : 'silent loss',
  ].filter(Boolean).join('; ');
  const past = wasDown
    ? (ends[0].lag ? 'had a member that was down' : 'was down')
    : incidentCount > 0
    ? `had ${counted(incidentCount, 'incident')}`
    : hadErrors && 'had errors';
  return verdict(
    past ? 'warn' : missing.length > 0 ? '' : 'good',
    past ? `This link ${past} in this time range. It has no problem now.` : 'No problem found on this link.',
    `Not checked: ${unchecked}.`,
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
    return { ...lane, port, isLow: { rx, tx } };
  });

/** Faulty lanes come first, then the dimmest. @param {LaneRow} row */
const laneRank = ({ isLow, rx }) => isLow.rx || isLow.tx ? -1 : rx?.microwatts ?? 0;

refresh(byId('link'), async (signal) => {
  const link = isIP(agent) && isPort(ifindex) ? await linkAt(agent, ifindex, signal) : null;
  byId('details').hidden = !link;
  if (!link) {
    return render(
      byId('verdict'),
      notice(
        'This link is unknown.',
        'Choose one on the ',
        element('a', { href: pageURL('topology') }, 'Topology'),
        ' page.',
      ),
    );
  }
  const [near, far] = link.ends,
    scope = { agent, ifindex: [...new Set([near, ...near.ports].flatMap((port) => port.ifindex ?? []))] };
  setBandScope(scope);
  setTitle(link.ends.map(locationText).join(' – '));
  render(byId('title'), locationLinks(near), far && [' – ', locationLinks(far)]);
  render(byId('subtitle'), near.lag && `LAG with ${counted(near.ports.length, 'member')}`);
  // The last values of a silent switch are not current.
  const ports = link.ends.flatMap((end) =>
    end.ports.map((port) => end.silent ? { ...port, status: 'unknown', metrics: {}, lanes: [] } : port)
  );
  portTable.show(ports);
  laneTable.show(ports.flatMap((port) => lanesOf(link, port)).sort((a, b) => laneRank(a) - laneRank(b)));
  const [events, recorded] = await Promise.all([eventsInRange(scope, signal), showRecorded(link, signal)]),
    { incidents } = events;
  byId('incidents').hidden = incidents.length === 0;
  incidentTable.show(incidents);
  render(byId('verdict'), conclusion(link, events, recorded));
}, { interval: 5_000, isTimed: false });
showCurl([['Link', withQuery('fabric/link/json', { agent, ifindex })]]);
