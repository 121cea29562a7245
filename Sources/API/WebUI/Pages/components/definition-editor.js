// @ts-check
// A section of Settings: the definitions of one kind, and the dialog that creates and edits them.

import { complete } from '../completion.js';
import { segment } from '../server.js';
import { get, send } from '../data/api.js';
import { lookUp } from '../data/names.js';
import { warningsIn } from '../data/warnings.js';
import { change, confirmed } from './actions.js';
import { nameColumn, table, viewColumn } from './columns.js';
import { button, byId, element, formById, muted, render, sentence, verdict } from './elements.js';
import { refresh } from './refresh.js';

/** @typedef {Record<string, any>} Body */
/** @typedef {{name: string, body: Body}} Definition */
/**
 * @typedef {object} Kind
 * @property {string} route such as `mute`
 * @property {string} noun
 * @property {string} list the ID of its table's place
 * @property {string} form an ID
 * @property {string} consequence of deleting one
 * @property {import('./columns.js').Column<Definition>[]} columns
 * @property {(body: Body, isNew: boolean) => unknown} fill
 * @property {() => Body} read
 * @property {(name: string, body: Body) => Promise<unknown>} create `name` may be empty
 * @property {(name: string, body: Body) => Promise<unknown>} [replace]
 * @property {number} [interval] between reloads, in milliseconds
 */

/** The server's warnings about the change that is being saved. @type {string[]} */
let warnings = [];

/** @param {string} route @param {string} name */
const pathOf = (route, name) => `${route}/${segment(name)}/json`;

/** Reloads a section. @param {string} route */
export const noteChange = (route) => dispatchEvent(new Event(`${route}change`));

/** @param {string} route @param {string} name @param {Body} body @param {string} [query] */
export const putDefinition = (route, name, body, query = '') =>
  send(pathOf(route, name) + query, {
    method: 'PUT',
    body,
    onHeaders(headers) {
      warnings.push(...warningsIn(headers).map(({ text }) => text));
    },
  }).then(() => noteChange(route));

/**
 * Never replaces a definition.
 * @param {string} route @param {string} chosen by the user; may be empty @param {string} suggested @param {Body} body
 * @param {string} [query]
 * @returns {Promise<string>} its name
 */
export async function addDefinition(route, chosen, suggested, body, query = '') {
  const taken = Object.keys(await get(`${route}/json`));
  if (taken.includes(chosen)) throw new Error(`The name '${chosen}' is in use. Choose another, or edit that entry.`);
  const stem = suggested.replace(/[^\w.-]+/g, '_').slice(0, 60);
  let name = chosen || stem;
  for (let number = 2; taken.includes(name); number += 1) name = `${stem}-${number}`;
  await putDefinition(route, name, body, query);
  return name;
}

/**
 * Hidden fields are disabled, so that they are not validated.
 * @param {HTMLElement} fieldset @param {boolean} isShown
 */
export const toggle = (fieldset, isShown) => Object.assign(fieldset, { hidden: !isShown, disabled: !isShown });

/** @param {HTMLElement} select @param {Record<string, {title: string}>} choices */
export const offer = (select, choices) =>
  select.replaceChildren(...Object.entries(choices).map(([value, { title }]) => element('option', { value }, title)));

/**
 * Completes the items of a list from a response, which is requested when the field gets the focus.
 * @param {HTMLElement} field @param {string} path @param {(response: any) => string[]} items
 */
export function suggest(field, path, items) {
  /** @type {string[]} */
  let known = [];
  field.addEventListener('focus', async () => {
    const response = await lookUp(path, {});
    if (response) known = items(response);
  });
  complete(field, () => known.map((text) => ({ text, note: '' })), /[,\s]/);
}

/** @param {HTMLElement} field */
export const suggestLabels = (field) =>
  suggest(
    field,
    'labels/json',
    (/** @type {{labels: {name: string, values: {value: string}[]}[]}} */ { labels }) =>
      labels.flatMap(({ name, values }) => values.map(({ value }) => `${name}=${value}`)),
  );

/** @param {string} headline */
function reportSaved(headline) {
  const details = warnings.map((text) => element('div', {}, 'Warning: ', sentence(text)));
  const dismiss = button('Dismiss', () => render(byId('created')), { class: 'link dismiss' });
  render(byId('created'), verdict(warnings.length > 0 ? 'warn' : 'good', headline, details, dismiss));
}

