// @ts-check
// The form for the main settings of DDoS protection. It retains the settings that only the REST API can change.

import { send } from '../data/api.js';
import { change, confirmed } from './actions.js';
import { formById } from './elements.js';

/** @typedef {string | string[]} List */
/**
 * @typedef {{mode?: string, group?: string, groups?: Record<string, {prefixes?: List}>, actions?: List, exceptions?:
 *   List, learn?: number}} Settings
 */

/** @type {Record<string, string>} */
export const modeNames = { watch: 'alert only', ask: 'manual approval', automatic: 'automatic' };
/** The group whose prefixes the form has. */
const group = 'protect';

/**
 * @param {() => void} reload
 * @returns {(settings: Settings) => void} shows the current settings, unless the form has unsaved changes
 */
export function protectionForm(reload) {
  const [form, { prefixes, mode, actions, exceptions, learn }] = formById('define');
  /** @type {Settings} */
  let settings = {};
  let isEdited = false;
  /** @param {HTMLInputElement} field */
  const listed = (field) => field.value.split(/[\s,]+/).filter(Boolean);

  form.addEventListener('input', () => {
    isEdited = true;
  });
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    const body = {
      ...settings,
      mode: mode.value,
      exceptions: listed(exceptions),
      actions: actions.value.trim() ? listed(actions) : undefined,
      learn: learn.value ? Number(learn.value) : undefined,
      groups: { ...settings.groups, [group]: { ...settings.groups?.[group], prefixes: listed(prefixes) } },
    };
    const consequence = mode.value === 'automatic'
      ? 'Routers will drop or limit traffic without approval.'
      : mode.value === 'watch' && 'Active mitigations will be withdrawn.';
    const isModeChanged = mode.value !== (settings.mode ?? 'watch');
    if (
      isModeChanged && consequence &&
      !await confirmed('Change mode', `Change the mode to ${modeNames[mode.value]}?`, consequence)
    ) return;
    await change(async () => {
      await send('protection/json', { method: 'PUT', body });
      isEdited = false;
    }, reload);
  });

  return (current) => {
    settings = current;
    if (isEdited) return;
    /** @param {List} [list] */
    const text = (list = []) => [list].flat().join(', ');
    [prefixes.value, actions.value, exceptions.value] = [
      settings.groups?.[group]?.prefixes,
      settings.actions,
      settings.exceptions,
    ].map(text);
    [mode.value, learn.value] = [settings.mode ?? 'watch', String(settings.learn || '')];
  };
}
