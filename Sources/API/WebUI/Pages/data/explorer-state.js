// @ts-check
// Opens a flow definition in the flow explorer.

import { narrowed, shortKey, splitKeys, splitValues } from './flow-language.js';

/**
 * The parameters of the flow explorer that show a definition, or one of its flows.
 * @param {{keys?: string, value: string, filter?: string, fs?: string, dropped?: boolean, aggMode?: string}} definition
 *   @param {string} [key]
 */
export function explorerState({ keys = '', value, filter = '', fs = ',', dropped, aggMode }, key) {
  const names = splitKeys(keys), values = key === undefined ? [] : splitValues(key, fs, names.length);
  // The console would not read an inner key by its short name.
  const shown = names.map((name) => name.startsWith('host') && !name.includes('.inner') ? shortKey(name) : name);
  // Such a key has the primary address of a host, but a filter reads the address in the packet.
  const subjects = names.map((name) => name.replace(/^(host|guest)?(source|destination)(\.inner)?$/, 'hostaddress:$&'));
  return {
    keys: shown.join(','),
    unit: value === 'bytes' ? 'bits' : value,
    dropped: dropped ? 'true' : '',
    filter: values.reduce((result, text, index) => narrowed(result, subjects[index], text), filter),
    // The rates that its thresholds see.
    mode: aggMode && /^(edge|agent)$/i.test(aggMode) ? aggMode.toLowerCase() : 'max',
  };
}
