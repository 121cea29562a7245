// @ts-check
// The flow explorer: any keys, value and filter over the time range.

import { onReturn, read, write } from '../address.js';
import { complete } from '../completion.js';
import { showCurl } from '../frame.js';
import { segment } from '../server.js';
import { isIP } from '../data/addresses.js';
import { get } from '../data/api.js';
import { countryKey, dimensionOf, keyTitled, networkKey, offerLabels } from '../data/dimensions.js';
import { explorerState } from '../data/explorer-state.js';
import { allOf, keyAt, networkDrops, shortKey, shortKeys, splitKeys, vniKey } from '../data/flow-language.js';
import { definitionOf, flowsPath, isCount } from '../data/flows.js';
import { setBandScope } from '../data/incidents.js';
import { knownLabels } from '../data/label-values.js';
import { loadNames, lookUp } from '../data/names.js';
import {
  flowsWithNetworks,
  isNetworkKey,
  loadNetworkNames,
  missingDatabases,
  takeMissingDatabases,
  workerAdvice,
} from '../data/networks.js';
import { hasScope } from '../data/scope.js';
import { loadSelectedHosts, parseSelections, selectionFilter, selectionsText, valuesOf } from '../data/selections.js';
import { pageURL } from '../data/urls.js';
import { databaseNotice } from '../components/database-notice.js';
import { button, byId, element, formById, notice, render } from '../components/elements.js';
import { dimensionChips, dimensionOptions, selectableRows, selectionChip } from '../components/explorer-controls.js';
import { FlowPanel } from '../components/flow-panel.js';
import { locationLinks } from '../components/mentions.js';
import { otherFlowsSwitch } from '../components/other-flows.js';
import { refresh } from '../components/refresh.js';
import { offerDefinition } from '../components/saved-views.js';

/** With a `name` and no `keys`, the page shows that definition. Without a `mode`, the query decides. */
const defaults = {
  keys: '',
  unit: 'bits',
  filter: '',
  rows: '',
  agents: 'ALL',
  mode: '',
  dropped: '',
  name: '',
  view: 'chart',
  endpoint: '',
};
/** @typedef {typeof defaults} State */

/** A server's replies have its own port as their service, so its clients' ports do not count. */
const portCount = 'count:hostservice', hostCount = 'count:hostaddress:hostdestination';
const views = { chart: 'Time series', sankey: 'Sankey', directions: 'In and out' };

/** @type {Record<string, Partial<State>>} */
const standardPresets = {
  Talkers: { keys: 'source' },
  Conversations: { keys: 'source,destination,service' },
  Services: { keys: 'transport,service' },
  Networks: { keys: networkKey('source') },
  Countries: { keys: countryKey('source') },
  Workloads: { keys: 'sourceworkload,destinationworkload' },
  'Fan-out': { keys: 'source', unit: hostCount },
  Drops: {
    keys: 'reason,agent,source,destination',
    filter: networkDrops,
    unit: 'frames',
    mode: 'sum',
    dropped: 'true',
  },
  RoCE: { keys: 'source,destination,ibbtopname', filter: 'udpdestinationport=4791' },
};

/** @param {string} name */
const definitionPath = (name) => `flow/${segment(name)}/json`;
const [form, fields] = formById('query');
/** The state that was read from a definition, which may have no keys. @type {State | null} */
let loaded = null;
/** @type {State} */
let state = readState();
/** The keys that occur in the traffic, with their descriptions. @type {{text: string, note: string}[]} */
let knownKeys = [];
/** @type {import('../data/flows.js').FlowResult | null} */
let result = null;
/** What the server has besides samples. */
let available = { workloads: false, learnedRoutes: false, asn: false, country: false };

/** Those that can have data on this server. @returns {[string, Partial<State>][]} */
function presets() {
  const tenant = keyTitled('Source tenant') ?? keyTitled('Source customer');
  /** @param {RegExp} pattern */
  const hasKey = (pattern) => knownKeys.some(({ text }) => pattern.test(text));
  /** @type {Record<string, boolean>} */
  const hasData = {
    Networks: available.asn || available.learnedRoutes || hasKey(/^bgpsourceas$/),
    Countries: available.country,
    Workloads: available.workloads,
    Drops: hasKey(/^reason$/),
    RoCE: hasKey(/^ibbtopname$/),
    Tenants: tenant !== undefined,
    VNIs: hasKey(/^(vxlan|geneve)?vni$/),
  };
  const all = { ...standardPresets, Tenants: { keys: tenant }, VNIs: { keys: vniKey } };
  return Object.entries(all).filter(([title]) => hasData[title] ?? true);
}

