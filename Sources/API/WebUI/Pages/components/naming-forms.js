// @ts-check
// What gives names to parts of the network: label rules and address groups.

import { counted, dateTime } from '../format.js';
import { getUnscoped, send } from '../data/api.js';
import { filterText, listText, parseList, parsePair, parsePairs } from '../data/form-text.js';
import { pageURL } from '../data/urls.js';
import { change, confirmed } from './actions.js';
import { nameColumn, numberColumn, sentenceColumn, table, viewColumn, wide } from './columns.js';
import { addDefinition, definitionSection, noteChange, putDefinition } from './definition-editor.js';
import { badge, button, byId, formById, link } from './elements.js';
import { refresh } from './refresh.js';

/** @typedef {import('./definition-editor.js').Body} Body */

const lists = ['switches', 'ports', 'prefixes', 'vlans', 'vnis'];

/** @param {Body} rule */
const conditionText = (rule) =>
  [
    ...lists.map((name) => rule[name] && `${name} ${listText(rule[name])}`),
    ...['name', 'description'].map((name) => rule[name] && `${name} ~ ${rule[name]}`),
  ].filter(Boolean).join('; ');

/** @param {Body} rule @returns {[text: string, level: string]} */
function matchesOf({ state }) {
  if (!state) return ['unknown', ''];
  if (state.error) return [state.error, 'bad'];
  const nouns = Object.entries({ switches: 'switch', ports: 'port', prefixes: 'prefix', segments: 'segment' });
  const parts = nouns.flatMap(([plural, noun]) => state[plural] > 0 ? counted(state[plural], noun, plural) : []);
  if (state.unknownSwitches) {
    return [listText([...parts, `unknown at ${counted(state.unknownSwitches, 'switch', 'switches')}`]), ''];
  }
  return parts.length > 0 ? [listText(parts), 'good'] : ['nothing', 'warn'];
}

export function showLabelRules() {
  const [, fields] = formById('label-form');
  const startQuery = () => fields.start.value && `?from=${Date.parse(`${fields.start.value}Z`)}`;
  const open = definitionSection({
    route: 'label',
    noun: 'label rule',
    list: 'labels',
    form: 'label-form',
    consequence: 'Alerts, mutes and destinations that select its labels no longer match.',
    columns: [
      sentenceColumn('Labels', ({ body }) => filterText(body.labels)),
      wide(sentenceColumn('Applies to', ({ body }) => conditionText(body))),
      viewColumn('Matches', ({ body }) => matchesOf(body)[0], ({ body }) => badge(...matchesOf(body))),
    ],
    fill(body, isNew) {
      byId('label-past').textContent = isNew
        ? 'A new rule also labels the past, but only where these labels had no value.'
        : 'A change applies from now on.';
      for (const name of lists) fields[name].value = listText(body[name]);
      fields.labels.value = filterText(body.labels);
      fields.pattern.value = body.name ?? '';
      fields.description.value = body.description ?? '';
    },
    read: () => ({
      ...Object.fromEntries(lists.map((name) => [name, parseList(fields[name].value)])),
      labels: Object.fromEntries(parsePairs(fields.labels.value)),
      name: fields.pattern.value || undefined,
      description: fields.description.value || undefined,
    }),
    create(name, body) {
      const words = Object.entries(body.labels).flat().filter((word) => !String(word).includes('$'));
      return addDefinition('label', name, words.slice(0, 2).join('-') || 'rule', body, startQuery());
    },
    replace: (name, body) => putDefinition('label', name, body, startQuery()),
  });
  byId('new-label').onclick = () => open({});
}

/** @param {Body} version an entry of `/history/labels/json` */
function periodText({ from, to, periodCount }) {
  const span = `${from === 0 ? 'oldest data' : dateTime(from)} to ${dateTime(to)}`;
  return periodCount > 1 ? `${span}, in ${counted(periodCount, 'period')}` : span;
}

/** @param {Body} version */
async function removeVersion({ name, rule, remove }) {
  const question = `Remove ${filterText(rule.labels)} of the rule '${name}' from the past?`;
  const consequence = 'The history and bills of its time change, also for closed periods. This cannot be undone.';
  if (!await confirmed('Remove', question, consequence)) return;
  await change(() => send(remove.path.slice(1), { method: remove.method }), () => noteChange('label'));
}

export function showEarlierLabelRules() {
  const section = byId('earlier-labels-section');
  /** @type {import('./columns.js').Table<Body>} */
  const list = table(byId('earlier-labels'), {
    label: 'earlier label rules',
    key: (row) => row.remove.path,
    sort: { column: 0, isDescending: false },
    limit: 20,
    columns: [
      nameColumn('Name', (row) => row.name),
      sentenceColumn('Labels', (row) => filterText(row.rule.labels)),
      wide(sentenceColumn('Applies to', (row) => conditionText(row.rule))),
      sentenceColumn('Time', periodText),
      viewColumn('', undefined, (row) =>
        button('Remove', () => removeVersion(row), {
          class: 'small',
          'data-needs': 'write',
          'aria-label': `Remove this version of ${row.name}`,
        })),
    ],
  });
  const reload = refresh(section, async (signal) => {
    /** @type {{versions: Body[]}} */
    const { versions } = await getUnscoped('history/labels/json', { current: 'false' }, signal);
    section.hidden = versions.length === 0;
    list.show(versions);
  }, { interval: 10_000, isTimed: false });
  addEventListener('labelchange', reload);
}

/** @param {string} group */
const trafficURL = (group) =>
  pageURL('flows', {
    keys: ['source', 'destination'].map((end) => `group:[or:ip${end}:ip6${end}]:${group}`).join(','),
  });

/** @param {string} text a name may have several lines */
function parseNetworks(text) {
  const lines = text.split('\n').filter((line) => line.trim()).map(parsePair);
  const networks = [...Map.groupBy(lines, ([name]) => name)];
  return Object.fromEntries(
    networks.map(([name, own]) => [name, own.flatMap(([, list]) => list.split(/[,\s]+/)).filter(Boolean)]),
  );
}

export function showAddressGroups() {
  const [, fields] = formById('group-form');
  const open = definitionSection({
    route: 'group',
    noun: 'address group',
    list: 'networks',
    form: 'group-form',
    consequence: 'Flow keys and filters that use it no longer match.',
    // A group may have millions of prefixes.
    interval: 3_600_000,
    columns: [
      sentenceColumn('Networks', ({ body }) => listText(Object.keys(body))),
      wide(numberColumn('Prefixes', ({ body }) => Object.values(body).flat().length)),
      viewColumn('', undefined, ({ name }) => link('Traffic', trafficURL(name))),
    ],
    fill(body) {
      fields.networks.value = Object.entries(body).map(([name, prefixes]) => `${name} = ${listText(prefixes)}`).join(
        '\n',
      );
    },
    read: () => parseNetworks(fields.networks.value),
    create: (name, body) => addDefinition('group', name, 'networks', body),
  });
  byId('new-group').onclick = () => open({});
}
