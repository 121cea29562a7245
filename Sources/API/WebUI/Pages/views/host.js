// @ts-check
// One host, by IP or MAC address: where it is attached, its peers and services, and its dropped packets.

import { name } from '../dom.js';
import { nothing } from '../format.js';
import { showCurl } from '../frame.js';
import { addressText, isIP, isMAC, withoutSegment } from '../data/addresses.js';
import { get, withQuery } from '../data/api.js';
import { keyOf } from '../data/fabric.js';
import { addressCondition, anyOf, innerKey } from '../data/flow-language.js';
import { flowsPath, flowsThrough, topFlows, withUnknownSilence } from '../data/flows.js';
import { hostOf, loadHosts, loadHostsOf, namesOf } from '../data/hosts.js';
import { lastPortTowards } from '../data/neighbors.js';
import { range } from '../data/time-range.js';
import { tunnelsOf } from '../data/tunnels.js';
import { pageURL, parameter, switchURL } from '../data/urls.js';
import { locationColumn, table, timeColumn, viewColumn, wide } from '../components/columns.js';
import { dropFlowTable, showHostDrops } from '../components/drop-tables.js';
import { badge, byId, element, notice, render, setTitle } from '../components/elements.js';
import { FlowPanel } from '../components/flow-panel.js';
import { showIncidentsInRange } from '../components/incident-table.js';
import { hostLink } from '../components/mentions.js';
import { refresh } from '../components/refresh.js';

/**
 * @typedef {{location: import('../data/fabric.js').Location, attached: boolean, mac?: string, address?: string, vlan?:
 *   number, name?: string, lastSeen?: number}} Observation
 */

/** For an IP packet that may be in a tunnel. @param {string} end @param {string[]} addresses */
function tenantCondition(end, ...addresses) {
  const outer = addressCondition(end, ...addresses);
  return anyOf([outer, outer.replaceAll(`${end}=`, `${end}.1=`)]);
}

/** With a VLAN, it is one of several hosts that use the address. */
const host = parameter('address'), address = withoutSegment(host), isOneOfSeveral = host !== address;
byId('main').ariaBusy = 'true';
await loadHosts([address]);
byId('main').ariaBusy = 'false';
const { addresses, sampledAddresses = [] } = hostOf(address);
/** Each takes a request. */
const locatedMax = 16;
const located = [...new Set(isOneOfSeveral ? [host] : [address, ...sampledAddresses].map(addressText))].slice(
  0,
  locatedMax,
);
/** @param {string[]} ends @param {boolean} [mayBeInTunnel] */
const filterAt = (ends, mayBeInTunnel) =>
  ends.map((end) => (mayBeInTunnel ? tenantCondition : addressCondition)(end, ...addresses)).join('|');
const bothEnds = ['source', 'destination'];
/** @type {Observation[]} */
let observations = [];
/** Set once its packets were seen in a tunnel. @type {{endpoint: string, vni?: number} | undefined} */
let overlay;
/** Whether it is both in an overlay and the endpoint of tunnels, whose inner headers are not its own. */
let hasOwnTunnels = false;
/** Without the location, the flows would be searched at all switches. @type {PromiseWithResolvers<void>} */
const firstSearch = Promise.withResolvers();
/** @param {Observation} row */
const rowKey = (row) => `${keyOf(row.location)} ${row.mac} ${row.vlan}`;

/** The server reports a silent switch only after it has missed two polls. Unit: milliseconds. */
const suspectSilence = 20_000;

/** Selects the packets at one end that pass the host's own ports. @param {string} end */
function atOwnPorts(end) {
  const key = end === 'source' ? 'inputifindex' : 'outputifindex';
  const ports = observations.map(({ location }) => `agent=${location.agent}&${key}=${location.ifindex}`);
  return `${filterAt([end], true)}&(${ports.join('|') || 'agent=null'})`;
}

/** Links to the hosts that use the address in different VLANs. */
function tenantLinks() {
  const attached = observations.filter((row) => row.attached && row.vlan);
  const vlans = [...new Set(attached.map((row) => row.vlan))];
  if (!isIP(address) || vlans.length < 2 || new Set(attached.map((row) => row.mac)).size < 2) return null;
  return ['used in several VLANs:', vlans.map((vlan) => [' ', hostLink(`${address}@vlan${vlan}`)])];
}

