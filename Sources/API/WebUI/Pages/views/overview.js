// @ts-check
// The first page: what is wrong, who sends the traffic, and which links carry it.

import { duration, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { get } from '../data/api.js';
import { loadAttackLocations } from '../data/attack-locations.js';
import { cachedPorts } from '../data/cached-counters.js';
import { currentProblems, keyOf, portMeans } from '../data/fabric.js';
import { flowsPath, topFlows, totalPoints } from '../data/flows.js';
import { eventsInRange, isOfJob } from '../data/incidents.js';
import { knownLabels } from '../data/label-values.js';
import { neighborsOf } from '../data/neighbors.js';
import { peakOf } from '../data/point-error.js';
import { hasScope } from '../data/scope.js';
import { range } from '../data/time-range.js';
import { pageURL } from '../data/urls.js';
import { collectorWatcher } from '../components/collector-notice.js';
import { locationColumn, table, utilizationColumn, wide } from '../components/columns.js';
import { currentVerdict } from '../components/current-verdict.js';
import { showDemoTips } from '../components/demo-tips.js';
import { byId, element, notice, render, verdict } from '../components/elements.js';
import { errorText, FlowPanel } from '../components/flow-panel.js';
import { incidentList, incompleteness } from '../components/incident-table.js';
import { problemItems } from '../components/problem-table.js';
import { loadAttachedHosts, otherEndColumn } from '../components/other-end.js';
import { otherFlowsSwitch } from '../components/other-flows.js';
import { refresh } from '../components/refresh.js';

/** @typedef {import('../data/fabric.js').End} End */

// Traffic

const talkersQuery = { keys: ['source'], endpoint: hasScope ? 'source' : undefined };
const talkers = new FlowPanel({
  label: 'Top talkers',
  chart: byId('chart'),
  table: byId('talkers'),
  omitsOther: otherFlowsSwitch(byId('chart')),
});
/**
 * The other scans of the history wait for the chart's, or for a moment if that is slow.
 * @type {PromiseWithResolvers<void>}
 */
const firstChart = Promise.withResolvers();
setTimeout(firstChart.resolve, 500);

const pods = new FlowPanel({
  label: 'Traffic by pod',
  chart: byId('pod-chart'),
  table: byId('pods'),
  keyTitles: ['pod'],
  limit: 8,
});
/** A packet counts at the port where it enters, which is in the pod of its source. */
const podsQuery = { keys: ['null:[label:inputifindex:pod]:-'], mode: 'dedup', overlap: 'false' };
/** With more traffic outside the listed sources, their chart is mostly grey. */
const otherShareMax = 0.5;
let showedSources = false;

/** @param {import('../data/flows.js').FlowResult} result */
const isMostlyOther = (result) => result.mode === 'dedup' && result.otherMean > otherShareMax * result.totalMean;

/** @param {import('../data/flows.js').FlowResult} result */
const meanText = (result) =>
  result.mode === 'dedup' && result.flows.length > 0 &&
  `; mean ${result.isLowerBound ? 'at least ' : ''}${scaled(result.totalMean, 'bit/s')}`;

/** @param {import('../data/flows.js').FlowResult} result */
function peakText(result) {
  const { rate, error, steps } = peakOf(totalPoints(result), result.totalMean, result.totalError);
  const bound = result.isLowerBound ? 'at least ' : '';
  const length = steps > 1 ? ` over ${duration(steps * result.step)}` : '';
  return Boolean(rate) && `; peak ${bound}${scaled(rate, 'bit/s')}${errorText(error)}${length}`;
}

/** The talkers, and whether the chart shows pods instead. @param {AbortSignal} signal */
async function loadTalkers(signal) {
  // The chart of the sources does not depend on the labels.
  const labels = hasScope ? [] : await knownLabels(signal).catch(() => []);
  const hasPods = labels.some(({ name, valueCount }) => name === 'pod' && valueCount > 1);
  if (hasPods && !showedSources) {
    const result = await topFlows({ ...talkersQuery, hasFewSteps: true }, signal);
    if (isMostlyOther(result)) return { result, isByPod: true };
  }
  const result = await topFlows(talkersQuery, signal);
  showedSources = !isMostlyOther(result);
  return { result, isByPod: hasPods && !showedSources };
}

refresh(byId('traffic'), async (signal) => {
  const { result, isByPod } = await loadTalkers(signal);
  byId('chart').hidden = isByPod;
  byId('by-pod').hidden = !isByPod;
  const [, charted] = await Promise.all([
    talkers.show(result).then(firstChart.resolve),
    isByPod ? topFlows(podsQuery, signal) : result,
  ]);
  render(
    byId('traffic-note'),
    isByPod ? 'by source pod' : 'by source',
    result.mode === 'dedup' && ', each packet counted once',
    hasScope && meanText(result),
    peakText(charted),
    charted.pointError !== undefined &&
      `; downsampled, so points vary by about ${Math.round(100 * charted.pointError)} %`,
  );
  render(byId('explore'), element('a', { href: pageURL('flows') }, 'conversations'));
  if (isByPod) await pods.show(charted);
  showCurl([
    ['Incidents', 'incidents/json'],
    ['Top talkers', flowsPath({ ...talkersQuery, mode: result.mode })],
    ['Busiest ports (in)', busiestPath('in')],
    ['Busiest ports (out)', busiestPath('out')],
  ]);
}, { interval: 5_000 });

if (hasScope) {
  const query = { keys: ['destination'], endpoint: 'destination' };
  const receivers = new FlowPanel({
    label: 'Top receivers',
    chart: byId('received-chart'),
    table: byId('receivers'),
    omitsOther: otherFlowsSwitch(byId('received-chart')),
  });
  render(byId('traffic-title'), 'Sent');
  byId('received').hidden = false;
  refresh(byId('received'), async (signal) => {
    await firstChart.promise;
    if (byId('received').hidden) return;
    const result = await topFlows(query, signal);
    // Without the history, flows are those that the ports of the scope sample, which is what it sends.
    byId('received').hidden = !result.isRecorded;
    render(byId('received-note'), 'by destination', meanText(result));
    await receivers.show(result);
  }, { interval: 5_000 });
}

// Incidents

const incidents = incidentList(byId('incidents'), { empty: () => element('span') });

/**
 * An incident is listed by its cause, which does not name the jobs that it slows or stalls.
 * @param {import('../data/fabric.js').Problem[]} problems
 * @param {import('../data/incidents.js').Incident[]} listed
 */
function affectedJobs(problems, listed) {
  const open = listed.filter(({ state }) => state !== 'resolved');
  if (!range.isLive || !open.some(({ count }) => count > 1)) return null;
  const named = new Set(open.filter(isOfJob).map(({ location }) => location?.node));
  const jobs = problems.filter((problem) => isOfJob(problem) && !named.has(problem.location?.node));
  return jobs.length > 0 && verdict('warn', 'Affected jobs', problemItems(jobs.map(({ id }) => id), jobs));
}

const reloadIncidents = refresh(byId('findings'), async (signal) => {
  const events = await eventsInRange({}, signal);
  await loadAttackLocations(events.incidents);
  incidents.show(events.incidents);
  render(byId('all-incidents'), 'in this time range · ', element('a', { href: pageURL('incidents') }, 'all incidents'));
  render(byId('incident-caveats'), incompleteness(events) || null);
  // The check of a large fabric takes seconds, so the list does not wait for it.
  const report = await currentProblems(signal);
  render(byId('verdict'), currentVerdict(report, events.incidents));
  render(byId('affected-jobs'), affectedJobs(report.problems, events.incidents));
}, { isTimed: false });
addEventListener('partialchange', reloadIncidents);

const collectorNotice = collectorWatcher();
refresh(byId('collector'), async (signal) => {
  const analyzer = await get('analyzer/json', {}, signal);
  render(byId('stage'), collectorNotice(analyzer));
  showDemoTips(byId('tips'), analyzer);
}, { isTimed: false });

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
  const cached = await cachedPorts(tables.flat().map((cells) => cells.find(Boolean).agent), signal);
  return tables.flat().map((cells) => {
    const { agent, dataSource } = cells.find(Boolean),
      [inUtilization, outUtilization, port] = cells.map((cell) => cell?.metricValue);
    const own = { agent, ifindex: dataSource, port, inUtilization, outUtilization };
    return cached.get(keyOf(own)) ?? own;
  });
}

