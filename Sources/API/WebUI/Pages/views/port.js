// @ts-check
// One port and its link: the diagnosis, the flows in each direction, both ends, errors, optics and discards.

import { name } from '../dom.js';
import { isNumber, nothing, percent, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { segment } from '../server.js';
import { isIP } from '../data/addresses.js';
import { get, withQuery } from '../data/api.js';
import { isSilent, keyOf } from '../data/fabric.js';
import { firstWithSamples, flowsPath } from '../data/flows.js';
import { historyPath, pointsAt, portHistory } from '../data/history.js';
import { linkAt, statusInRange } from '../data/link.js';
import { loadNames, lookUp } from '../data/names.js';
import { neighborsOf } from '../data/neighbors.js';
import { range } from '../data/time-range.js';
import { tunnelsOf } from '../data/tunnels.js';
import { isPort, pageURL, parameter, switchURL } from '../data/urls.js';
import { dropReasonTable, withUnreported } from '../components/drop-reasons.js';
import { byId, element, figure, notice, render, setTitle } from '../components/elements.js';
import { FlowPanel } from '../components/flow-panel.js';
import { showLink } from '../components/link-details.js';
import { locationLinks, locationText, nodeText, portText, statusBadge, tunnelText } from '../components/mentions.js';
import { refresh } from '../components/refresh.js';

/** @typedef {import('../data/fabric.js').Location} Location */

const agent = parameter('agent'), ifindex = parameter('ifindex'), port = { agent, ifindex };
const keys = ['source', 'destination', 'service'];

/** @param {AbortSignal} signal */
const findNeighbor = async (signal) => (await neighborsOf([port], signal)).get(keyOf(port));

/** @param {import('../data/link.js').LinkDetails | null} link */
const cachedPort = (link) => link?.ends[0].ports.find((one) => one.ifindex === ifindex && one.cachedCounters);

/**
 * The flows of one direction, sampled at the port itself or else at the other ports of its switch. These are
 * alternatives, because a switch that samples ingress and egress sees each packet twice.
 * @param {Location} location @param {boolean} isInput @param {AbortSignal} signal
 */
async function flowsAt({ agent: agents = '', ifindex: own }, isInput, signal) {
  // Samples may name a LAG or its members.
  const members = (await linkAt(agents, own ?? '', signal))?.ends[0].ports ?? [];
  const lag = members.find(({ ifindex }) => ifindex === own)?.lagIfindex;
  const children = members.flatMap(({ ifindex, lagIfindex }) => lagIfindex === own ? ifindex : []);
  // A member's own samples come first: those of its LAG include the other members.
  const filters = (lag ? [own, lag] : [[own, ...children].join(',')]).flatMap((ports) =>
    isInput
      ? [`direction=ingress&(inputifindex=${ports}|datasource=${ports})`, `direction=egress&inputifindex=${ports}`]
      : [
        `direction=egress&(outputifindex=${ports}|datasource=${ports})`,
        `null:direction:ingress=ingress&outputifindex=${ports}`,
      ]
  );
  return firstWithSamples(filters.map((filter) => ({ agents, keys, filter, mode: 'sum' })), signal);
}

/** @param {'in' | 'out'} direction */
function showDirection(direction) {
  const isInput = direction === 'in',
    metrics = [`${ifindex}.if${direction}octets`, `${ifindex}.if${direction}utilization`];
  const panel = new FlowPanel({
    label: isInput ? 'Input flows' : 'Output flows',
    chart: byId(`${direction}-chart`),
    table: byId(`${direction}-flows`),
    limit: 8,
    subject: { metrics: [`if${direction}utilization`], agents: agent, ifindex },
    empty: () =>
      notice(
        'No packets were sampled in this time range.',
        "The line shows the port's counters. If it is not zero, the traffic is too ",
        'light for the sampling rate, or sampling is disabled on this port and its neighbor.',
      ),
  });
  refresh(byId(direction), async (signal) => {
    const [own, counters, link] = await Promise.all([
      flowsAt(port, isInput, signal),
      portHistory(agent, metrics, {}, signal),
      linkAt(agent, ifindex, signal),
    ]);
    // A server usually sends only counters, but its switch samples the same packets.
    const neighbor = own.flows.length === 0 ? await findNeighbor(signal) : undefined;
    const flows = neighbor ? await flowsAt(neighbor, !isInput, signal) : own;
    const [octets, utilization] = metrics.map((metric) =>
      counters?.series.find((series) => series.metricName === metric)
    );
    // In a long range, the flows may have the step of the summaries.
    const points = counters && octets ? pointsAt(counters, octets.points, flows.times) : [];
    const values = points.map((point) => isNumber(point) ? 8 * Number(point) : null);
    const { agents, filter } = flows.query;
    const found = flows.isRecorded && flows.flows.length > 0 ? await tunnelsOf(flows.query, signal) : [];
    const tunnels = found.map(([source, destination, vni]) => tunnelText({ source, destination, vni }));
    const peak = cachedPort(link) ? 'cached by the agent' : `peak ${percent(utilization?.max)}`;
    render(
      byId(`${direction}-note`),
      utilization && `Counters (line): mean ${percent(utilization.mean)}, ${peak}. `,
      neighbor && flows.flows.length > 0 && element('span', {}, 'Flows as sampled at ', locationLinks(neighbor), '. '),
      tunnels.length > 0 && `Largest tunnels: ${tunnels.join('; ')}. `,
      element('a', { href: pageURL('flows', { keys: keys.join(','), agents, filter, mode: 'sum' }) }, 'Explore'),
    );
    await panel.show(flows, octets ? [{ label: 'port counters', kind: 'line', colour: '--ink', values }] : []);
    if (isInput) {
      showCurl([['Input flows', flowsPath(flows.query)], [
        'Counters',
        historyPath(`metric/${agent}/${metrics.join(',')}`),
      ], ['Link', withQuery('fabric/link/json', port)]]);
    }
  });
}

/**
 * The port with its names if its agent has no metrics, as when it has been silent since Weir started.
 * @param {AbortSignal} signal @returns {Promise<Location>}
 */
async function lastKnownPort(signal) {
  const { lastPolls } = await import('../data/last-polls.js');
  const [assigned, polled] = await Promise.all([
    lookUp(`name/${segment(agent)}/json`, {}, signal),
    lastPolls(agent, { ifindex }, signal),
  ]);
  const names = new Map(Object.entries(assigned?.ports ?? {})), ifname = polled.ports[0]?.ifname;
  return {
    ...port,
    node: assigned?.name ?? polled.node,
    port: names.get(ifindex) ?? names.get(ifname ?? '') ?? ifname,
  };
}

function showStatus() {
  const metrics = [
    'ifoperstatus',
    'ifadminstatus',
    'ifspeed',
    'ifalias',
    'ifinutilization',
    'ifoututilization',
    'ifinoctets',
    'ifoutoctets',
  ];
  refresh(byId('status'), async (signal) => {
    const [cells, neighbor] = await Promise.all([
      get(`metric/${segment(agent)}/${metrics.map((metric) => `${ifindex}.${metric}`).join(',')}/json`, {}, signal),
      findNeighbor(signal),
      loadNames([agent]),
    ]);
    const [status, adminStatus, speed, alias, input, output, inOctets, outOctets] = cells.map((
      /** @type {any} */ cell,
    ) => cell.metricValue);
    const [silent, recorded, link] = await Promise.all([
      isSilent(agent, signal),
      portHistory(agent, [`${ifindex}.ifoperstatus`], {}, signal),
      linkAt(agent, ifindex, signal),
    ]);
    const isCurrent = !silent,
      past = statusInRange(recorded?.series[0], recorded),
      [end] = link?.ends ?? [];
    const unlinked = () => status === undefined ? lastKnownPort(signal) : port;
    const own = end?.ifindex === ifindex ? end : await unlinked();
    const cached = cachedPort(link);
    /** @param {number | undefined} share @param {number} octets */
    const load = (share, octets) =>
      isCurrent && !(cached && share === undefined)
        ? [
          percent(share),
          element('small', {}, ` ${scaled(cached ? Number(share) * speed / 100 : 8 * octets, 'bit/s')}`),
        ]
        : nothing;
    setTitle(locationText(own));
    render(byId('title'), element('a', { href: switchURL(agent) }, name(nodeText(own))), ' ', name(portText(own)));
    render(
      byId('alias'),
      alias && name(alias),
      ` ifIndex ${ifindex}`,
    );
    render(
      byId('figures'),
      (!range.isLive || past.includes('down')) && figure('In this time range', statusBadge(past)),
      figure('Status now', statusBadge(!isCurrent ? undefined : adminStatus === 'down' ? 'disabled' : status)),
      figure('Speed', speed ? scaled(speed, 'bit/s') : nothing),
      figure('In now', load(cached ? cached.inUtilization : input, inOctets)),
      figure('Out now', load(cached ? cached.outUtilization : output, outOctets)),
      figure('Neighbor', locationLinks(neighbor ?? link?.ends[1]) ?? 'unknown', 'long'),
    );
  }, { interval: 5_000, isTimed: false });
}

function showDiscards() {
  const reasons = dropReasonTable(byId('reasons'));
  refresh(byId('discards'), async (signal) => {
    // The server finds the output port of egress drops, which agents seldom name.
    const { ports } = await get('fabric/drops/json', { agent, maxRows: 10_000, ...range.parameters }, signal);
    const { reasons: named = [], packetsPerSecond = 0 } = ports.find((/** @type {{location: Location}} */ row) =>
      row.location.ifindex === ifindex
    ) ?? {};
    reasons.show(withUnreported(named, packetsPerSecond));
  }, { interval: 10_000 });
}

if (isIP(agent) && isPort(ifindex)) {
  showDirection('in');
  showDirection('out');
  showStatus();
  showLink();
  showDiscards();
  byId('rename').onclick = () => location.assign(pageURL('settings', { rename: agent, ifindex }));
} else {
  render(
    byId('main'),
    notice(
      'No port is selected.',
      'Search for one, or choose it on the ',
      element('a', { href: pageURL('agents') }, 'Devices'),
      ' page.',
    ),
  );
}