/** @returns {State} */
function readState() {
  const given = /** @type {State} */ (read(defaults));
  return given.keys || given.name ? given : { ...given, ...standardPresets.Conversations };
}

/** Every control applies it, whether or not Enter was pressed. */
const typedFilter = () => fields.filter.value.trim();

/** @param {Partial<State>} changes */
function go(changes) {
  state = { ...state, name: '', filter: typedFilter(), ...changes };
  write(state, defaults, true);
  showForm();
  reload();
}

const selections = () => parseSelections(state.rows);
/** @param {import('../data/selections.js').Selection} selection */
const select = (selection) => go({ rows: selectionsText([...selections(), selection]) });
/** @param {string[]} keys */
const groupBy = (keys) => go({ keys: [...new Set(keys)].join(',') });

const isFanOut = () => [hostCount, portCount].includes(state.unit);
const showsGuests = () => splitKeys(state.keys).some((key) => key.startsWith('guest'));

/** The same keys for guests, or for hosts. @param {string} keys @param {boolean} ofGuests */
const keysOf = (keys, ofGuests) =>
  splitKeys(keys).map((key) => keyAt(key.includes(':') ? key : shortKey(key), ofGuests ? 'guest' : '')).join(',');

/** Retains the user's filter, but not that of another preset. @param {Partial<State>} preset */
function applyPreset(preset) {
  const filter = preset.filter ??
    (Object.values(standardPresets).some((other) => other.filter === typedFilter()) ? '' : typedFilter());
  const keys = keysOf(preset.keys ?? '', showsGuests()), view = state.view === 'directions' ? 'chart' : state.view;
  go({ unit: 'bits', dropped: '', mode: '', ...preset, keys, filter, view });
}

/** @param {boolean} isShown */
function showAdvanced(isShown) {
  byId('advanced').hidden = !isShown;
  byId('show-advanced').ariaExpanded = String(isShown);
}

/** Opens the fields that narrow or change the result, so that they are not overlooked. */
function revealSettings() {
  if (state.agents !== 'ALL' || state.mode || state.dropped) showAdvanced(true);
}

/** What depends on the labels, keys and names that are known. Unlike `showForm`, it leaves typed text alone. */
function showChoices() {
  const keys = splitKeys(state.keys), all = selections();
  /** @param {Partial<State>} preset */
  const isShown = (preset) => preset.keys === keysOf(state.keys, false) && isCount(preset) === isCount(state);
  render(
    byId('presets'),
    presets().map(([title, preset]) =>
      button(title, () => applyPreset(preset), { 'data-preset': title, 'aria-pressed': String(isShown(preset)) })
    ),
  );
  render(byId('dimensions'), dimensionChips(keys, groupBy));
  render(fields.dimension, dimensionOptions(keys));
  render(
    byId('selections'),
    all.map((one, index) => selectionChip(one, () => go({ rows: selectionsText(all.toSpliced(index, 1)) }))),
  );
}

function showForm() {
  for (const name of /** @type {const} */ (['unit', 'mode'])) {
    const values = [...fields[name].querySelectorAll('option')].map((option) => option.value);
    if (!values.includes(state[name])) fields[name].append(element('option', {}, state[name]));
  }
  for (const name of /** @type {const} */ (['keys', 'unit', 'filter', 'agents', 'mode'])) {
    fields[name].value = state[name];
  }
  fields.endpoint.value = state.endpoint;
  fields.dropped.checked = Boolean(state.dropped);
  showChoices();
  // 'In and out' has its own keys, so it has levels whatever the dimensions are.
  const hasLevels = keysOf(state.keys, true) !== keysOf(state.keys, false), keys = hasLevels ? state.keys : 'source';
  render(
    byId('levels'),
    ['Hosts', 'Guests'].map((title, index) =>
      button(title, () => go({ keys: keysOf(keys, index > 0) }), {
        'data-level': title,
        'aria-pressed': String(showsGuests() === index > 0),
      })
    ),
  );
  byId('levels').hidden = !hasLevels && state.view !== 'directions';
  render(
    byId('views'),
    Object.entries(views).map(([view, title]) =>
      button(title, () => go({ view, name: state.name }), {
        'data-view': view,
        'aria-pressed': String(view === state.view),
      })
    ),
  );
  byId('chart').hidden = state.view === 'sankey';
  byId('sankey').hidden = state.view !== 'sankey';
  byId('directions').hidden = state.view !== 'directions';
  byId('top').hidden = byId('grouping').hidden = state.view === 'directions';
}