/** @type {import('../components/columns.js').Table<{port: End, peer?: End}>} */
const busiest = table(byId('ports'), {
  label: 'Busiest links',
  key: (row) => keyOf(row.port),
  columns: [
    locationColumn('Port', (row) => row.port),
    wide(otherEndColumn('Other end', (row) => row)),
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
  const [peers] = await Promise.all([neighborsOf(ports, signal), loadAttachedHosts(ports, signal)]);
  const listed = new Set();
  busiest.show(
    ports.flatMap((port) => {
      if (listed.has(keyOf(port))) return [];
      const peer = peers.get(keyOf(port)), own = peer && peers.get(keyOf(peer));
      listed.add(keyOf(port)).add(peer && keyOf(peer));
      // A server's cable is listed by its switch port.
      if (peer && own?.server) {
        const mirrored = { inUtilization: port.outUtilization, outUtilization: port.inUtilization };
        // The two ends are polled at different times, and other pages show the switch's own counters.
        const { inUtilization, outUtilization } = ports.find((one) => keyOf(one) === keyOf(peer)) ?? mirrored;
        return [{ port: { ...peer, inUtilization, outUtilization }, peer: own }];
      }
      return [{ port, peer }];
    }).sort((a, b) => load(b.port) - load(a.port)).slice(0, linksMax),
  );
  render(byId('links-note'), range.isLive ? 'latest poll' : 'mean of the range');
});
