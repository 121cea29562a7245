// @ts-check
// BGP sessions, the routes and FlowSpec rules that are advertised, and forms to add more.

import { count, dateTime, duration, nothing, percent, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { segment } from '../server.js';
import { get, namedRows, send } from '../data/api.js';
import { change, confirmed } from '../components/actions.js';
import { nameColumn, numberColumn, sentenceColumn, table, viewColumn, withBar } from '../components/columns.js';
import { deleteColumn } from '../components/definition-editor.js';
import { badge, byId, element, figure, formById, notice, render } from '../components/elements.js';
import { refresh } from '../components/refresh.js';

/** @typedef {import('../components/columns.js').Column<any>} Column */

/** @type {Record<string, string>} */
const paths = { neighbor: 'bgp/neighbor', route: 'bgp/route', rule: 'bgp/flow' };
/** @param {string} kind @param {string} name */
const path = (kind, name) => `${paths[kind]}/${segment(name)}/json`;
/** @param {string} kind @param {string} consequence */
const deletion = (kind, consequence) => deleteColumn(kind, consequence, (name) => path(kind, name), () => reload());
const isUp = (/** @type {any} */ row) => row.state.session === 'established';
const byName = { key: (/** @type {any} */ row) => row.name, sort: { column: 0, isDescending: false } };
/** @type {Column} */
const nameOfRow = nameColumn('Name', (row) => row.name);

const neighbors = table(byId('neighbors'), {
  label: 'Neighbors',
  ...byName,
  columns: [
    nameOfRow,
    { title: 'Address', text: (row) => row.address },
    viewColumn('Session', (row) => row.state.session, (row) => badge(row.state.session, isUp(row) ? 'good' : 'bad')),
    numberColumn('Time in state', (row) => 1_000 * row.state.seconds, duration, 'ms'),
    sentenceColumn('Last error', (row) => row.state.reason ?? ''),
    numberColumn('AS', (row) => row.state.as ?? row.as, (value) => String(value ?? nothing)),
    numberColumn('Routes sent', (row) => row.state.routesSent, count),
    numberColumn('Rules sent', (row) => row.state.rulesSent, count),
    numberColumn('Received', (row) => row.state.prefixesReceived, count),
    numberColumn('Withdrawn', (row) => row.state.prefixesWithdrawn, count),
    { title: 'Families', text: (row) => (row.state.families ?? []).join(' ') || nothing },
    deletion('neighbor', "Its session is closed, and the router removes Weir's routes and rules."),
  ],
  empty: () => notice('No neighbors.', 'Add a router below. It connects to Weir, unless you give a remote port.'),
});

/** `sent: edge1, edge2; session down: edge3` @param {{state: Record<string, string>}} row */
const deliveryText = ({ state }) =>
  [...Map.groupBy(Object.keys(state).sort(), (name) => state[name])].map(([text, names]) =>
    `${text}: ${names.join(', ')}`
  ).join('; ') || 'no neighbor';

/** @type {Column[]} */
const deliveryColumns = [
  viewColumn('State by neighbor', deliveryText, (row) => {
    const states = Object.values(row.state);
    return badge(deliveryText(row), states.length > 0 && states.every((state) => state === 'sent') ? 'good' : 'warn');
  }),
  {
    title: 'Expires',
    value: (row) => row.expires,
    text: (row) => row.expires ? dateTime(1_000 * row.expires) : 'never',
  },
];
/** @param {object} members */
const pairs = (members) => Object.entries(members).map((pair) => pair.join(' ')).join(', ');

const rules = table(byId('rules'), {
  label: 'Rules',
  ...byName,
  columns: [
    nameOfRow,
    sentenceColumn('Match', (row) => pairs(row.match) || 'anything'),
    sentenceColumn('Action', (row) => pairs(row.then)),
    ...deliveryColumns,
    deletion('rule', 'It is withdrawn from all routers.'),
  ],
  empty: () => notice('No rules.', 'A rule makes routers drop, limit or redirect packets.'),
});

const routes = table(byId('routes'), {
  label: 'Routes',
  ...byName,
  columns: [
    nameOfRow,
    { title: 'Prefix', text: (row) => row.prefix },
    { title: 'Next hop', text: (row) => row.nexthop },
    nameColumn('Communities', (row) => row.communities ?? ''),
    ...deliveryColumns,
    deletion('route', 'It is withdrawn from all routers.'),
  ],
  empty: () => notice('No routes.', 'A route with the community blackhole makes routers drop everything for a prefix.'),
});

const [rib, direction] = ['table', 'direction'].map((id) => /** @type {HTMLSelectElement} */ (byId(id)));
let trafficUnit = { scale: 8, symbol: 'bit/s' }, trafficTotal = 1;

/** @param {string} id @param {string} label @param {string} title @param {(row: any) => string} text */
const trafficTable = (id, label, title, text) =>
  table(byId(id), {
    label,
    key: text,
    sort: { column: 1, isDescending: true },
    columns: [
      { title, text },
      withBar(
        numberColumn('Traffic', (row) => trafficUnit.scale * row.value, (rate) => scaled(rate, trafficUnit.symbol)),
        (row) => row.value / trafficTotal,
      ),
      numberColumn('Share', (row) => 100 * row.value / trafficTotal, percent, '%'),
    ],
    empty: () =>
      notice(
        'No data yet.',
        rib.value
          ? 'Traffic is counted from now on.'
          : 'Define a source (/bgp/source) to match the samples of agents with the routes of a neighbor.',
      ),
  });
const networks = trafficTable('networks', 'Networks', 'AS', (row) => row.as);
const networkPaths = trafficTable('networkpaths', 'Paths', 'AS path', (row) => row.aspath || 'local AS');

/**
 * Offers the neighbors whose routes are used, and shows the traffic of the selected one.
 * @param {AbortSignal} signal
 */
async function showTraffic(signal) {
  const sources = namedRows(await get('bgp/source/json', {}, signal));
  render(
    rib,
    [...new Set(sources.map((source) => source.neighbor))].sort().map((name) =>
      element('option', { value: name }, name)
    ),
  );
  const found = rib.value
    ? await get(`bgp/topnetworks/${segment(rib.value)}/json`, { direction: direction.value }, signal)
    : { networks: [], paths: [] };
  const countsFrames = sources.find((source) => source.neighbor === rib.value)?.value === 'frames';
  [trafficUnit, trafficTotal] = [
    countsFrames ? { scale: 1, symbol: 'frames/s' } : { scale: 8, symbol: 'bit/s' },
    found.valueTotal,
  ];
  networks.show(found.networks);
  networkPaths.show(found.paths);
}
for (const select of [rib, direction]) select.addEventListener('change', () => reload());

for (const kind of Object.keys(paths)) {
  const [form] = formById(kind);
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    // A blank destination must reach the server, which refuses it. Without one, a rule would match all destinations.
    const filled = [.../** @type {Iterable<HTMLInputElement>} */ (form.querySelectorAll('[name]'))].filter((field) =>
      field.required || field.value.trim()
    );
    const { name, ttl, ...members } = Object.fromEntries(
      filled.map((field) => [field.name, field.type === 'number' ? Number(field.value) : field.value.trim()]),
    );
    const { 'traffic-rate': rate, ...match } = members;
    const body = { ...kind === 'rule' ? { match, then: { 'traffic-rate': rate } } : members, ttl: ttl || undefined };
    if (
      kind !== 'neighbor' &&
      !await confirmed('Advertise', `Advertise the ${kind} '${name}'?`, `All routers will be sent: ${pairs(members)}.`)
    ) return;
    if (await change(() => send(path(kind, String(name)), { method: 'PUT', body }), reload)) form.reset();
  });
}

