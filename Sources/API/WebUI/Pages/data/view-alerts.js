// @ts-check
// Turns what a chart shows into presets of the alert form. The URL of the Settings page carries it there.

import { unitOf as metricUnit } from '../format.js';
import { isIP } from './addresses.js';
import { get } from './api.js';
import { allOf, loadTranslation, shortKey, shortKeys, splitKeys, unitOf } from './flow-language.js';
import { definitionOf, isRate, symbolOf, topFlows } from './flows.js';
import { agentName } from './names.js';
import { hasScope, scope as pageScope } from './scope.js';
import { parameter } from './urls.js';

/**
 * @typedef {object} Preset
 * @property {string} title
 * @property {string[]} metrics each gets a threshold; with `flow`, the preferred name of that definition
 * @property {number} [value]
 * @property {string} [unit]
 * @property {number} [factor] from the unit to that of the metric
 * @property {string} [note]
 * @property {Record<string, unknown>} [flow]
 * @property {{byFlow?: boolean, aggMode?: string, filter?: Record<string, string[]>}} [threshold]
 * @property {Record<string, string[]>} [peerFilter] each metric gets a second threshold with this filter
 */

/** In these modes, the flows of a chart add up to the rate of the same query without keys. */
const additiveModes = ['dedup', 'sum', 'edge', 'ports', 'direction'];
/** The modes that only the history has, and those that replace them for a total. @type {Record<string, string>} */
const totalModes = { ports: 'sum', direction: 'dedup' };
/** The most that a definition tracks at each data source. */
const flowsMax = 20;
/** @type {Record<string, string>} */
const modeTexts = {
  dedup: 'counting each packet once at the ports',
  sum: 'summed over the ports',
  direction: 'summed over the ports',
  edge: 'summed over the edge ports',
  core: 'at the busiest link',
  max: 'at the busiest port',
  min: 'at the least busy port',
  avg: 'averaged over the ports',
  agent: 'at the busiest switch',
};

/** A threshold's selector chooses ports, whereas the charts of a scope have the traffic from or to it. */
const scopeNote = 'It watches only what these ports sample, usually the traffic that the scope sends. ' +
  'The chart may also have what the scope receives, so check the suggested threshold. ';

/** The selected agents; none if all are. @returns {Promise<{address: string, name?: string}[]>} */
async function selectedAgents() {
  const selector = parameter('agents');
  if (['', 'ALL'].includes(selector)) return [];
  const found = Object.entries(await get('agents/json', { agent: selector.split(';') })).map(([address, agent]) => ({
    address,
    name: agentName(agent),
  }));
  const silent = selector.split(';').filter((agent) =>
    isIP(agent) && !found.some(({ address }) => address === agent.toUpperCase())
  );
  if (found.length + silent.length === 0) {
    throw new Error(`An alert cannot be limited to '${selector}'. Select ALL, or agents by name or address.`);
  }
  return [...found, ...silent.map((address) => ({ address: address.toUpperCase() }))];
}

/** @param {Record<string, string[]>} filter */
const unlessEmpty = (filter) => Object.keys(filter).length > 0 ? filter : undefined;

/** @param {Awaited<ReturnType<typeof selectedAgents>>} agents @param {string} place @returns {Preset} */
function metricPreset(agents, place) {
  const metrics = parameter('metrics').split(','), where = new URLSearchParams(parameter('where'));
  const filter = Object.fromEntries([...where.keys()].map((name) => [name, where.getAll(name)]));
  if (parameter('ifindex')) filter.ifindex = parameter('ifindex').split(',');
  const conditions = Object.entries(filter).map(([name, patterns]) => ` with ${name} ${patterns.join(' or ')}`).join(
    ',',
  );
  if (agents.length > 0) filter.agent = agents.map((agent) => agent.address);
  const aggMode = parameter('mode') || undefined, names = metrics.join(' or ');
  const peer = parameter('peer'), atPeer = peer && ', or at the other end of the link';
  return {
    title: 'This view',
    peerFilter: peer ? { agent: [peer], ifindex: parameter('peerIfindex').split(',') } : undefined,
    metrics,
    value: Number(parameter('above')) || undefined,
    unit: metricUnit(metrics[0]) || (/errors|discards/.test(metrics[0]) ? 'per second' : 'value'),
    threshold: { aggMode, filter: unlessEmpty({ ...filter, ...pageScope }) },
    note: aggMode
      ? `Fires when the ${aggMode} of ${names} over all data sources${place}${conditions} is above the threshold.`
      : `Fires when ${names} is above the threshold at any data source${place}${conditions}${atPeer}.`,
  };
}

/**
 * The query whose flows add up to the top of a chart. Without keys, its small flows count too.
 * @param {import('./flows.js').FlowQuery & {mode: string}} query
 */
function totalQuery(query) {
  if (!additiveModes.includes(query.mode)) return query;
  // A chart leaves out the packets that lack one of its keys.
  const optional = query.keys.filter((key) =>
    /^guest(source|destination)$/.test(key) || !shortKeys.has(shortKey(key)) && !key.startsWith('null:')
  );
  const filter = allOf(query.filter, ...optional.map((key) => `"${key}"!=null`));
  return { ...query, keys: [], filter, mode: totalModes[query.mode] ?? query.mode };
}

