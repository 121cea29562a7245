// @ts-check
// A dialog with the named views that all users share. A view is a page with its query string.

import { segment } from '../server.js';
import { get, send } from '../data/api.js';
import { pageURL } from '../data/urls.js';
import { change, confirmed } from './actions.js';
import { nameColumn, table, viewColumn, wide } from './columns.js';
import { button, element, muted, notice, render } from './elements.js';
import { currentPage } from './navigation.js';

/** @typedef {{name: string, page: string, query: string, user?: string}} View */

/** @param {string} name */
const path = (name) => `view/${segment(name)}/json`;

export async function showViews() {
  const place = element('div'), note = muted(), refusal = element('p', { class: 'refusal', role: 'alert' });
  const field = element('input', {
    name: 'view',
    required: true,
    maxlength: 100,
    autocomplete: 'off',
    autofocus: true,
  });
  /** @returns {Promise<View[]>} */
  async function load() {
    const { views, durable } = await get('views/json');
    list.show(views);
    render(note, !durable && 'Without --data-dir, views are lost at a restart.');
    return views;
  }
  /** @param {() => Promise<unknown>} request */
  const apply = (request) => change(() => request().then(load), () => {}, refusal);
  /** @param {string} name */
  const remove = async (name) =>
    await confirmed('Delete', `Delete the view '${name}'?`, 'It is deleted for all users.') &&
    send(path(name), { method: 'DELETE' });
  /** @param {string} name */
  async function save(name) {
    if (
      (await load()).some((view) => view.name === name) &&
      !await confirmed('Replace', `Replace the view '${name}'?`, 'It changes for all users.')
    ) return;
    await send(path(name), { method: 'PUT', body: { page: currentPage, query: location.search.slice(1) } });
    field.value = '';
  }
  /** @type {import('./columns.js').Table<View>} */
  const list = table(place, {
    label: 'Views',
    key: (view) => view.name,
    empty: () => notice('No views are saved.', 'A view is a page with its query and time range.'),
    columns: [
      nameColumn('Name', (view) => view.name, (view) => `${pageURL(view.page, {}, {})}?${view.query}`),
      wide(nameColumn('Saved by', (view) => view.user ?? '')),
      viewColumn(
        '',
        undefined,
        ({ name }) =>
          button('Delete', () => apply(() => remove(name)), {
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
  );
  /** @type {HTMLDialogElement} */
  const dialog = element(
    'dialog',
    {
      class: 'panel',
      id: 'view-dialog',
      'aria-label': 'Shared views',
      onclose: () => dialog.remove(),
    },
    element('h2', {}, 'Shared views', button('Close', () => dialog.close(), { class: 'small end' })),
    place,
    element('div', { 'data-needs': 'write' }, form, note),
    refusal,
  );
  document.body.append(dialog);
  dialog.showModal();
  await change(load, () => {}, refusal);
}