const reload = refresh(byId('main'), async (signal) => {
  const [sessions, allRoutes, allRules] = (await Promise.all(
    Object.values(paths).map((kind) => get(`${kind}/json`, {}, signal)),
  )).map(namedRows);
  neighbors.show(sessions);
  routes.show(allRoutes);
  rules.show(allRules);
  render(
    byId('stage'),
    sessions.some((row) => row.state.session === 'off') &&
      notice('BGP is disabled.', 'Start the server with --bgp-start.'),
  );
  render(
    byId('figures'),
    figure('Sessions', `${sessions.filter(isUp).length}/${sessions.length}`, sessions.every(isUp) ? '' : 'bad'),
    figure('Rules', count(allRules.length)),
    figure('Routes', count(allRoutes.length)),
  );
  await showTraffic(signal);
}, { interval: 2_000, isTimed: false });

showCurl([
  ['Neighbors', 'bgp/neighbor/json'],
  ['Rules', 'bgp/flow/json'],
  ['Routes', 'bgp/route/json'],
  ['Networks and paths', 'bgp/topnetworks/edge1/json'],
  ['Add a FlowSpec rule', path('rule', 'ntp'), {
    method: 'PUT',
    body: {
      match: { destination: '203.0.113.7', protocol: '=17', 'source-port': '=123' },
      then: { 'traffic-rate': '0' },
    },
  }],
]);