/** Those whose samples suffice. A tunnel inside the overlay is read where it enters the network instead. */
function ownSwitches() {
  if (hasOwnTunnels) return [];
  return observations.flatMap((row) => row.attached || !row.lastSeen && !overlay ? row.location.agent ?? [] : []);
}

/**
 * The flows at the host's own switches, or at the others if those have stopped sending sFlow.
 * @param {string[]} switches @param {import('../data/flows.js').FlowQuery} query @param {AbortSignal} signal
 */
async function flowsBehind(switches, query, signal) {
  const result = await flowsThrough(switches, query, signal);
  if (result.agentGaps?.length) return topFlows(query, signal);
  if (!range.isLive || result.flows.every((flow) => flow.latest !== 0)) return result;
  const agents = Object.values(await get('agents/json', { agent: switches }, signal));
  const mayBeSilent = agents.some((agent) => agent.lastSeen >= suspectSilence);
  return mayBeSilent ? { ...result, flows: result.flows.map(withUnknownSilence) } : result;
}

/**
 * @param {string} id
 * @param {string} label
 * @param {string[]} keys
 * @param {{source?: string, destination?: string}} [ends]
 */
function showFlows(id, label, keys, ends) {
  const panel = new FlowPanel({
    label,
    table: byId(`${id}-flows`),
    chart: byId(`${id}-chart`) ?? undefined,
    ends,
    limit: 6,
  });
  return refresh(byId(id), async (signal) => {
    await firstSearch.promise;
    signal.throwIfAborted();
    // The keys read the header that has the address of the host.
    const isInner = overlay !== undefined && !hasOwnTunnels;
    const query = { keys, isInner, filter: filterAt(ends ? Object.keys(ends) : bothEnds, isInner) };
    if (isOneOfSeveral) query.filter = (ends ? Object.keys(ends) : bothEnds).map(atOwnPorts).join('|');
    const switches = ownSwitches();
    // A packet of one NIC may also pass the switch of another.
    const hasOneNIC = new Set(observations.flatMap((row) => row.mac ?? [])).size <= 1;
    const result =
      await (switches.length > 0 && hasOneNIC ? flowsBehind(switches, query, signal) : topFlows(query, signal));
    const { filter, mode, agents } = result.query;
    const shown = isInner ? keys.map(innerKey) : keys;
    render(
      byId(`${id}-note`),
      element('a', { href: pageURL('flows', { keys: shown.join(','), filter, mode, agents }) }, 'Explore'),
    );
    await panel.show(result);
  }, { interval: 5_000 });
}

/** The ports of all its NICs. @param {AbortSignal} signal */
async function locate(signal) {
  /** @type {Observation[]} */
  const found = [];
  // In turn, because the server limits concurrent history queries.
  for (const address of located) {
    const response = await get('fabric/host/json', { address, tunnels: true, ...range.parameters }, signal);
    found.push(...response.locations);
    overlay = response.tunnels?.[0] ?? overlay;
  }
  const nearest = found.some((row) => row.attached) ? found.filter((row) => row.attached) : found;
  return [...Map.groupBy(nearest, rowKey).values()].map(([first]) => first);
}

/** Locates a host that only receives. @param {AbortSignal} signal @returns {Promise<Observation[]>} */
async function locateReceiver(signal) {
  const [tunnel] = await tunnelsOf({ filter: innerKey(filterAt(['destination'])) }, signal);
  if (tunnel) overlay = { endpoint: tunnel[1], vni: Number(tunnel[2]) || undefined };
  let port = await lastPortTowards(address, signal);
  if (!port && overlay) port = await lastPortTowards(overlay.endpoint, signal);
  return port ? [{ location: port, attached: false }] : [];
}

/** @param {AbortSignal} signal */
async function findOwnTunnels(signal) {
  const agents = [...new Set(observations.flatMap((row) => row.attached ? row.location.agent ?? [] : []))].join(';');
  if (!overlay || !agents) return false;
  const filter = `(${filterAt(bothEnds, true)})&!(${innerKey(filterAt(bothEnds))})`;
  return (await tunnelsOf({ agents, filter }, signal)).length > 0;
}