/**
 * The flow definition and the threshold that measure a query as its chart does. Where one port or switch has the value,
 * the threshold applies to each of them, so that the alert has a location.
 * @param {import('./flows.js').FlowQuery & {mode: string}} query
 * @param {string[]} agents
 * @param {boolean} byFlow
 */
async function flowRule(query, agents, byFlow) {
  const labels = pageScope, isOneFlow = byFlow || query.keys.length === 0;
  const isSumOfSwitch = query.mode === 'sum' && agents.length === 1 && !unlessEmpty(labels);
  const isPerSwitch = query.mode === 'agent' || isSumOfSwitch;
  const liveMode = query.mode === 'direction' ? 'sum' : query.mode;
  // The chart has the larger direction, so the threshold must not add both.
  const lacksDirection = query.mode === 'direction' && byFlow && !query.keys.includes('direction');
  const keys = lacksDirection ? [...query.keys, 'direction'] : query.keys;
  const mode = isPerSwitch || query.mode === 'ports' ? 'max' : liveMode;
  const aggMode = mode === 'max' && isOneFlow ? undefined : mode;
  // The agents of an aggregate decide where a packet counts.
  const scope = aggMode && agents.length > 0 ? { agent: agents, ...labels } : labels;
  const filter = allOf(query.filter, agents.length > 0 ? `agent=${agents.join(',')}` : '');
  await loadTranslation(filter);
  return {
    flow: {
      ...definitionOf({ ...query, filter, keys }),
      value: query.unit === 'bits' ? 'bps' : unitOf(query.unit).value,
      aggMode: isPerSwitch ? 'AGENT' : undefined,
      n: flowsMax,
      // Smoothed like a chart's step, so that a few samples in a row do not fire it.
      t: 10,
    },
    threshold: { byFlow, aggMode, filter: unlessEmpty(scope) },
  };
}

/** For a URL without a mode. Live functions apply to each port. @param {import('./flows.js').FlowQuery} query */
async function chartMode(query) {
  if (!isRate(query)) return 'max';
  return (await topFlows({ ...query, count: 1, hasOneStep: true }, AbortSignal.any([]))).mode;
}

/**
 * @param {Awaited<ReturnType<typeof selectedAgents>>} agents
 * @param {string} place
 * @returns {Promise<Record<string, Preset>>}
 */
async function flowPresets(agents, place) {
  const filter = parameter('filter'), keys = splitKeys(parameter('keys'));
  // `flowsThrough` has added this term, not the user.
  const shown = filter.replace(/&?null:direction:ingress=ingress$/, '');
  await loadTranslation(filter);
  const selection = { keys, filter, unit: parameter('unit') || 'bits', dropped: Boolean(parameter('dropped')) };
  const view = { ...selection, mode: parameter('mode') || await chartMode(selection) };
  const [factor, prefix] = Number(parameter('above')) >= 1e6 ? [1e6, 'M'] : [1, ''];
  /** @param {typeof view | ReturnType<typeof totalQuery>} query @param {boolean} byFlow @returns {Promise<Preset>} */
  const preset = async (query, byFlow) => {
    const total = query.keys.length > 0 ? `the sum of the top flows by ${keys.join(', ')}` : 'all traffic';
    const subject = byFlow ? `any flow by ${keys.join(', ')}` : total;
    const matching = shown ? ` that matches '${shown}'` : '', where = modeTexts[query.mode] ?? modeTexts.max;
    const name = `traffic_${agents[0]?.name ?? ''} ${shown || query.keys.join() || 'total'}`;
    return {
      title: byFlow ? 'Any flow of this view' : 'All traffic of this view',
      metrics: [name.replace(/[\W_]+/g, '_').slice(0, 48)],
      value: Number(parameter(byFlow ? 'above' : 'total')) / factor || undefined,
      factor,
      unit: prefix + symbolOf(query) || query.unit,
      ...await flowRule(query, agents.map((agent) => agent.address), byFlow),
      note: `Fires when ${subject}${matching} is above the threshold, ${where}${place}. ` +
        (hasScope && !query.dropped ? scopeNote : '') + 'This also creates a flow definition.',
    };
  };
  const hasTotal = isRate(view) || keys.length === 0;
  return {
    ...keys.length > 0 && { view: await preset(view, true) },
    ...hasTotal && { total: await preset(totalQuery(view), false) },
  };
}

/** The presets that this page's URL describes. @returns {Promise<Record<string, Preset>>} */
export async function viewPresets() {
  if (!parameter('above')) return {};
  const agents = await selectedAgents();
  const labels = Object.entries(pageScope).map(([name, values]) => ` with ${name}=${values.join(' or ')}`);
  const names = agents.map((agent) => agent.name ?? agent.address).join(', ');
  const place = (names && ` of ${names}`) + labels.join(',');
  return parameter('metrics') ? { view: metricPreset(agents, place) } : await flowPresets(agents, place);
}
