// @ts-check
// Selects the time range: live with a length, or fixed.

import { clockTime, dateTime, duration, timeZone } from '../format.js';
import { range, serverTime } from '../data/time-range.js';
import { button, element, render } from './elements.js';

const lengths = Object.entries({
  '5 min': 300,
  '15 min': 900,
  '1 h': 3_600,
  '6 h': 21_600,
  '24 h': 86_400,
  '7 d': 604_800,
  '30 d': 2_592_000,
  '1 y': 31_536_000,
});

/** In the format of a `datetime-local` field. @param {number} time */
const localText = (time) => new Date(time - 60_000 * new Date(time).getTimezoneOffset()).toISOString().slice(0, 19);

function editRange() {
  const [from, to] = [range.interval.from, range.interval.to].map((time) =>
    element('input', { type: 'datetime-local', step: 1, required: true, value: localText(time) })
  );
  /** @param {HTMLInputElement} field */
  const time = (field) => new Date(field.value).getTime();
  /** @type {HTMLDialogElement} */
  const dialog = element(
    'dialog',
    { class: 'panel', 'aria-label': 'Time range', onclose: () => dialog.remove() },
    element(
      'form',
      {
        method: 'dialog',
        class: 'query',
        oninput: () => to.setCustomValidity(time(from) < time(to) ? '' : 'The end must be after the start.'),
        onsubmit: () => range.setFixed({ from: time(from), to: time(to) }),
      },
      element('label', {}, 'From', from),
      element('label', {}, 'To', to),
      element('span', { class: 'muted full time-zone' }, `Time zone: ${timeZone}`),
      element(
        'span',
        { class: 'buttons' },
        element('button', { class: 'main' }, 'Apply'),
        button('Cancel', () => dialog.close(), {}),
      ),
    ),
  );
  document.body.append(dialog);
  dialog.showModal();
}

/**
 * Moves the ends by multiples of the length. A range that reaches the present becomes live.
 * @param {number} start
 * @param {number} end
 */
function move(start, end) {
  const from = range.interval.from + start * range.length, to = range.interval.to + end * range.length;
  if (to >= serverTime()) range.setLive(to - from);
  else range.setFixed({ from, to });
}

function rangeText() {
  const { from, to } = range.interval;
  if (range.isLive) {
    return lengths.some(([, seconds]) => 1_000 * seconds === range.length)
      ? 'Custom…'
      : `Last ${duration(range.length)}`;
  }
  return `${dateTime(from)} – ${
    new Date(from).toDateString() === new Date(to).toDateString() ? clockTime(to) : dateTime(to)
  }`;
}

export function timeControl() {
  const control = element('div', { class: 'time', role: 'group', 'aria-label': 'Time range' });
  /** @param {string} symbol @param {string} title @param {() => void} action */
  const tool = (symbol, title, action, disabled = false) =>
    button(symbol, action, { title, 'aria-label': title, disabled });
  const show = () =>
    render(
      control,
      element(
        'span',
        { class: 'segments' },
        lengths.map(([label, seconds]) =>
          button(label, () => range.setLive(1_000 * seconds), {
            'aria-pressed': String(range.isLive && range.length === 1_000 * seconds),
          })
        ),
      ),
      element(
        'span',
        { class: 'segments' },
        tool('‹', 'Earlier', () => move(-0.5, -0.5)),
        button(rangeText(), editRange, {
          id: 'range',
          title: 'Choose a time range',
          'aria-pressed': String(!range.isLive),
        }),
        tool('›', 'Later', () => move(0.5, 0.5), range.isLive),
        tool('−', 'Zoom out', () => move(-0.5, 0.5)),
      ),
      button(range.isLive ? 'Pause' : 'Go live', () =>
        range.isLive ? range.setFixed(range.interval) : range.setLive(range.length), {
        id: 'pause',
        class: range.isLive ? '' : 'main',
      }),
    );
  show();
  range.onChange(show);
  return control;
}
