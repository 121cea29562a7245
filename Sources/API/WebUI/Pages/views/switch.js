// @ts-check
// One switch or other agent: its problems, incidents, traffic, uplink balance, ports, sFlow export and other metrics.

import { name } from '../dom.js';
import { count, dateTime, duration, isNumber, natural, nothing, percent, plain, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { segment } from '../server.js';
import { faultsText, lossPercent, silentAgents } from '../data/agents.js';
import { get, send } from '../data/api.js';
import { cachedPorts } from '../data/cached-counters.js';
import { isSilent, linksOf, peersOf, portMeans } from '../data/fabric.js';
import { loadSharingGroups } from '../data/fabric-in-range.js';
import { flowsThrough } from '../data/flows.js';
import { portKey } from '../data/history.js';
import { setBandScope } from '../data/incidents.js';
import { agentName } from '../data/names.js';
import { range } from '../data/time-range.js';
import { hostURL, isPort, metricURL, pageURL, parameter, portURL } from '../data/urls.js';
import { change, confirmed } from '../components/actions.js';
import {
  exported,
  nameColumn,
  numberColumn,
  table,
  utilizationColumn,
  viewColumn,
  wide,
} from '../components/columns.js';
import { button, byId, element, figure, notice, render, setTitle } from '../components/elements.js';
import { FlowPanel } from '../components/flow-panel.js';
import { heatMap } from '../components/heat-map.js';
import { showIncidentsAt } from '../components/incident-actions.js';
import { statusBadge } from '../components/mentions.js';
import { loadAttachedHosts, otherEndColumn } from '../components/other-end.js';
import { otherFlowsSwitch } from '../components/other-flows.js';
import { refresh } from '../components/refresh.js';

/** A data source, with its metrics by name and its sampling statistics. @typedef {Record<string, any>} Source */

/** An address or a name. */
const selector = parameter('agent');
const recordedMetrics = [
  'ifoperstatus',
  'ifinutilization',
  'ifoututilization',
  'ifinerrors',
  'ifouterrors',
  'ifindiscards',
  'ifoutdiscards',
];

/** @param {string} address @param {string} title */
function showTitle(address, title) {
  setTitle(title);
  render(byId('title'), name(title));
  byId('rename').hidden = false;
  byId('rename').onclick = () => location.assign(pageURL('settings', { rename: address }));
}

/** @param {string} address @param {import('../data/agents.js').Agent} agent */
function showExport(address, agent) {
  showTitle(address, agentName(agent) || address);
  render(
    byId('address'),
    element('a', { href: hostURL(address), title: 'Traffic of this address' }, address),
    `, sFlow from ${agent.sFlowDatagramSource.join(', ')}`,
  );
  /** @param {string} label @param {number} value */
  const fault = (label, value) => figure(label, count(value), value > 0 ? 'warn' : '');
  render(
    byId('figures'),
    figure('Last seen', duration(agent.lastSeen), isUnheard ? 'bad' : ''),
    figure('Uptime', duration(agent.uptime)),
    figure('Datagrams', count(agent.sFlowDatagramsReceived)),
    figure('Lost', percent(lossPercent(agent)), Number(lossPercent(agent)) > 0.1 ? 'warn' : ''),
    figure('Out of order', count(agent.sFlowDatagramsOutOfOrder)),
    figure('Duplicates', count(agent.sFlowDatagramsDuplicates)),
    figure('Restarts', count(agent.sFlowRestarts)),
    figure('Flow samples', scaled(agent.sFlowFlowSamples)),
    fault('Agent drops', agent.sFlowFlowDrops),
    figure('Counter samples', scaled(agent.sFlowCounterSamples)),
    figure('Drop notifications', scaled(agent.sFlowNotificationSamples)),
  );
  render(
    byId('stage'),
    agent.sFlowAgentSharedBy?.length > 0 &&
      notice(
        'Multiple devices share this agent address.',
        `Their datagrams come from ${agent.sFlowAgentSharedBy.join(', ')}. `,
        'Configure a unique agent address on each device. Until then their flows are combined, and ports with the same ifIndex show the counters of only one device.',
      ),
    faultsText(agent) !== '' && notice('This agent is sending malformed data.', faultsText(agent)),
  );
}

/** @param {string} address */
function showTraffic(address) {
  const panel = new FlowPanel({
    label: 'Top conversations',
    chart: byId('chart'),
    table: byId('flows'),
    limit: 8,
    omitsOther: otherFlowsSwitch(byId('chart')),
  });
  refresh(
    byId('traffic'),
    async (signal) => panel.show(await flowsThrough([address], { keys: ['source', 'destination'] }, signal)),
  );
  const groups = heatMap(byId('groups-table'), () => notice('No ECMP groups or LAGs are known.'));
  refresh(byId('balance'), async (signal) => {
    const { groups: all } = await loadSharingGroups({ node: address, maxGroups: 10_000 }, signal);
    byId('balance').hidden = all.length === 0;
    groups.show(all);
  }, { interval: 5_000 });
}

/**
 * @param {string} address
 * @param {Record<string, unknown>} metrics by `SOURCE.NAME`
 * @param {AbortSignal} signal
 * @returns {Promise<Source[]>}
 */
async function dataSources(address, metrics, signal) {
  const [sampling, peers, recorded, cached] = await Promise.all([
    get(`datasources/${segment(address)}/json`, {}, signal),
    linksOf(address, signal).then(peersOf),
    range.isLive ? null : portMeans(address, recordedMetrics, signal),
    cachedPorts(range.isLive ? [address] : [], signal),
  ]);
  /** @type {Map<string, Source>} */
  const sources = new Map(sampling.map((/** @type {Source} */ source) => [source.dataSource, source]));
  for (
    const { source, metric, value } of metricRows(metrics).filter((row) => row.metric.startsWith('if') && row.source)
  ) {
    sources.set(source, Object.assign(sources.get(source) ?? { dataSource: source }, { [metric]: value }));
  }
  for (const source of sources.values()) {
    source.peer = peers.get(portKey(address, source.dataSource)) ??
      peers.get(portKey(address, String(metrics[`${source.dataSource}.agg_attachedaggid`])));
    const corrected = cached.get(portKey(address, source.dataSource));
    if (corrected) {
      [source.ifinutilization, source.ifoututilization] = [corrected.inUtilization, corrected.outUtilization];
    }
    if (!recorded) continue;
    const means = recorded.get(portKey(address, source.dataSource))?.means ?? {};
    for (const metric of recordedMetrics) source[metric] = means[metric];
    source.ifoperstatus = isNumber(means.ifoperstatus)
      ? { 0: 'down', 1: 'up' }[Number(means.ifoperstatus)] ?? 'partly down'
      : undefined;
  }
  const unlinked = [...sources.values()].filter((source) => !source.peer);
  await loadAttachedHosts(unlinked.map(({ dataSource }) => ({ agent: address, ifindex: dataSource })), signal);
  // Unused ports last; a link that is down stays in its place.
  const isUnused = (/** @type {Source} */ source) => Number(source.ifoperstatus === 'down' && !source.peer);
  return [...sources.values()].filter((source) => isPort(source.dataSource) || source.flowSamples > 0)
    .sort((a, b) => isUnused(a) - isUnused(b) || natural.compare(a.dataSource, b.dataSource));
}

/** @param {Record<string, unknown>} metrics */
const metricRows = (metrics) =>
  Object.entries(metrics).map(([key, value]) => {
    const [, source = '', metric = key] = key.match(/^(\d+(?:\.\d+)?)\.(.*)$/s) ?? [];
    return { source, metric, value };
  });

/** @param {string} address @param {() => boolean} isOverdue */
function showSources(address, isOverdue) {
  /** @param {string} title @param {string} counter */
  const bothDirections = (title, counter) =>
    wide(
      numberColumn(title, (/** @type {Source} */ row) =>
        isNumber(row[`ifin${counter}`] ?? row[`ifout${counter}`])
          ? (row[`ifin${counter}`] ?? 0) + (row[`ifout${counter}`] ?? 0)
          : null),
    );
  const status = (/** @type {Source} */ row) => row.ifoperstatus ?? 'unknown';
  /** @type {import('../components/columns.js').Table<Source>} */
  const ports = table(byId('ports'), {
    label: 'Ports',
    key: (row) => row.dataSource,
    limit: 64,
    columns: [
      nameColumn(
        'Port',
        (row) => (row.ifname ?? row.dataSource) + (row.ifalias ? ` (${row.ifalias})` : ''),
        (row) => portURL(address, row.dataSource),
      ),
      viewColumn('Status', status, (row) => statusBadge(status(row))),
      utilizationColumn('In', (row) => row.ifinutilization),
      utilizationColumn('Out', (row) => row.ifoututilization),
      wide(
        otherEndColumn('Neighbor', ({ dataSource, peer }) => ({ port: { agent: address, ifindex: dataSource }, peer })),
      ),
      wide(numberColumn('Speed', (row) => row.ifspeed || null, (speed) => scaled(speed, 'bit/s'), 'bit/s')),
      bothDirections('Errors/s', 'errors'),
      bothDirections('Discards/s', 'discards'),
      wide({ title: 'Data source', text: (row) => row.dataSource }),
      wide(numberColumn('Sampling rate', (row) => row.samplingRate, count)),
      wide(numberColumn('Effective rate', (row) => row.effectiveSamplingRate, count)),
      exported(numberColumn('Samples', (row) => row.flowSamples)),
      wide(numberColumn('Lost samples', (row) => row.flowLostSamples, count)),
      exported(numberColumn('Agent drops', (row) => row.flowDrops)),
    ],
    empty: () => notice('No ports.', 'This agent has sent no interface counters or flow samples.'),
  });
  /** @type {ReturnType<typeof metricRows>} */
  let metrics = [];
  /** @type {import('../components/columns.js').Table<typeof metrics[number]>} */
  const metricTable = table(byId('metrics'), {
    label: 'Metrics',
    key: (row) => `${row.source} ${row.metric}`,
    sort: { column: 0, isDescending: false },
    limit: 15,
    columns: [
      nameColumn('Metric', (row) => row.metric, (row) => metricURL(address, row.source, row.metric)),
      { ...nameColumn('Value', (row) => plain(row.value)), value: (row) => row.value, isNumber: true },
      { title: 'Data source', text: (row) => row.source || nothing },
    ],
    empty: () => notice('No matching metrics.'),
  });
  const filter = /** @type {HTMLInputElement} */ (byId('find-metric'));
  const showMetrics = () => {
    const wanted = filter.value.trim().toLowerCase();
    metricTable.show(
      metrics.filter((row) =>
        wanted ? row.metric.toLowerCase().includes(wanted) : row.source.includes('.') || !row.metric.startsWith('if')
      ),
    );
  };
  filter.addEventListener('input', showMetrics);
  refresh(byId('sources'), async (signal) => {
    const values = await get(`metric/${segment(address)}/json`, {}, signal);
    const [sources, isStale] = await Promise.all([
      dataSources(address, values, signal),
      range.isLive && (isOverdue() || isSilent(address, signal)),
    ]);
    if (isStale) { for (const source of sources) for (const metric of recordedMetrics) delete source[metric]; }
    ports.show(sources);
    render(
      byId('ports-note'),
      isStale ? 'unknown while this switch is silent' : range.isLive ? 'latest poll' : 'mean of the range',
    );
    metrics = metricRows(values);
    showMetrics();
  });
}

/**
 * A switch that has expired from the agents, but not from the inventory.
 * @param {{agent: string, name?: string, lastSeen: number, state: string}} known
 */
function showAbsent({ agent, name: hostName, lastSeen, state }) {
  const title = hostName || agent;
  const retire = async () => {
    if (
      !await confirmed(
        'Retire',
        `Retire '${title}'?`,
        'It is removed from the inventory and no longer counts as silent. It returns if it sends sFlow again.',
      )
    ) return;
    await change(() => send(`inventory/switch/${segment(agent)}/json`, { method: 'DELETE' }), () => {
      reload();
      reloadIncidents?.();
    });
  };
  showTitle(agent, title);
  render(byId('address'), agent);
  render(
    byId('stage'),
    notice(
      state === 'silent' ? 'This switch is silent.' : 'The state of this switch is unknown.',
      `It was last seen at ${dateTime(lastSeen)}. `,
      button('Retire', retire, { class: 'small', 'data-needs': 'write' }),
    ),
  );
}

let isStarted = false, isUnheard = false;
/** @type {(() => void) | undefined} */
let reloadIncidents;
render(byId('title'), name(selector));
const reload = refresh(byId('export'), async (signal) => {
  const [address, agent] = selector
    ? Object.entries(await get('agents/json', { agent: selector }, signal))[0] ?? []
    : [];
  byId('details').hidden = !address && !isStarted;
  if (!address) {
    isUnheard = true;
    /** @type {Parameters<typeof showAbsent>[0][]} */
    const switches = (await get('inventory/json', { search: selector.slice(0, 60), limit: 10 }, signal)).switches;
    const [known] = switches.filter((one) => one.agent === selector || one.name === selector).sort((a, b) =>
      b.lastSeen - a.lastSeen
    );
    if (!known) {
      return render(
        byId('stage'),
        notice(
          `Unknown agent '${selector.slice(0, 60)}'.`,
          'It has never reported, was retired, or has been silent for 30 days.',
        ),
      );
    }
    reloadIncidents ??= showIncidentsAt(byId('incidents'), known.agent);
    return showAbsent(known);
  }
  reloadIncidents ??= showIncidentsAt(byId('incidents'), address);
  isUnheard = (await silentAgents(signal)).includes(address);
  showExport(address, agent);
  if (isStarted) return;
  isStarted = true;
  setBandScope({ agent: address });
  showTraffic(address);
  showSources(address, () => isUnheard);
  showCurl([['Agent', `agents/json?agent=${address}`], ['Sampling', `datasources/${address}/json`], [
    'All metrics',
    `metric/${address}/json`,
  ]]);
}, { isTimed: false });
