// @ts-check
// Adopts, imports, edits and deletes the configured topology.

import { request } from '../server.js';
import { send } from '../data/api.js';
import { warningsIn } from '../data/warnings.js';
import { change, confirmed } from './actions.js';
import { button, byId, notice, render } from './elements.js';

const consequence = 'The EDGE and CORE selectors, fabric-wide flows and DDoS detection use the configured topology.';

/** @param {File} file @returns {Promise<string>} the server's warnings about skipped entries */
async function importFile(file) {
  const response = await request('topology/import/json', { method: 'PUT', body: file });
  if (!response.ok) {
    throw new Error((await response.json().catch(() => null))?.error?.message ?? `status ${response.status}`);
  }
  return warningsIn(response.headers).map(({ text }) => `Warning: ${text}.`).join(' ');
}

/**
 * @param {() => void} reload
 * @returns {(configured: {version?: number, links?: object} | null, source: string, isMiscabled: boolean) => void}
 *   shows the current state; a topology that is too large to edit here is null
 */
export function topologyEditor(reload) {
  const editor = /** @type {HTMLTextAreaElement} */ (byId('document')),
    picker = /** @type {HTMLInputElement} */ (byId('file'));
  let isEdited = false, hasLinks = false;
  /** @param {() => Promise<unknown>} action */
  const apply = (action) =>
    change(async () => {
      await action();
      isEdited = false;
    }, reload);
  const adopt = () => apply(() => send('topology/discovered/json', { method: 'POST' }));

  editor.addEventListener('input', () => {
    isEdited = true;
  });
  byId('put').addEventListener(
    'click',
    () => apply(() => send('topology/json', { method: 'PUT', body: JSON.parse(editor.value) })),
  );
  byId('remove').addEventListener('click', async () => {
    if (await confirmed('Delete', 'Delete the configured topology?', consequence)) {
      await apply(() => send('topology/json', { method: 'DELETE' }));
    }
  });
  picker.addEventListener('change', async () => {
    const [file] = picker.files ?? [];
    if (file && (!hasLinks || await confirmed('Replace', `Replace the topology with ${file.name}?`, consequence))) {
      await apply(async () => render(byId('import-warnings'), await importFile(file)));
    }
    picker.value = '';
  });

  return (configured, source, isMiscabled) => {
    const { version, ...document } = configured ?? {};
    hasLinks = source === 'configured';
    editor.disabled = byId('put').toggleAttribute('disabled', !configured);
    if (!configured) {
      editor.value = 'This fabric is too large to edit here. Import a file, or use /topology/json.';
      delete editor.dataset.version;
    } else if (!isEdited && editor.dataset.version !== String(version)) {
      [editor.value, editor.dataset.version] = [JSON.stringify(document, null, 1), String(version)];
    }
    const accept = async () => {
      if (
        await confirmed(
          'Adopt',
          'Adopt the discovered links?',
          'Configured links that they contradict are removed, and no longer reported as miscabled.',
        )
      ) await adopt();
    };
    render(
      byId('adoption'),
      source === 'discovered'
        ? notice(
          'These links were discovered from sFlow.',
          'Adopt them to retain idle links, detect miscabling and count traffic at the edge. ',
          button('Adopt topology', adopt, { id: 'adopt', class: 'small main', 'data-needs': 'write' }),
        )
        : isMiscabled &&
          notice(
            'The discovered links differ from the configured ones.',
            'The Overview lists the differences. ',
            button('Adopt discovered links', accept, { id: 'adopt', class: 'small', 'data-needs': 'write' }),
          ),
    );
  };
}