/** @param {string} path */
function roleToChange(path) {
  if (path.startsWith('notification')) return 'admin';
  return path.startsWith('bgp/') ? 'protect' : 'write';
}

/** @param {Kind} kind @returns {(body: Body, name?: string) => Promise<void>} opens it; with a name, for editing */
function editor(kind) {
  const [form, fields] = formById(kind.form), dialog = /** @type {HTMLDialogElement} */ (form.parentElement);
  const title = element('h2', { class: 'full' }), refusal = element('p', { class: 'refusal full', role: 'alert' });
  const submit = element('button', { class: 'main', 'data-needs': 'write' });
  form.prepend(title);
  form.append(
    refusal,
    element('div', { class: 'buttons full footer' }, button('Cancel', () => dialog.close(), {}), submit),
  );
  /** What the form held when it was opened; null for a new definition. @type {Body | null} */
  let initial = null;

  /** Untouched members stay as they are stored, also those that the form cannot express. @param {Body} before */
  async function saveChanges(before) {
    const name = fields.name.value, after = kind.read();
    const changed = Object.keys({ ...before, ...after }).filter((key) =>
      JSON.stringify(before[key]) !== JSON.stringify(after[key])
    );
    const changes = Object.fromEntries(changed.map((key) => [key, after[key]]));
    const body = { ...await get(pathOf(kind.route, name)), ...changes };
    await (kind.replace ? kind.replace(name, body) : putDefinition(kind.route, name, body));
  }

  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    warnings = [];
    submit.disabled = true;
    const save = () => initial ? saveChanges(initial) : kind.create(fields.name.value.trim(), kind.read());
    const isSaved = await change(save, () => {}, refusal);
    submit.disabled = false;
    if (!isSaved) return;
    dialog.close();
    // Secrets do not stay in the page.
    form.reset();
    reportSaved(`${initial ? 'Saved' : 'Created'} the ${kind.noun}.`);
  });

  return async (body, name) => {
    form.reset();
    for (const message of [refusal, byId('created')]) render(message);
    title.textContent = dialog.ariaLabel = `${name ? 'Edit' : 'New'} ${kind.noun}`;
    submit.textContent = name ? 'Save' : `Create ${kind.noun}`;
    Object.assign(fields.name, { value: name ?? '', readOnly: Boolean(name) });
    await kind.fill(body, !name);
    initial = name ? kind.read() : null;
    dialog.showModal();
  };
}

/** @param {Kind} kind @returns {(body: Body) => Promise<unknown>} opens the dialog for a new definition */
export function definitionSection(kind) {
  const open = editor(kind);
  /** @param {Body} body @param {string} [name] */
  const edit = (body, name) => change(() => open(body, name), () => {});
  byId(kind.list).classList.add('definitions');
  /** @type {import('./columns.js').Table<Definition>} */
  const list = table(byId(kind.list), {
    label: `${kind.noun}s`,
    key: (row) => row.name,
    sort: { column: 0, isDescending: false },
    limit: 20,
    empty: () => muted(`No ${kind.noun}s yet.`),
    columns: [
      nameColumn('Name', (row) => row.name),
      ...kind.columns,
      viewColumn(
        '',
        undefined,
        ({ name, body }) =>
          button('Edit', () => edit(body, name), {
            class: 'small',
            'data-needs': roleToChange(kind.route),
            'aria-label': `Edit ${name}`,
          }),
      ),
      deleteColumn(kind.noun, kind.consequence, (name) => pathOf(kind.route, name), () => reload()),
    ],
  });
  const reload = refresh(byId(`${kind.list}-section`), async (signal) => {
    list.show(Object.entries(await get(`${kind.route}/json`, {}, signal)).map(([name, body]) => ({ name, body })));
  }, { interval: kind.interval ?? 5_000, isTimed: false });
  addEventListener(`${kind.route}change`, reload);
  return edit;
}

/**
 * A column with a button that deletes the row's definition.
 * @param {string} noun @param {string} consequence @param {(name: string) => string} path @param {() => void} reload
 * @returns {import('./columns.js').Column<any>}
 */
export const deleteColumn = (noun, consequence, path, reload) =>
  viewColumn('', undefined, ({ name }) =>
    button('Delete', async () => {
      if (await confirmed('Delete', `Delete the ${noun} '${name}'?`, consequence)) {
        await change(() => send(path(name), { method: 'DELETE' }), reload);
      }
    }, {
      class: 'small',
      'data-needs': roleToChange(path(name)),
      'aria-label': `Delete ${name}`,
    }));
