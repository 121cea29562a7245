// @ts-check
// One flow: a verdict for both directions, and its path through the fabric, with the rate, drops and problems at each
// hop.

import { count, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { addressText, isIP, withoutSegment } from '../data/addresses.js';
import { get, withQuery } from '../data/api.js';
import { keyOf, linksAround, statusOf } from '../data/fabric.js';
import { allOf, loadTranslation, translated } from '../data/flow-language.js';
import { flowsThrough, topFlows } from '../data/flows.js';
import { loadHosts } from '../data/hosts.js';
import { setBandScope } from '../data/incidents.js';
import { range } from '../data/time-range.js';
import { hostURL, parameter, pathURL } from '../data/urls.js';
import { locationColumn, numberColumn, table, viewColumn, wide } from '../components/columns.js';
import {
  badge,
  button,
  byId,
  element,
  formById,
  link,
  notice,
  render,
  sentence,
  setTitle,
} from '../components/elements.js';
import { FabricDrawing } from '../components/fabric-drawing.js';
import { FlowPanel } from '../components/flow-panel.js';
import { hostLink, tunnelText } from '../components/mentions.js';
import { showVerdict } from '../components/path-verdict.js';
import { showProblemsAt } from '../components/problem-table.js';
import { refresh } from '../components/refresh.js';

/** @typedef {import('../data/fabric.js').Link} Link */
/** @typedef {{port?: string, label?: string, ifindex: string, link?: string}} BranchPort */
/**
 * @typedef {{hop: number, node: string, agent: string, drops: {reason: string}[],
 *   branches: {input?: BranchPort, output?: BranchPort, bitsPerSecond: number, samples: number,
 *   tunnels?: import('../components/mentions.js').Tunnel[]}[]}} Hop
 */
/** @typedef {Hop & Hop['branches'][number]} Step */

/** In a larger fabric, only the switches near the path are drawn. */
const allNodesMax = 24;
/** More agents would make a URL too long. */
const agentsMax = 300;
/** The traffic of a prefix can pass every link. */
const maxBranches = 300;
const tunnelsMax = 3, faultWidthMin = 4;
const source = parameter('source'), destination = parameter('destination'), filter = parameter('filter');
const [form, fields] = formById('query');
for (const [name, value] of Object.entries({ source, destination, filter })) fields[name].value = value;
form.addEventListener('submit', (event) => {
  event.preventDefault();
  location.assign(pathURL(fields.source.value.trim(), fields.destination.value.trim(), fields.filter.value.trim()));
});

/**
 * The known links, and a line between consecutive hops that none connects.
 * @param {Hop[]} hops
 * @param {Link[]} known
 */
function linksToDraw(hops, known) {
  const onPath = new Set(hops.map((hop) => hop.node)), first = hops[0]?.node;
  const isSmall = new Set(known.flatMap((link) => link.ends.map((end) => end.node))).size <= allNodesMax;
  const near = new Set([
    ...onPath,
    ...known.flatMap(({ ends }) => ends.some((end) => end.node === first) ? ends.map((end) => end.node) : []).slice(
      0,
      2 * allNodesMax,
    ),
  ]);
  const drawn = known.filter(({ ends }) => ends.length === 2 && (isSmall || ends.every((end) => near.has(end.node))));
  const inferred = hops.flatMap((hop) => {
    const isReached = hop.branches.some((branch) => drawn.some((link) => link.name === branch.input?.link));
    const before = hops.filter((other) => other.hop === hop.hop - 1 && other.node !== hop.node);
    return isReached ? [] : before.map((other) => ({
      name: `inferred ${other.node} ${hop.node}`,
      ends: [other, hop].map(({ node, agent }) => ({ node, agent })),
    }));
  });
  // Among many switches, consecutive hops say little about which are connected.
  return inferred.length > maxBranches ? drawn : [...drawn, ...inferred];
}

/**
 * @param {FabricDrawing} drawing @param {Hop[]} hops @param {Link[]} known
 * @param {import('../components/finding-list.js').Finding[]} findings the worst first
 */
function draw(drawing, hops, known, findings) {
  /** @type {Map<string | undefined, number>} */
  const rates = new Map();
  for (const side of /** @type {const} */ (['input', 'output'])) {
    for (const [link, branches] of Map.groupBy(hops.flatMap((hop) => hop.branches), (branch) => branch[side]?.link)) {
      rates.set(link, Math.max(rates.get(link) ?? 0, branches.reduce((sum, branch) => sum + branch.bitsPerSecond, 0)));
    }
  }
  const drawn = hops.length > 0 ? linksToDraw(hops, known) : [],
    largest = Math.max(1, ...drawn.map((link) => rates.get(link.name) ?? 0));
  drawing.show(
    new Map([...drawn.flatMap((link) => link.ends), ...hops].map(({ node = '', agent }) => [node, agent])),
    drawn,
    (link) => {
      const rate = rates.get(link.name);
      const position = findings.findIndex((finding) => finding.link === link.name);
      const width = 1 + 7 * (rate ?? 0) / largest;
      if (position >= 0) {
        const { severity, summary } = findings[position];
        // Only the worst finding is red, so that it stands out.
        const classes = position === 0 && severity === 'critical' ? 'critical' : 'warning';
        return { classes, text: summary, rank: 4 + findings.length - position, width: Math.max(faultWidthMin, width) };
      }
      if (rate !== undefined) return { classes: 'lit', text: scaled(rate, 'bit/s'), rank: 2 + rate / largest, width };
      if (link.name.startsWith('inferred ')) {
        return {
          classes: 'lit inferred',
          text: 'consecutive hops without a known link',
          rank: 2,
        };
      }
      return range.isLive && statusOf(link) === 'down'
        ? { classes: 'down', text: 'down', rank: 1 }
        : { classes: 'unlit', text: 'not on the path', rank: 0 };
    },
    (node) => {
      const hop = hops.find((hop) => hop.node === node);
      if (!hop) return { classes: 'unlit', text: '', rank: 0 };
      const finding = findings.find(({ location }) => location.agent === hop.agent);
      const fault = finding?.summary ?? (hop.drops.length > 0 ? 'drops packets' : '');
      const isWorst = finding === findings[0] && finding?.severity !== 'warning';
      return {
        classes: fault ? `lit ${isWorst ? 'bad' : 'warn'}` : 'lit',
        text: `hop ${hop.hop}${fault && `, ${fault}`}`,
        rank: 1,
      };
    },
  );
}

/** @param {{source: string, destination: string}[]} tenants those that use the same addresses */
function showTenants(tenants) {
  const choices = tenants.map((tenant) =>
    button(`${tenant.source || 'any'} → ${tenant.destination || 'any'}`, () => {
      location.assign(pathURL(tenant.source, tenant.destination, filter));
    }, { 'aria-pressed': String(tenant.source === source && tenant.destination === destination) })
  );
  render(byId('tenant-choices'), choices);
  byId('tenants').hidden = tenants.length === 0;
}

/**
 * Counts each packet once. Several switches with the first hop number may be in series if their links are unknown, and
 * a switch can be two hops.
 * @param {Hop[]} hops @param {import('../data/flows.js').FlowQuery} query @param {AbortSignal} signal
 */
function flowsOn([first, ...others], query, signal) {
  const isOnlyEntry = others.every(({ hop, agent }) => hop > first.hop && agent !== first.agent);
  const agents = [...new Set([first, ...others].map(({ agent }) => agent))];
  return isOnlyEntry
    ? flowsThrough([first.agent], query, signal)
    : topFlows({ ...query, agents: agents.length <= agentsMax ? agents.join(';') : undefined }, signal);
}

function showPath() {
  /** @type {Step[]} */
  let steps = [];
  /** @param {Step} step @param {BranchPort} [port] */
  const at = ({ agent, node }, port) =>
    port && { agent, node, ifindex: port.ifindex, port: port.port, label: port.label };
  const reasons = (/** @type {Step} */ step) => step.drops.map((drop) => drop.reason).join(', ');
  /** @type {import('../components/columns.js').Table<Step>} */
  const hopTable = table(byId('hops'), {
    label: 'Hops',
    key: (step) => `${step.hop} ${step.agent} ${step.input?.ifindex} ${step.output?.ifindex}`,
    limit: 20,
    columns: [
      numberColumn('Hop', (step) => step.hop, count),
      locationColumn('In', (step) => at(step, step.input) ?? { agent: step.agent, node: step.node }),
      locationColumn('Out', (step) => at(step, step.output)),
      numberColumn('Mean rate', (step) => step.bitsPerSecond, (rate) => scaled(rate, 'bit/s'), 'bit/s'),
      wide(numberColumn('Samples', (step) => step.samples, count)),
      viewColumn('Drops', reasons, (step) => step.drops.length > 0 && badge(reasons(step), 'bad')),
    ],
    empty: () =>
      notice(
        'No packet of this flow was sampled in this time range.',
        'Paths require the history. A small flow may appear in a longer range.',
      ),
  });
  const drawing = new FabricDrawing(byId('fabric'));
  const connections = new FlowPanel({ label: 'Connections', chart: byId('chart'), table: byId('flows') });
  const selection = allOf(source && `src ${source}`, destination && `dst ${destination}`, filter);
  const reloadProblems = showProblemsAt(
    byId('problems'),
    (location) =>
      steps.some((step) =>
        step.agent === location.agent &&
        (!location.ifindex || [step.input, step.output].some((port) => keyOf(at(step, port) ?? {}) === keyOf(location)))
      ),
    () => [...new Set(steps.map((step) => step.agent))],
  );
  refresh(byId('path'), async (signal) => {
    await loadTranslation(filter, signal);
    // A filter alone has no return direction.
    const path = withQuery(`fabric/${source || destination ? 'verdict' : 'path'}/json`, {
      source,
      destination,
      filter: translated(filter),
      maxBranches,
      ...range.parameters,
    });
    const [response] = await Promise.all([
      get(path, {}, signal),
      loadHosts([source, destination]),
    ]);
    /** @type {Hop[]} */
    const hops = (response.forward ?? response).hops,
      query = { keys: ['transport', 'sourceport', 'destinationport'], filter: response.forward?.filter ?? selection };
    if (response.forward) await showVerdict(byId('verdict'), response);
    showTenants(response.tenants ?? []);
    setBandScope(hops.length <= allNodesMax ? { agent: hops.map((hop) => hop.agent) } : {});
    steps = hops.flatMap((hop) => hop.branches.map((branch) => ({ ...hop, ...branch })));
    const ports = steps.flatMap((step) =>
      [step.input, step.output].flatMap((port) => port?.link && at(step, port) || [])
    );
    // The links of the outer switches show the paths that were not taken.
    const outer = [...hops.slice(0, 1), ...hops.slice(-1)].map((hop) => hop.agent);
    const known = await linksAround(ports, signal, outer);
    hopTable.show(steps);
    draw(drawing, hops, known, response.forward?.findings ?? []);
    reloadProblems();
    /** @param {string} text @param {{addresses: string[]}} [host] */
    const end = (text, host) =>
      isIP(withoutSegment(text)) || !isIP(host?.addresses[0] ?? '')
        ? hostLink(text || 'any')
        : link(text, hostURL(host?.addresses[0] ?? ''));
    render(byId('title'), end(source, response.source), ' → ', end(destination, response.destination));
    const resolved = [response.source, response.destination].filter((host) =>
      host?.name && ![source, destination].includes(addressText(host.addresses[0] ?? ''))
    );
    const tunnels = [...new Set(steps.flatMap((step) => step.tunnels ?? []).map(tunnelText))];
    render(
      byId('reverse'),
      resolved.map((host) => sentence(`${host.name} is ${host.addresses.join(', ')} · `)),
      tunnels.slice(0, tunnelsMax).map((text) => `Tunnel ${text} · `),
      tunnels.length > tunnelsMax && 'more tunnels · ',
      element('a', { href: pathURL(destination, source) }, 'Return path'),
      response.history?.truncated && ' · Only the largest branches are shown; select fewer hosts for the others.',
    );
    showCurl([['Path', path]]);
    byId('traffic').hidden = hops.length === 0;
    if (hops.length > 0) await connections.show(await flowsOn(hops, { ...query, isInner: tunnels.length > 0 }, signal));
  }, { interval: 30_000 });
}

if (source || destination || filter) {
  setTitle(`${source || 'any'} → ${destination || 'any'}`);
  showPath();
} else {
  render(byId('path'), notice('Enter a source or a destination.', 'Each is a host name, an IP address or a prefix.'));
}
