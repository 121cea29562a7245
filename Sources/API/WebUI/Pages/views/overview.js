// @ts-check
// The first page: what is wrong, who sends the traffic, and which links carry it.

import { count, counted, scaled } from '../format.js';
import { isPartial, showCurl } from '../frame.js';
import { get } from '../data/api.js';
import { currentProblems, keyOf } from '../data/fabric.js';
import { flowsPath, topFlows } from '../data/flows.js';
import { portMeans } from '../data/history.js';
import { eventsInRange, incompleteness, withIncidentSeverity } from '../data/incidents.js';
import { loadHostNames } from '../data/names.js';
import { neighborsOf } from '../data/neighbors.js';
import { range } from '../data/time-range.js';
import { pageURL, timelineURL } from '../data/urls.js';
import { collectorWatcher } from '../components/collector-notice.js';
import { locationColumn, table, utilizationColumn, wide } from '../components/columns.js';
import { byId, element, notice, render, verdict } from '../components/elements.js';
import { FlowPanel } from '../components/flow-panel.js';
import { incidentList } from '../components/incident-table.js';
import { problemTable } from '../components/problem-table.js';
import { refresh } from '../components/refresh.js';

/** @typedef {import('../data/fabric.js').End} End */

// Traffic

const talkersQuery = { keys: ['source'] };
const talkers = new FlowPanel({ label: 'Top talkers', chart: byId('chart'), table: byId('talkers') });
/**
 * The other scans of the history wait for the chart's, or for a moment if that is slow.
 * @type {PromiseWithResolvers<void>}
 */
const firstChart = Promise.withResolvers();
setTimeout(firstChart.resolve, 500);

refresh(byId('traffic'), async (signal) => {
  const result = await topFlows(talkersQuery, signal);
  const total = (/** @type {number} */ index) =>
    result.flows.reduce((sum, flow) => sum + (flow.points[index] ?? 0), result.other?.[index] ?? 0);
  const peak = Math.max(0, ...result.times.map((_, index) => total(index)));
  render(
    byId('traffic-note'),
    result.mode === 'dedup' ? 'by source, each packet counted once' : 'by source',
    peak > 0 && `; peak ${result.isLowerBound ? 'at least ' : ''}${scaled(peak, 'bit/s')}`,
  );
  render(byId('explore'), element('a', { href: pageURL('flows') }, 'conversations'));
  await talkers.show(result);
  firstChart.resolve();
  showCurl([
    ['Problems', 'fabric/problems/json'],
    ['Top talkers', flowsPath({ ...talkersQuery, mode: result.mode })],
    ['Busiest ports (in)', busiestPath('in')],
    ['Busiest ports (out)', busiestPath('out')],
  ]);
}, { interval: 5_000 });

// Problems

/** @type {Awaited<ReturnType<typeof currentProblems>>} */
let report;
const problems = problemTable(byId('problems'), {
  label: 'Problems',
  empty() {
    const { complete, coverage: { ports, links: linkCount } } = report;
    if (!complete || isPartial()) {
      return verdict(
        'warn',
        'The check is partial.',
        'Some shards are missing or warming up, so their switches were not checked.',
      );
    }
    if (ports === 0) return notice('Nothing to check.', 'No agent reports port counters.');
    return verdict(
      'good',
      'No problems found.',
      `Checked ${counted(ports, 'port')} and ${counted(linkCount, 'known link')}.`,
    );
  },
});
addEventListener('partialchange', () => report && problems.show(report.problems));

refresh(byId('current'), async (signal) => {
  report = await currentProblems(signal);
  report.problems = await withIncidentSeverity(report.problems, signal);
  problems.show(report.problems);
  render(
    byId('problem-count'),
    report.count > 0 && count(report.count),
    report.count > 0 && !report.complete && ', partial',
  );
  // In a fixed range, what happened then comes first.
  byId('findings').classList.toggle('past-first', !range.isLive);
}, { isTimed: false });

const incidents = incidentList(byId('incidents'), () => element('p', { class: 'muted' }, 'None were recorded.'));

refresh(byId('earlier'), async (signal) => {
  const events = await eventsInRange({}, signal);
  incidents.show(events.incidents);
  render(byId('timeline'), element('a', { href: timelineURL() }, 'timeline'));
  render(byId('incident-caveats'), incompleteness(events) || null);
});

const collectorNotice = collectorWatcher();
refresh(
  byId('collector'),
  async (signal) => render(byId('stage'), collectorNotice(await get('analyzer/json', {}, signal))),
  { isTimed: false },
);

// Busiest links

const linksMax = 10;
/** Many more than are listed, so that most of those have both directions. */
const rankedPortsMax = 500;

/** Twice as many ports as links, because a link has two. @param {string} direction */
function busiestPath(direction) {
  const columns = ['in', 'out'].map((one) =>
    one === direction ? `sort:if${one}utilization:-${2 * linksMax}` : `null:if${one}utilization`
  );
  return `table/ALL/${columns.join(',')},null:ifname/json`;
}

/** @param {AbortSignal} signal @returns {Promise<End[]>} */
async function busiestPorts(signal) {
  if (!range.isLive) {
    const ports = await portMeans('ALL', ['ifinutilization', 'ifoututilization'], signal, rankedPortsMax);
    return [...ports.values()].map(({ means, ...port }) => ({
      ...port,
      inUtilization: means.ifinutilization,
      outUtilization: means.ifoututilization,
    }));
  }
  /** @type {any[][][]} */
  const tables = await Promise.all(['in', 'out'].map((direction) => get(busiestPath(direction), {}, signal)));
  return tables.flat().map((cells) => {
    const { agent, dataSource } = cells.find(Boolean),
      [inUtilization, outUtilization, port] = cells.map((cell) => cell?.metricValue);
    return { agent, ifindex: dataSource, port, inUtilization, outUtilization };
  });
}

/** @type {import('../components/columns.js').Table<{port: End, peer?: End}>} */
const busiest = table(byId('ports'), {
  label: 'Busiest links',
  key: (row) => keyOf(row.port),
  columns: [
    locationColumn('Port', (row) => row.port),
    wide(locationColumn('Other end', (row) => row.peer)),
    utilizationColumn('In', (row) => row.port.inUtilization),
    utilizationColumn('Out', (row) => row.port.outUtilization),
  ],
  empty: () =>
    notice('No port utilization data.', 'Utilization requires two counter samples from a port with a known speed.'),
});

refresh(byId('links'), async (signal) => {
  await firstChart.promise;
  const load = (/** @type {End} */ port) => Math.max(port.inUtilization ?? 0, port.outUtilization ?? 0);
  const ports = [...new Map((await busiestPorts(signal)).map((port) => [keyOf(port), port])).values()].sort((a, b) =>
    load(b) - load(a)
  ).slice(0, 2 * linksMax);
  const [peers] = await Promise.all([neighborsOf(ports, signal), loadHostNames(ports.map((port) => port.agent))]);
  const listed = new Set();
  busiest.show(
    ports.flatMap((port) => {
      if (listed.has(keyOf(port))) return [];
      const peer = peers.get(keyOf(port)), own = peer && peers.get(keyOf(peer));
      listed.add(keyOf(port)).add(peer && keyOf(peer));
      // A server's cable is listed by its switch port.
      if (peer && own?.server) {
        return [{
          port: { ...peer, inUtilization: port.outUtilization, outUtilization: port.inUtilization },
          peer: own,
        }];
      }
      return [{ port, peer }];
    }).slice(0, linksMax),
  );
  render(byId('links-note'), range.isLive ? 'latest poll' : 'mean of the range');
});