/** @param {(() => void)[]} dependents are run again when the host is found at another port */
function showLocation(dependents) {
  /** @param {string} title @param {(row: Observation) => string | undefined} value */
  const addressColumn = (title, value) =>
    viewColumn(title, (/** @type {Observation} */ row) => value(row) ?? '', (row) => hostLink(value(row) ?? nothing));
  /** @param {Observation} row */
  const attachment = (row) =>
    row.attached ? 'attached' : row.lastSeen ? 'behind a router or switch' : 'last port towards it';
  /** @type {import('../components/columns.js').Table<Observation>} */
  const locations = table(byId('locations'), {
    label: 'Location',
    key: rowKey,
    limit: 5,
    columns: [
      locationColumn('Port', (row) => row.location),
      viewColumn('Attachment', attachment, (row) => badge(attachment(row), row.attached ? 'good' : '')),
      isMAC(address)
        ? addressColumn('IP address', (row) => row.address)
        : addressColumn('MAC address', (row) => row.mac),
      wide({ title: 'VLAN', text: (row) => String(row.vlan ?? '') }),
      wide(timeColumn('Last seen', (row) => row.lastSeen)),
    ],
    empty: () =>
      notice(
        'No packet from this address was sampled in this time range.',
        'A quiet host may appear in a longer range.',
      ),
  });
  const reloadIncidents = showIncidentsInRange(
    byId('incidents'),
    () =>
      observations.length > 0
        ? {
          agent: observations.flatMap((row) => row.location.agent ?? []),
          ifindex: observations.flatMap((row) => row.location.ifindex ?? []),
        }
        : null,
  );
  /** @param {AbortSignal} signal */
  const update = async (signal) => {
    const ports = () =>
        observations.map((row) => keyOf(row.location)).sort().join() + overlay?.endpoint + hasOwnTunnels,
      before = ports();
    [observations] = await Promise.all([locate(signal), loadHosts([address])]);
    if (observations.length === 0 && isIP(host)) observations = await locateReceiver(signal);
    locations.show(observations);
    hasOwnTunnels = await findOwnTunnels(signal);
    if (ports() !== before) { for (const reload of [reloadIncidents, ...dependents]) reload(); }
    const known = namesOf(address) || observations.find((row) => row.name)?.name, { agent } = hostOf(address);

    const others = addresses.map(addressText).filter((other) => other !== addressText(address));
    const parts = [
      known && name(known),
      tenantLinks(),
      others.length > 0 && `includes ${others.join(', ')}`,
      overlay && `behind tunnel endpoint ${overlay.endpoint}${overlay.vni ? `, VNI ${overlay.vni}` : ''}`,
      agent && element('a', { href: switchURL(agent) }, 'interfaces and metrics'),
    ].filter(Boolean);
    render(byId('subtitle'), parts.flatMap((part, index) => [index > 0 && ' · ', part]));
    showCurl([['Location', withQuery('fabric/host/json', { address })], [
      'Sent',
      flowsPath({ keys: ['destination'], filter: filterAt(['source']) }),
    ]]);
  };
  refresh(byId('location'), (signal) => update(signal).finally(firstSearch.resolve), { interval: 15_000 });
}

if (isIP(address) || isMAC(address)) {
  setTitle(addressText(host));
  render(byId('title'), addressText(host));
  showLocation([
    showFlows('sent', 'Sent to', ['destination'], { source: address }),
    showFlows('received', 'Received from', ['source'], { destination: address }),
    showFlows('services', 'Services', ['transport', 'service']),
  ]);
  const drops = dropFlowTable(byId('drop-flows'), 5);
  refresh(byId('drops'), async (signal) => {
    const { flows } = await get('fabric/drops/json', { filter: filterAt(bothEnds, true), ...range.parameters }, signal);
    await loadHostsOf(flows);
    drops.show(flows);
  }, { interval: 15_000 });
  showHostDrops(byId('by-hosts'), byId('host-flows'), () => ({ filter: filterAt(bothEnds, true) }));
} else {
  render(byId('main'), notice('No host is selected.', 'Search for an IP or MAC address.'));
}
