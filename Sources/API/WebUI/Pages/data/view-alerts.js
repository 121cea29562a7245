// @ts-check
// Turns what a chart shows into presets of the alert form. The URL of the Settings page carries it there.

import { unitOf as metricUnit } from '../format.js';
import { isIP } from './addresses.js';
import { get } from './api.js';
import { allOf, resolveNames, splitKeys, unitOf } from './flow-language.js';
import { definitionOf, isWholeHostKey, symbolOf } from './flows.js';
import { pageURL, parameter } from './urls.js';

/**
 * @typedef {object} Subject What a chart shows.
 * @property {import('./flows.js').FlowQuery} [flows]
 * @property {string[]} [metrics] preferred for alerts, because counters are exact
 * @property {string} [agents] of the metrics, as are `ifindex` and `where`
 * @property {string} [ifindex] separated by commas
 * @property {boolean} [isAggregate] the chart combines data sources, so it suggests no threshold for one
 * @property {string} [where] a metric filter, as a query string
 */
/**
 * @typedef {object} Preset
 * @property {string} title
 * @property {string[]} metrics each gets a threshold; with `flow`, the preferred name of that definition
 * @property {number} [value]
 * @property {string} [unit]
 * @property {number} [factor] from the unit to that of the metric
 * @property {string} [note]
 * @property {Record<string, unknown>} [flow]
 * @property {{byFlow?: boolean, filter?: Record<string, string[]>}} [threshold]
 */

/** The suggested threshold is this far above the chart's peak. */
const headroom = 1.25;

/**
 * @param {Subject} subject
 * @param {{label: string, values?: (number | null)[], high?: (number | null)[]}[]} series
 * @returns {string | undefined}
 */
export function alertURL({ flows, metrics, agents, ifindex, where, isAggregate }, series) {
  const peak = series.filter((one) => one.label !== 'other').flatMap((one) => one.values ?? one.high ?? []).reduce(
    (a, b) => Math.max(a ?? 0, b ?? 0),
    0,
  );
  const above = Number((headroom * (peak ?? 0)).toPrecision(2)) || 1;
  if (metrics) {
    return pageURL('settings', {
      metrics: metrics.join(','),
      agents,
      ifindex,
      where,
      above: metricUnit(metrics[0]) === '%' ? 80 : isAggregate ? 0 : above,
    });
  }
  return flows &&
    pageURL('settings', {
      ...flows,
      count: undefined,
      dropped: flows.dropped || undefined,
      keys: flows.keys.join(','),
      above,
    });
}

/** The selected agents; none if all are. @returns {Promise<{address: string, name?: string}[]>} */
async function selectedAgents() {
  const selector = parameter('agents');
  if (['', 'ALL'].includes(selector)) return [];
  const found = Object.entries(await get('agents/json', { agent: selector.split(';') })).map(([address, agent]) => ({
    address,
    name: agent.hostName,
  }));
  const silent = selector.split(';').filter((agent) =>
    isIP(agent) && !found.some(({ address }) => address === agent.toUpperCase())
  );
  if (found.length + silent.length === 0) {
    throw new Error(`An alert cannot be limited to '${selector}'. Select ALL, or agents by name or address.`);
  }
  return [...found, ...silent.map((address) => ({ address: address.toUpperCase() }))];
}

/** @param {Awaited<ReturnType<typeof selectedAgents>>} agents @param {string} place @returns {Preset} */
function metricPreset(agents, place) {
  const metrics = parameter('metrics').split(','), where = new URLSearchParams(parameter('where'));
  const filter = Object.fromEntries([...where.keys()].map((name) => [name, where.getAll(name)]));
  if (parameter('ifindex')) filter.ifindex = parameter('ifindex').split(',');
  const conditions = Object.entries(filter).map(([name, patterns]) => ` with ${name} ${patterns.join(' or ')}`).join(
    ',',
  );
  if (agents.length > 0) filter.agent = agents.map((agent) => agent.address);
  return {
    title: 'This view',
    metrics,
    value: Number(parameter('above')) || undefined,
    unit: metricUnit(metrics[0]) || (/errors|discards/.test(metrics[0]) ? 'per second' : 'value'),
    threshold: Object.keys(filter).length > 0 ? { filter } : {},
    note: `Fires when ${metrics.join(' or ')} is above the threshold at any data source${place}${conditions}.`,
  };
}

/**
 * @param {Awaited<ReturnType<typeof selectedAgents>>} agents
 * @param {string} place
 * @returns {Promise<Record<string, Preset>>}
 */
async function flowPresets(agents, place) {
  const filter = parameter('filter'), keys = splitKeys(parameter('keys')), above = Number(parameter('above'));
  // `flowsThrough` has added this term, not the user.
  const shown = filter.replace(/&?null:direction:ingress=ingress$/, '');
  await resolveNames(filter);
  const query = {
    keys,
    unit: parameter('unit') || 'bits',
    dropped: Boolean(parameter('dropped')),
    filter: allOf(filter, agents.length > 0 ? `agent=${agents.map((agent) => agent.address).join(',')}` : ''),
  };
  const [aggMode, where] = parameter('mode') === 'edge' && agents.length === 0
    ? ['edge', 'summed over the edge ports']
    : ['sum', 'agent'].includes(parameter('mode'))
    ? ['AGENT', `summed over the ports${place || ' of any one switch'}`]
    : [undefined, `at any one port${place}`];
  const [factor, prefix] = above >= 1e6 ? [1e6, 'M'] : [1, ''];
  // The chart's peak is a guide only if the threshold measures the same: not a sum over the fabric, and not one flow of
  // a total.
  const isComparable = ['max', 'agent', 'edge'].includes(parameter('mode')) ||
    parameter('mode') === 'sum' && agents.length === 1 || keys.some(isWholeHostKey);
  const suggested = (/** @type {string[]} */ own) =>
    isComparable && own.length === keys.length ? above / factor : undefined;
  /** @param {string} title @param {string} subject @param {string[]} keys @returns {Preset} */
  const preset = (title, subject, keys) => ({
    title,
    metrics: [
      `traffic_${agents[0]?.name ?? ''} ${shown || keys.join() || 'total'}`.replace(/[\W_]+/g, '_').slice(0, 48),
    ],
    value: suggested(keys),
    factor,
    unit: prefix + symbolOf(query) || query.unit,
    // Smoothed like a chart's step, so that a few samples in a row do not fire it.
    flow: {
      ...definitionOf({ ...query, keys, byHost: true }),
      value: query.unit === 'bits' ? 'bps' : unitOf(query.unit).value,
      aggMode,
      t: 10,
    },
    threshold: keys.length > 0 ? { byFlow: true } : {},
    note: `Fires when ${subject}${
      shown ? ` that matches '${shown}'` : ''
    } is above the threshold, ${where}. This also creates a flow definition.`,
  });
  return {
    ...keys.length > 0 && { view: preset('Any flow of this view', `any flow by ${keys.join(', ')}`, keys) },
    total: preset('All traffic of this view', 'all traffic', []),
  };
}

/** The presets that this page's URL describes. @returns {Promise<Record<string, Preset>>} */
export async function viewPresets() {
  if (!parameter('above')) return {};
  const agents = await selectedAgents(),
    place = agents.length > 0 ? ` of ${agents.map((agent) => agent.name ?? agent.address).join(' or ')}` : '';
  return parameter('metrics') ? { view: metricPreset(agents, place) } : await flowPresets(agents, place);
}
