// @ts-check
// The flow explorer: any keys, value and filter over the time range.

import { onReturn, read, write } from '../address.js';
import { complete } from '../completion.js';
import { showCurl } from '../frame.js';
import { segment } from '../server.js';
import { addressText, isIP } from '../data/addresses.js';
import { get } from '../data/api.js';
import { explorerState, keyAt, narrowed, shortKey, shortKeys, splitKeys } from '../data/flow-language.js';
import { definitionOf, flowsPath, isWholeHostKey, topFlows } from '../data/flows.js';
import { hostOf } from '../data/hosts.js';
import { loadNames } from '../data/names.js';
import { hasScope } from '../data/scope.js';
import { pageURL } from '../data/urls.js';
import { button, byId, element, formById, notice, render } from '../components/elements.js';
import { FlowPanel } from '../components/flow-panel.js';
import { locationLinks } from '../components/mentions.js';
import { refresh } from '../components/refresh.js';
import { drawSankey } from '../components/sankey.js';
import { offerDefinition } from '../components/saved-views.js';

/** With a `name` and no `keys`, the page shows that definition. Without a `mode`, the query decides. */
const defaults = {
  keys: '',
  unit: 'bits',
  filter: '',
  agents: 'ALL',
  mode: '',
  dropped: '',
  name: '',
  view: 'chart',
  endpoint: '',
};
/** @typedef {typeof defaults} State */

/** @type {Record<string, Partial<State>>} */
const presets = {
  Talkers: { keys: 'source' },
  Conversations: { keys: 'source,destination,service' },
  Services: { keys: 'transport,service' },
  Workloads: { keys: 'sourceworkload,destinationworkload' },
  Drops: { keys: 'reason,agent,source,destination', unit: 'frames', mode: 'sum', dropped: 'true' },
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

/** @returns {State} */
function readState() {
  const given = /** @type {State} */ (read(defaults));
  return given.keys || given.name ? given : { ...given, ...presets.Conversations };
}

/** @param {Partial<State>} changes */
function go(changes) {
  state = { ...state, name: '', ...changes };
  write(state, defaults, true);
  showForm();
  reload();
}

/** An address matches at any level. @param {string} key @param {string} value */
const addFilter = (key, value) =>
  go({
    filter: isWholeHostKey(key)
      ? narrowed(state.filter, shortKey(key), ...hostOf(value).addresses.map(addressText))
      : narrowed(state.filter, keyAt(key, 'host'), value),
  });

const showsGuests = () => splitKeys(state.keys).some((key) => key.startsWith('guest'));

/** The same keys for guests, or for hosts. @param {string} keys @param {boolean} ofGuests */
const keysOf = (keys, ofGuests) =>
  splitKeys(keys).map((key) => keyAt(key.includes(':') ? key : shortKey(key), ofGuests ? 'guest' : '')).join(',');

/** Retains the user's filter, but not that of another preset. @param {Partial<State>} preset */
function applyPreset(preset) {
  const filter = preset.filter ??
    (Object.values(presets).some((other) => other.filter === state.filter) ? '' : state.filter);
  go({ unit: 'bits', dropped: '', mode: '', ...preset, keys: keysOf(preset.keys ?? '', showsGuests()), filter });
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
  render(
    byId('presets'),
    Object.entries(presets).map(([title, preset]) =>
      button(title, () => applyPreset(preset), {
        'data-preset': title,
        'aria-pressed': String(preset.keys === keysOf(state.keys, false)),
      })
    ),
  );
  render(
    byId('levels'),
    ['Hosts', 'Guests'].map((title, index) =>
      button(title, () => go({ keys: keysOf(state.keys, index > 0) }), {
        'data-level': title,
        'aria-pressed': String(showsGuests() === index > 0),
      })
    ),
  );
  byId('levels').hidden = keysOf(state.keys, true) === keysOf(state.keys, false);
  render(
    byId('views'),
    Object.entries({ chart: 'Time series', sankey: 'Sankey' }).map(([view, title]) =>
      button(title, () => go({ view, name: state.name }), {
        'data-view': view,
        'aria-pressed': String(view === state.view),
      })
    ),
  );
  byId('chart').hidden = state.view === 'sankey';
  byId('sankey').hidden = state.view !== 'sankey';
}

form.addEventListener('submit', (event) => {
  event.preventDefault();
  const [keys, unit, filter, agents, mode] = ['keys', 'unit', 'filter', 'agents', 'mode'].map((name) =>
    fields[name].value.trim()
  );
  go({ keys, unit, filter, agents: agents || 'ALL', mode, dropped: fields.dropped.checked ? 'true' : '' });
});
for (const name of ['unit', 'mode', 'dropped']) fields[name].addEventListener('change', () => form.requestSubmit());
fields.endpoint.addEventListener('change', () => go({ endpoint: fields.endpoint.value }));
fields.endpoint.parentElement?.toggleAttribute('hidden', !hasScope);
for (const name of ['keys', 'filter']) {
  complete(
    fields[name],
    () => [...[...shortKeys].map(([text, note]) => ({ text, note })), ...knownKeys],
  );
}

// The flows

const currentQuery = () => ({
  keys: splitKeys(state.keys),
  unit: state.unit,
  filter: state.filter,
  agents: state.agents,
  mode: state.mode,
  dropped: Boolean(state.dropped),
  count: 100,
  endpoint: hasScope ? state.endpoint : '',
});

function noFlows() {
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
    'A sample counts only if it has every key and matches the filter.',
  );
}

/** A host that shares its address is selected by its VLAN. @param {string} key @param {string} value */
function filterBy(key, value) {
  const [, address = value, vlan] = isWholeHostKey(key) && value.match(/^(.+)@vlan(\d+)$/) || [];
  if (vlan) state = { ...state, filter: narrowed(state.filter, 'or:vlan:vlansource', vlan) };
  addFilter(key, address);
}

const panel = new FlowPanel({
  label: 'Top flows',
  chart: byId('chart'),
  table: byId('flows'),
  limit: 20,
  onFilter: filterBy,
  empty: noFlows,
});

function showSankey() {
  if (result && state.view === 'sankey') drawSankey(byId('sankey'), result, panel, filterBy);
}

const reload = refresh(byId('results'), async (signal) => {
  if (state.name && !state.keys && state !== loaded) {
    const defined = explorerState(await get(definitionPath(state.name), {}, signal));
    state = loaded = { ...state, ...defined, mode: state.mode || defined.mode };
    showForm();
  }
  const query = currentQuery(),
    ifindex = state.filter.match(/\b(?:in|out)putifindex=(\d+)/)?.[1],
    isPort = ifindex && isIP(state.agents);
  [result] = await Promise.all([topFlows(query, signal), loadNames(isPort ? [state.agents] : [])]);
  // Only the history knows the directions.
  fields.endpoint.parentElement?.toggleAttribute('hidden', !hasScope || !result.isRecorded);
  const shown = panel.show(result).then(showSankey);
  render(byId('what'), state.name, isPort && [' on ', locationLinks({ agent: state.agents, ifindex })]);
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
}, { interval: 30_000, isTimed: false });

onReturn(() => {
  state = readState();
  showForm();
  reload();
});
showForm();
