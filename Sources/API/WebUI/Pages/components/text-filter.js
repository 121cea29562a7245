// @ts-check
// A field that filters rows by words. Its text is the parameter `find` of the page.

import { write } from '../address.js';
import { parameter } from '../data/urls.js';

/**
 * @param {HTMLElement} input
 * @param {() => void} onChange
 * @returns {(text: string) => boolean} whether a text contains all words
 */
export function textFilter(input, onChange) {
  const field = /** @type {HTMLInputElement} */ (input);
  field.value = parameter('find');
  field.addEventListener('input', () => {
    write({ find: field.value }, { find: '' });
    onChange();
  });
  return (text) => field.value.toLowerCase().split(/[\s,]+/).every((word) => text.toLowerCase().includes(word));
}
