// @ts-check
// Buttons for the pages of a list that the server divides.

import { count } from '../format.js';
import { button, element } from './elements.js';

/**
 * @param {HTMLElement} list below which the buttons appear
 * @param {() => void} reload
 */
export function pager(list, reload) {
  let offset = 0, pageSize = 0;
  const turn = (/** @type {number} */ pages) => {
    offset = Math.max(0, offset + pages * pageSize);
    reload();
  };
  const previous = button('Previous', () => turn(-1), { class: 'small' });
  const next = button('Next', () => turn(1), { class: 'small' });
  const position = element('span', { class: 'muted', role: 'status' });
  const bar = element('div', { class: 'buttons more pager', hidden: true }, previous, next, position);
  list.after(bar);
  return {
    get offset() {
      return offset;
    },
    /** For another search or order. */
    restart() {
      offset = 0;
      reload();
    },
    /** @param {number} size of a full page @param {number} total of all pages */
    show(size, total) {
      pageSize = size;
      if (offset > 0 && offset >= total) return this.restart();
      bar.hidden = total <= size;
      previous.toggleAttribute('disabled', offset === 0);
      next.toggleAttribute('disabled', offset + size >= total);
      position.textContent = `${count(offset + 1)}–${count(Math.min(offset + size, total))} of ${count(total)}`;
    },
  };
}
