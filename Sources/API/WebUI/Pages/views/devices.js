// @ts-check
// All agents, with their problems and the state of their sFlow export.

import { read, write } from '../address.js';
import { count, duration, natural, percent } from '../format.js';
import { showCurl } from '../frame.js';
import { faultsText, lossPercent, silentAgents } from '../data/agents.js';
import { getPage } from '../data/api.js';
import { currentProblems } from '../data/fabric.js';
import { agentName } from '../data/names.js';
import { parameter, switchURL } from '../data/urls.js';
import { exported, nameColumn, numberColumn, table, viewColumn, wide } from '../components/columns.js';
import { badge, byId, notice, render } from '../components/elements.js';
import { pager } from '../components/pager.js';
import { refresh } from '../components/refresh.js';

/**
 * @typedef {import('../data/agents.js').Agent & {address: string, rate: number | null, isSilent: boolean, problems:
 *   import('../data/fabric.js').Problem[]}} Row
 */

// Links of alerts, and the redirects of sFlow-RT's pages, select an agent here.
if (parameter('agent')) location.replace(switchURL(parameter('agent')));

const defaults = { find: '', sort: '0', down: '' };
let state = read(defaults);
/** Unit: milliseconds. Hosts send a datagram or two in half a minute. */
const rateLength = 30_000;
const pageSize = 200;
/** The server's order for each column. */
const orders = [
  'name',
  'address',
  'dataSources',
  'datagrams',
  'flowSamples',
  'lost',
  'drops',
  'lastSeen',
  'uptime',
  'faults',
  'lastSeen',
];
/** @type {{time: number, received: Map<string, number>}[]} */
const snapshots = [];

/** @param {object} changes */
function remember(changes) {
  state = { ...state, ...changes };
  write(state, defaults);
  pages.restart();
}

/** @param {Row} row @returns {[text: string, level: string]} */
function stateOf({ problems, isSilent }) {
  if (problems.some((problem) => problem.kind === 'switch_silent') || isSilent) return ['silent', 'bad'];
  if (problems.length === 0) return ['reporting', ''];
  return [
    `${problems.length} ${problems.length > 1 ? 'problems' : 'problem'}`,
    problems[0].severity === 'critical' ? 'bad' : 'warn',
  ];
}

/** @type {import('../components/columns.js').Table<Row>} */
const agents = table(byId('agents'), {
  label: 'Devices',
  key: (row) => row.address,
  sort: { column: Number(state.sort) || 0, isDescending: state.down === 'y' },
  onSort: (sort) => remember({ sort: String(sort.column), down: sort.isDescending ? 'y' : '' }),
  columns: [
    nameColumn('Device', (row) => agentName(row) || row.address, (row) => switchURL(row.address)),
    { title: 'Address', text: (row) => row.address },
    wide(numberColumn('Data sources', (row) => Math.max(row.sFlowFlowDatasources, row.sFlowCounterDatasources), count)),
    wide(numberColumn('Datagrams/s', (row) => row.rate)),
    wide(numberColumn('Flow samples', (row) => row.sFlowFlowSamples, count)),
    exported(numberColumn('Counter samples', (row) => row.sFlowCounterSamples, count)),
    wide(numberColumn('Lost', lossPercent, percent, '%')),
    wide(numberColumn('Agent drops', (row) => row.sFlowFlowDrops, count)),
    numberColumn('Last seen', (row) => row.lastSeen, duration, 'ms'),
    wide(numberColumn('Uptime', (row) => row.uptime, duration, 'ms')),
    wide(nameColumn('Decode errors', faultsText)),
    viewColumn('State', (row) => stateOf(row)[0], (row) => badge(...stateOf(row))),
  ],
  empty: () =>
    state.find
      ? notice(`No name or address contains '${state.find.slice(0, 60)}'.`)
      : notice('No agents.', 'See the Overview for the cause and the next step.'),
});

const pages = pager(byId('agents'), () => reload());
const filter = /** @type {HTMLInputElement} */ (byId('find'));
filter.value = state.find;
filter.addEventListener('input', () => remember({ find: filter.value }));

const reload = refresh(byId('devices'), async (signal) => {
  const sort = (state.down === 'y' ? '-' : '') + (orders[Number(state.sort)] ?? 'name');
  const selection = { search: state.find.slice(0, 60), sort, offset: pages.offset, limit: pageSize };
  const [{ entries, total }, report, unheard] = await Promise.all([
    getPage('agents/json', selection, signal),
    currentProblems(signal),
    silentAgents(signal),
  ]);
  const time = performance.now();
  const faults = report.problems.filter((problem) => problem.severity !== 'info');
  while (snapshots.length > 1 && time - snapshots[1].time > rateLength) snapshots.shift();
  snapshots.push({
    time,
    received: new Map(entries.map(([address, agent]) => [address, agent.sFlowDatagramsReceived])),
  });
  const rows = entries.map(([address, agent]) => {
    const first = snapshots.find((snapshot) => snapshot.received.has(address)) ?? snapshots[0];
    const increase = agent.sFlowDatagramsReceived - (first.received.get(address) ?? NaN);
    return {
      ...agent,
      address,
      rate: increase >= 0 && time > first.time ? 1_000 * increase / (time - first.time) : null,
      isSilent: unheard.includes(address),
      problems: faults.filter(({ location, peer }) => [location.agent, peer?.agent].includes(address)),
    };
  }).sort((a, b) => natural.compare(a.address, b.address));
  agents.show(rows);
  pages.show(pageSize, total);
  const silent = rows.filter((row) => stateOf(row)[0] === 'silent').length;
  const scope = total > rows.length ? ' on this page' : '';
  render(byId('count'), count(total), silent > 0 && `, ${count(silent)} silent${scope}`);
}, { interval: 4_000, isTimed: false });
showCurl([['All agents', 'agents/json']]);
