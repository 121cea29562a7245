// @ts-check
// One GPU job: the verdict, and then its network, hosts and GPUs.

import { count, counted, nothing, percent, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { addressText } from '../data/addresses.js';
import { get, unlessMissing } from '../data/api.js';
import { currentProblems, keyOf, linksAround } from '../data/fabric.js';
import { isOfJob } from '../data/incidents.js';
import { jobsPath, stepOf } from '../data/jobs.js';
import { hostURL, pageURL, parameter } from '../data/urls.js';
import {
  locationColumn,
  nameColumn,
  numberColumn,
  table,
  utilizationColumn,
  viewColumn,
  wide,
} from '../components/columns.js';
import { badge, byId, element, figure, notice, render, sentence, setTitle } from '../components/elements.js';
import { FabricDrawing } from '../components/fabric-drawing.js';
import { legendEntry } from '../components/heat-map.js';
import { showIncidentsInRange } from '../components/incident-table.js';
import { jobCharts } from '../components/job-charts.js';
import { jobCaveats, jobVerdict, stepText } from '../components/job-verdict.js';
import { locationLinks, locationText } from '../components/mentions.js';
import { kindText, problemURL } from '../components/problem-parts.js';
import { refresh } from '../components/refresh.js';
import { textFilter } from '../components/text-filter.js';

/** @typedef {import('../data/jobs.js').JobDetails} JobDetails */
/** @typedef {import('../data/jobs.js').Port} Port */
/** @typedef {import('../data/fabric.js').Problem} Problem */
/** @typedef {Port & {problem?: Problem}} PortRow */

/** In a larger fabric, only the job's switches are drawn. */
const allNodesMax = 24;
/** The tables of a larger job are searched on the server. */
const rowsMax = 400;
let isLarge = false;
const id = parameter('id');
/** @type {Pick<JobDetails, 'servers' | 'nics'> & {ports: PortRow[]}} */
let rows = { servers: [], nics: [], ports: [] };

const rateText = (/** @type {number | null} */ rate) => scaled(rate, 'bit/s');
const pausesAt = (/** @type {Port} */ port) => (port.pfcSentPerSecond ?? 0) + (port.pfcReceivedPerSecond ?? 0);
const levelOf = (/** @type {Problem} */ problem) => problem.severity === 'critical' ? 'bad' : 'warn';
const noMatch = () => notice('Nothing matches the filter.');

/** @type {import('../components/columns.js').Table<PortRow>} */
const ports = table(byId('ports'), {
  label: 'Ports',
  key: (port) => keyOf(port.location),
  limit: 10,
  empty: noMatch,
  columns: [
    locationColumn('Port', (port) => port.location),
    wide(locationColumn('Other end', (port) => port.peer)),
    viewColumn(
      'Problem',
      (port) => port.problem?.kind ?? '',
      ({ problem }) =>
        problem && element('a', { href: problemURL(problem) }, badge(kindText(problem.kind), levelOf(problem))),
    ),
    wide(numberColumn('Job traffic to the next switch', (port) => port.sentBitsPerSecond, rateText, 'bit/s')),
    numberColumn('PFC sent/s', (port) => port.pfcSentPerSecond),
    numberColumn('PFC received/s', (port) => port.pfcReceivedPerSecond),
  ],
});
/** @type {import('../components/columns.js').Table<JobDetails['servers'][number]>} */
const hosts = table(byId('hosts'), {
  label: 'Hosts',
  key: (host) => host.agent,
  limit: 10,
  sort: { column: 0, isDescending: false },
  columns: [
    nameColumn('Host', (host) => host.name, (host) => hostURL(host.agent)),
    utilizationColumn('GPU load', (host) => host.gpuUtilization),
    numberColumn('GPU power', (host) => host.gpuWatts, (watts) => scaled(watts, 'W'), 'W'),
    numberColumn('GPU processes', (host) => host.gpuProcesses, count),
  ],
  empty: () =>
    rows.servers.length > 0 || isLarge && parameter('find') ? noMatch() : notice(
      'Its hosts are unknown.',
      'Run hsflowd with nvml {} on them. Until then, each rail may appear as a separate job.',
    ),
});
/** @type {import('../components/columns.js').Table<JobDetails['nics'][number]>} */
const nics = table(byId('nics'), {
  label: 'NICs',
  key: (nic) => nic.address,
  limit: 10,
  empty: noMatch,
  columns: [
    nameColumn('Address', (nic) => addressText(nic.address), (nic) => hostURL(nic.address)),
    nameColumn('Host', (nic) => nic.host ?? nothing),
    viewColumn(
      'Switch port',
      (nic) => nic.ports.map(locationText).join(', '),
      (nic) => nic.ports.map((port) => element('div', {}, locationLinks(port))),
    ),
  ],
});
const matches = textFilter(byId('find'), () => isLarge ? reload() : showTables()),
  showCharts = jobCharts(),
  drawing = new FabricDrawing(byId('fabric'));

function showTables() {
  ports.show(rows.ports.filter((port) => matches(`${locationText(port.location)} ${locationText(port.peer)}`)));
  hosts.show(rows.servers.filter((host) => matches(`${host.name} ${addressText(host.agent)}`)));
  nics.show(
    rows.nics.filter((nic) => matches([addressText(nic.address), nic.host, ...nic.ports.map(locationText)].join(' '))),
  );
}

/** @param {JobDetails} job @param {Problem[]} problems the most severe last @returns {PortRow[]} */
function portRows(job, problems) {
  const problemAt = new Map(problems.map((problem) => [keyOf(problem.location), problem]));
  return job.ports.map((port) => {
    const key = keyOf(port.location),
      nic = port.address ? { node: port.host ?? '', port: addressText(port.address) } : null;
    // The rates of single NICs differ by sampling error, and would suggest a ranking of GPUs.
    return { ...port, problem: problemAt.get(key), ...nic && { peer: nic, sentBitsPerSecond: null } };
  }).sort((a, b) => Number(!a.problem) - Number(!b.problem) || pausesAt(b) - pausesAt(a));
}

/**
 * @param {JobDetails} job
 * @param {Problem[]} problems the most severe last
 * @param {import('../data/fabric.js').Link[]} known
 */
function draw(job, problems, known) {
  const own = new Set(job.ports.map((port) => port.location.node)), used = new Set(job.ports.map((port) => port.link));
  const isSmall = new Set(known.flatMap((link) => link.ends.map((end) => end.node))).size <= allNodesMax;
  const drawn = known.filter(({ name, ends }) =>
    ends.length === 2 && (isLarge ? used.has(name) : isSmall || ends.every((end) => own.has(end.node)))
  );
  const atLink = new Map(problems.map((problem) => [problem.link, problem])),
    atNode = new Map(problems.map((problem) => [problem.location.node, problem]));
  const agents = new Map(
    [...drawn.flatMap((link) => link.ends), ...job.ports.map((port) => port.location)].map((
      { node = '', agent },
    ) => [node, agent]),
  );
  const unused = { classes: 'unlit', text: 'no samples of this job', rank: 0 },
    inUse = { classes: 'lit', text: 'carries this job', rank: 1 };
  drawing.show(agents, drawn, ({ name }) => {
    const problem = atLink.get(name), isCritical = problem?.severity === 'critical';
    if (problem) {
      return {
        classes: isCritical ? 'critical' : 'warning',
        text: problem.summary.slice(0, 300),
        rank: isCritical ? 3 : 2,
        width: 5,
      };
    }
    return used.has(name) ? { ...inUse, width: 2 } : unused;
  }, (node) => {
    const problem = atNode.get(node);
    return problem
      ? { classes: levelOf(problem), text: problem.summary.slice(0, 300), rank: 2 }
      : own.has(node)
      ? inUse
      : unused;
  });
  render(
    byId('legend'),
    drawn.length === 0
      ? 'No links between its switches are known.'
      : [legendEntry('accent', inUse.text), legendEntry('warning', 'warning'), legendEntry('critical', 'critical')],
  );
}

/** @param {JobDetails} job */
function showFigures(job) {
  const { withPfcCounters, withPauses } = job.portCounts;
  render(
    byId('figures'),
    figure('Step', stepText(stepOf(job)), job.status === 'slowed' ? 'warn' : ''),
    figure('Baseline', stepText(job.baselineSeconds)),
    figure('Traffic', rateText(job.bitsPerSecond)),
    figure('ECN marks', percent(job.ecnPercent)),
    figure('CNPs', scaled(job.cnpPerSecond, 'pps')),
    figure(
      'Ports with PFC',
      withPfcCounters > 0 ? [count(withPauses), element('small', {}, ` of ${count(withPfcCounters)}`)] : nothing,
    ),
    figure('NAK samples', count(job.nakSamples)),
    figure('GPU load', percent(job.gpuUtilization)),
    figure('GPU power', scaled(job.gpuWatts, 'W')),
  );
  render(
    byId('caveats'),
    jobCaveats(job),
    isLarge && ` At most ${rowsMax} ports, hosts and NICs are listed and drawn; filter to find others.`,
  );
  render(
    byId('burst-note'),
    'its last minute in this range; drag to zoom',
    job.samples > 0 && !job.timestamps && '. Without sample timestamps, bursts appear up to a second late',
  );
}

setTitle(`Job ${id}`);
render(byId('title'), sentence(`Job ${id}`));
showIncidentsInRange(byId('incidents'), () => id ? { agent: id } : null);
/** @param {AbortSignal} signal @returns {Promise<JobDetails | null>} */
async function loadJob(signal) {
  const search = isLarge ? parameter('find').replaceAll(',', ' ').slice(0, 60) : '';
  const selection = { ranked: true, brief: true, limit: rowsMax, search };
  const job = await unlessMissing(get(jobsPath(id, selection), {}, signal));
  if (!job || isLarge || Math.max(job.portCounts.all, job.addressCount) <= rowsMax) return job;
  isLarge = true;
  return parameter('find') ? loadJob(signal) : job;
}

const reload = refresh(byId('job'), async (signal) => {
  const job = id ? await loadJob(signal) : null;
  // After the job, whose analysis updates the problems.
  const [report, known] = await Promise.all([
    currentProblems(signal),
    job ? linksAround(job.ports.filter((port) => port.link).map((port) => port.location), signal) : [],
  ]);
  showCurl([['Job', jobsPath(id)], ['Problems', 'fabric/problems/json']]);
  byId('details').hidden = !job;
  render(
    byId('subtitle'),
    job &&
      [
        counted(job.addressCount, 'NIC'),
        job.hostCount > 0 && ` in ${counted(job.hostCount, 'host')}`,
        job.source === 'workload' ? ', named by its workload' : ', inferred from RDMA traffic',
      ],
  );
  if (!job) {
    return render(
      byId('verdict'),
      notice(
        'This job was not found in this time range.',
        'Choose a range that ends while it ran, or see ',
        element('a', { href: pageURL('jobs') }, 'all jobs'),
        '.',
      ),
    );
  }
  const problems = report.problems.filter((problem) => job.problems.includes(problem.id)),
    onPaths = problems.filter((problem) => !isOfJob(problem)).reverse();
  render(byId('verdict'), jobVerdict(job, problems));
  showFigures(job);
  showCharts(job);
  draw(job, onPaths, known);
  rows = { servers: job.servers, nics: job.nics, ports: portRows(job, onPaths) };
  showTables();
}, { interval: 5_000 });
