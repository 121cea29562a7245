// @ts-check
// The dialog with the saved queries, which all users share. A view is a page with its query string. A flow definition
// is evaluated for every sample, so that thresholds, scripts and Prometheus can use it.

import { natural } from '../format.js';
import { segment } from '../server.js';
import { get, namedRows, send } from '../data/api.js';
import { pageURL } from '../data/urls.js';
import { change, confirmed } from './actions.js';
import { nameColumn, table, viewColumn, wide } from './columns.js';
import { button, element, muted, notice, render } from './elements.js';
import { currentPage } from './navigation.js';

/** @typedef {{kind: keyof typeof kinds, name: string, url: string, details: string}} Saved */

const kinds = {
  view: { noun: 'view', consequence: 'This affects all users.' },
  flow: { noun: 'flow definition', consequence: 'This affects the thresholds, scripts and dashboards that use it.' },
};

/** @param {Saved['kind']} kind @param {string} name */
const path = (kind, name) => `${kind}/${segment(name)}/json`;

/** Pages and Prometheus scrapes create these, and remove them again. @param {Saved} saved */
const isAutomatic = ({ kind, name }) => kind === 'flow' && /^(web-|prometheus_\d+$)/.test(name);

/** @param {{name: string, page: string, query: string, user?: string}} view @returns {Saved} */
const savedView = ({ name, page, query, user }) => ({
  kind: 'view',
  name,
  url: `${pageURL(page, {}, {})}?${query}`,
  details: user ? `${page}, saved by ${user}` : page,
});

/** @param {Record<string, string>} flow @returns {Saved} */
const savedFlow = ({ name, keys, value, filter }) => ({
  kind: 'flow',
  name,
  url: pageURL('flows', { name }),
  details: [keys, value, filter].filter(Boolean).join(' · '),
});

/** @type {(() => unknown) | undefined} */
let currentDefinition;

/** Lets this page's query be saved as a flow definition. @param {() => unknown} definition */
export function offerDefinition(definition) {
  currentDefinition = definition;
}

export async function showViews() {
  const place = element('div'), note = muted(), refusal = element('p', { class: 'refusal', role: 'alert' });
  const field = element('input', {
    name: 'view',
    required: true,
    maxlength: 100,
    autocomplete: 'off',
    autofocus: true,
  });
  const asDefinition = element('input', { type: 'checkbox', name: 'definition' });
  async function load() {
    const [{ views, durable }, flows] = await Promise.all([get('views/json'), get('flow/json')]);
    /** @type {Saved[]} */
    const all = [...views.map(savedView), ...namedRows(flows).map(savedFlow)];
    list.show(all.sort((a, b) => Number(isAutomatic(a)) - Number(isAutomatic(b)) || natural.compare(a.name, b.name)));
    render(note, !durable && 'Without --data-dir, saved queries are lost at a restart.');
    return all;
  }
  /** @param {() => Promise<unknown>} request */
  const apply = (request) => change(() => request().then(load), () => {}, refusal);
  /** @param {string} action @param {Saved['kind']} kind @param {string} name */
  const confirm = (action, kind, name) =>
    confirmed(action, `${action} the ${kinds[kind].noun} '${name}'?`, kinds[kind].consequence);
  /** @param {Saved['kind']} kind @param {string} name */
  const remove = async (kind, name) =>
    await confirm('Delete', kind, name) && send(path(kind, name), { method: 'DELETE' });
  /** @param {string} name */
  async function save(name) {
    const kind = asDefinition.checked ? 'flow' : 'view';
    const exists = (await load()).some((saved) => saved.kind === kind && saved.name === name);
    if (exists && !await confirm('Replace', kind, name)) return;
    const body = kind === 'flow' ? await currentDefinition?.() : { page: currentPage, query: location.search.slice(1) };
    await send(path(kind, name), { method: 'PUT', body });
    field.value = '';
  }
  /** @type {import('./columns.js').Table<Saved>} */
  const list = table(place, {
    label: 'Saved queries',
    key: (saved) => path(saved.kind, saved.name),
    limit: 15,
    empty: () => notice('Nothing is saved.', 'Save a page with its query and time range to share it with all users.'),
    columns: [
      nameColumn('Name', (saved) => saved.name, (saved) => saved.url),
      { title: 'Type', text: (saved) => kinds[saved.kind].noun },
      wide(nameColumn('Query', (saved) => saved.details)),
      viewColumn(
        '',
        undefined,
        ({ kind, name }) =>
          button('Delete', () => apply(() => remove(kind, name)), {
            class: 'small',
            'data-needs': 'write',
            'aria-label': `Delete ${name}`,
          }),
      ),
    ],
  });
  const form = element(
    'form',
    {
      class: 'query more',
      onsubmit: (/** @type {Event} */ event) => {
        event.preventDefault();
        apply(() => save(field.value.trim()));
      },
    },
    element('label', { class: 'grow' }, 'Save this page as', field),
    element('button', { class: 'main' }, 'Save'),
    currentDefinition &&
      element(
        'label',
        { class: 'check full' },
        asDefinition,
        'As a flow definition for thresholds, scripts and Prometheus: keys, unit and filter, at all agents',
      ),
  );
  /** @type {HTMLDialogElement} */
  const dialog = element(
    'dialog',
    {
      class: 'panel',
      id: 'view-dialog',
      'aria-label': 'Saved queries',
      onclose: () => dialog.remove(),
    },
    element('h2', {}, 'Saved queries', button('Close', () => dialog.close(), { class: 'small end' })),
    place,
    element('div', { 'data-needs': 'write' }, form, note),
    refusal,
  );
  document.body.append(dialog);
  dialog.showModal();
  await change(load, () => {}, refusal);
}