form.addEventListener('submit', (event) => {
  event.preventDefault();
  const [keys, unit, filter, agents, mode] = ['keys', 'unit', 'filter', 'agents', 'mode'].map((name) =>
    fields[name].value.trim()
  );
  go({ keys, unit, filter, agents: agents || 'ALL', mode, dropped: fields.dropped.checked ? 'true' : '' });
});
for (const name of ['unit', 'mode', 'dropped']) fields[name].addEventListener('change', () => form.requestSubmit());
fields.dimension.addEventListener('change', () => {
  const key = fields.dimension.value, needed = dimensionOf(key)?.needs ?? [];
  fields.dimension.value = '';
  if (key) groupBy([...splitKeys(state.keys), needed, keyAt(key, showsGuests() ? 'guest' : '')].flat());
});
byId('show-advanced').addEventListener('click', () => showAdvanced(Boolean(byId('advanced').hidden)));
fields.keys.addEventListener('invalid', () => showAdvanced(true));
fields.endpoint.addEventListener('change', () => go({ endpoint: fields.endpoint.value }));
fields.endpoint.parentElement?.toggleAttribute('hidden', !hasScope);
for (const name of ['keys', 'filter']) {
  complete(
    fields[name],
    () => [...[...shortKeys].map(([text, note]) => ({ text, note })), ...knownKeys],
  );
}

// The flows

const typedQuery = () => ({
  keys: splitKeys(state.keys),
  unit: isFanOut() && showsGuests() ? state.unit.replace(/host(?=service|destination)/, 'guest') : state.unit,
  filter: state.filter,
  agents: state.agents,
  mode: state.mode,
  dropped: Boolean(state.dropped),
  count: 100,
  endpoint: hasScope ? state.endpoint : '',
});

function currentQuery() {
  // Packets of other protocols have no port to count.
  const hasPort = state.unit === portCount ? `${keyAt('service', showsGuests() ? 'guest' : 'host')}!=-` : '';
  return { ...typedQuery(), filter: allOf(state.filter, selectionFilter(selections()), hasPort) };
}

/** Those that the latest query needs. @type {import('../data/networks.js').Database[]} */
let lackedDatabases = [];
let databaseAdvice = '';

/** The AS numbers among the values of rows or selections. @param {Record<string, string>[]} rows */
const networksIn = (rows) =>
  rows.flatMap((values) => Object.keys(values).filter(isNetworkKey).map((key) => values[key]));

/** What a breakdown by network or country leaves out. @param {Awaited<ReturnType<typeof flowsWithNetworks>>} found */
function internetNotes({ query, flows, isFromDatabase }) {
  if (flows.length === 0) return null;
  const notes = [
    query.keys.some((key) => dimensionOf(key)?.group === 'Internet') &&
    'Traffic of an unknown network or country, such as that of private addresses, is not included.',
    isFromDatabase && 'Summaries have no BGP attributes, so all networks are from the AS database.',
  ];
  return [
    element('p', { class: 'muted caveats' }, notes.filter(Boolean).join(' ') || null),
    databaseNotice(lackedDatabases),
  ];
}

function noFlows() {
  if (lackedDatabases.length > 0) return databaseNotice(lackedDatabases);
  const keys = splitKeys(state.keys), seen = new Set([...shortKeys.keys(), ...knownKeys.map((key) => key.text)]);
  const absent = knownKeys.length > 0 ? keys.filter((key) => /^\w+$/.test(key) && !seen.has(shortKey(key))) : [];
  if (state.dropped) {
    return notice(
      'No drop notifications match.',
      'Many switches do not send them. ',
      element('a', { href: pageURL('drops') }, 'Drops'),
      ' also shows the discard counters.',
    );
  }
  if (keys.includes('reason')) {
    return notice(
      'No samples match.',
      'Most switches report reasons in ',
      button('drop notifications', () => go({ dropped: 'true', unit: 'frames' }), { class: 'link' }),
      '.',
    );
  }
  if (showsGuests()) {
    return notice('No samples of guests match.', 'Guests are the VMs and pods inside the tunnels of a host.');
  }
  if (['edge', 'core'].includes(state.mode)) {
    return notice('No samples match.', `The aggregation '${state.mode}' needs a configured topology.`);
  }
  return notice(
    'No samples match in this time range.',
    absent.length > 0 ? `These keys do not occur in the traffic: ${absent.join(', ')}. ` : '',
    databaseAdvice,
    'A sample counts only if it has every key and matches the filter.',
  );
}

