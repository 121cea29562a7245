// @ts-check
// Mutes for a scope and a time, which need no incident.

import { dateTime, timeZone } from '../format.js';
import { filterText, listText, parseFilter, parseList } from '../data/form-text.js';
import { scope as pageScope } from '../data/scope.js';
import { sentenceColumn, viewColumn, wide } from './columns.js';
import { addDefinition, definitionSection, suggestLabels } from './definition-editor.js';
import { badge, button, byId, formById, render } from './elements.js';

/** @typedef {import('./definition-editor.js').Body} Body */

/** Unit: milliseconds. */
const minute = 60_000, hour = 60 * minute;
const lengths = { '1 h': hour, '4 h': 4 * hour, '8 h': 8 * hour, '1 day': 24 * hour, '1 week': 168 * hour };
/** Hours of local time. */
const nightStart = 22, nightEnd = 6;
const lists = ['switches', 'ports', 'kinds'];
const [, fields] = formById('mute-form');

/** The value of a `datetime-local` field. @param {number | undefined} time */
const localText = (time) =>
  time ? new Date(time - new Date(time).getTimezoneOffset() * minute).toISOString().slice(0, 16) : '';

/** @param {HTMLInputElement} field */
const timeOf = (field) => field.value ? new Date(field.value).getTime() : undefined;

/** The coming night, or the rest of this one. Mutes follow the wall clock, also during a replay. */
function tonight() {
  const now = new Date().getHours();
  const at = (/** @type {number} */ hours) => new Date().setHours(hours, 0, 0, 0);
  if (now < nightEnd) return { end: at(nightEnd) };
  return { start: now < nightStart ? at(nightStart) : undefined, end: at(24 + nightEnd) };
}

/** @param {Body} mute @returns {[text: string, level: string]} */
function stateOf({ start = 0, end = Infinity }) {
  if (end <= Date.now()) return ['expired', ''];
  return start > Date.now() ? ['scheduled', 'good'] : ['active', 'warn'];
}

/** @param {Body} mute */
const scopeText = ({ filter, switches = [], ports = [] }) =>
  [filterText(filter, 'label.'), listText([...switches, ...ports])].filter(Boolean).join(': ') || 'everywhere';

/** @param {Body} mute */
const periodText = ({ start, end }) => `${start ? `${dateTime(start)} ` : ''}until ${end ? dateTime(end) : 'deleted'}`;

export function showMutes() {
  suggestLabels(fields.scope);
  const open = definitionSection({
    route: 'mute',
    noun: 'mute',
    list: 'mutes',
    form: 'mute-form',
    consequence: 'Incidents that it matches are notified again.',
    columns: [
      viewColumn('State', ({ body }) => stateOf(body)[0], ({ body }) => badge(...stateOf(body))),
      sentenceColumn('Scope', ({ body }) => scopeText(body)),
      wide(sentenceColumn('Kinds', ({ body }) => listText(body.kinds) || 'all')),
      sentenceColumn('Time', ({ body }) => periodText(body)),
      wide(sentenceColumn('Comment', ({ body }) => body.comment ?? '')),
    ],
    fill(body) {
      for (const name of lists) fields[name].value = listText(body[name]);
      for (const name of ['start', 'end']) fields[name].value = localText(body[name]);
      fields.scope.value = filterText(body.filter, 'label.');
      fields.comment.value = body.comment ?? '';
    },
    read: () => ({
      ...Object.fromEntries(lists.map((name) => [name, parseList(fields[name].value)])),
      filter: parseFilter(fields.scope.value, 'label.'),
      start: timeOf(fields.start),
      end: timeOf(fields.end),
      comment: fields.comment.value.trim() || undefined,
    }),
    create(name, body) {
      const hasScope = ['filter', ...lists].some((member) => body[member]);
      if (!hasScope) {
        throw new Error('Enter labels, switches, ports or kinds. For all switches, enter * as the switch.');
      }
      if (body.end <= Date.now()) throw new Error('The end is in the past.');
      return addDefinition('mute', name, 'maintenance', body);
    },
  });
  /** @param {number} length */
  const setLength = (length) => {
    fields.end.value = localText(Math.max(timeOf(fields.start) ?? 0, Date.now()) + length);
  };
  render(
    byId('mute-lengths'),
    Object.entries(lengths).map(([title, length]) => button(title, () => setLength(length))),
  );
  render(byId('time-zone'), `Time zone: ${timeZone}`);
  byId('new-mute').onclick = () => open({ filter: pageScope, end: Date.now() + hour });
  byId('mute-tonight').onclick = () => open({ filter: pageScope, ...tonight() });
}