const panel = new FlowPanel({
  label: 'Top flows',
  chart: byId('chart'),
  table: byId('flows'),
  limit: 20,
  explorer: selectableRows(select),
  omitsOther: otherFlowsSwitch(byId('chart')),
  empty: noFlows,
});

async function showSankey() {
  if (state.view !== 'sankey') return;
  const { drawSankey } = await import('../components/sankey.js');
  /** @param {string} key @param {string} value */
  const keep = (key, value) => select({ values: { [key]: value }, isExcluded: false });
  if (result) drawSankey(byId('sankey'), result, panel, keep);
}

const reload = refresh(byId('results'), async (signal) => {
  if (state.name && !state.keys && state !== loaded) {
    const defined = explorerState(await get(definitionPath(state.name), {}, signal));
    state = loaded = { ...state, ...defined, mode: state.mode || defined.mode };
    showForm();
    revealSettings();
  }
  if ((state.keys + state.rows).includes('label:')) {
    // Without the labels, such a key has no title, and 'Received' would have the filter of 'Sent'.
    await knownLabels(signal).then(offerLabels, (error) => state.view === 'directions' && Promise.reject(error));
  }
  const selected = selections().map(({ values }) => values);
  await Promise.all([
    loadSelectedHosts(selections()),
    loadNames(selected.map((values) => values.agent)),
    loadNetworkNames(networksIn(selected), signal),
  ]);
  showChoices();
  const query = currentQuery(),
    ifindex = state.filter.match(/\b(?:in|out)putifindex=(\d+)/)?.[1],
    isPort = ifindex && isIP(state.agents);
  setBandScope({ agent: state.agents.split(';').filter(isIP), ifindex: isPort ? ifindex : undefined });
  if (state.view === 'directions') {
    const { showDirections } = await import('../components/flow-directions.js');
    render(byId('what'));
    return showDirections(typedQuery(), selections(), showsGuests() ? 'guest' : '', signal);
  }
  const [found] = await Promise.all([flowsWithNetworks(query, signal), loadNames(isPort ? [state.agents] : [])]);
  await loadNetworkNames(networksIn(found.flows.map((flow) => valuesOf(query.keys, flow))), signal);
  const readsDatabase = /\b(asn|country):/.test(`${query.keys} ${query.filter}`);
  databaseAdvice = readsDatabase && found.flows.length === 0 ? await workerAdvice(signal) : '';
  result = found;
  lackedDatabases = takeMissingDatabases(signal);
  render(byId('internet'), internetNotes(found));
  // Only the history knows the directions.
  fields.endpoint.parentElement?.toggleAttribute('hidden', !hasScope || !result.isRecorded);
  const shown = panel.show(result).then(showSankey);
  render(
    byId('what'),
    state.name,
    isPort && [' on ', locationLinks({ agent: state.agents, ifindex })],
    isCount(query) && ' distinct values in the samples of the range; the chart counts them in each step',
  );
  showCurl([
    ['Top flows', flowsPath({ ...query, mode: result.mode })],
    ['Define it, for live queries and thresholds', 'flow/example/json', { method: 'PUT', body: definitionOf(query) }],
  ]);
  await shown;
});
addEventListener('resize', showSankey);

offerDefinition(() => definitionOf(currentQuery()));

/** @type {Record<string, string> | null} */
let descriptions = null;
refresh(form, async (signal) => {
  descriptions ??= await get('flowkeys/descriptions/json', {}, signal);
  // The first source of a key, without its reference to the specification.
  knownKeys = Object.keys(await get('flowkeys/json', {}, signal)).map((text) => ({
    text,
    note: descriptions?.[text.replace(/\.\d+$/, '')]?.replace(/ \(.*/, '') ?? '',
  }));
  // The other dimensions do not depend on the leader.
  const [workloads, routeSources, missing] = await Promise.all([
    lookUp('workloads/json', { limit: 0 }, signal),
    lookUp('bgp/source/json', {}, signal),
    missingDatabases(signal),
    knownLabels(signal).then(offerLabels, () => {}),
  ]);
  available = {
    workloads: workloads?.status.assignments > 0,
    learnedRoutes: Object.keys(routeSources ?? {}).length > 0,
    asn: !missing.includes('asn'),
    country: !missing.includes('country'),
  };
  showChoices();
}, { interval: 30_000, isTimed: false });

onReturn(() => {
  state = readState();
  showForm();
  revealSettings();
  reload();
});
showForm();
revealSettings();
