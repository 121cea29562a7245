// @ts-check
// A menu whose value is a parameter of the page.

import { write } from '../address.js';
import { parameter } from '../data/urls.js';
import { byId, element, render } from './elements.js';

/**
 * @param {string} name of the parameter, and ID of the `select` @param {() => void} onChange
 * @returns {(options: (string | string[])[], standard: string) => string} shows values, or pairs of a value and its
 *   title, and returns the selected value
 */
export function choice(name, onChange) {
  const menu = /** @type {HTMLSelectElement} */ (byId(name));
  menu.addEventListener('change', () => {
    write({ [name]: menu.value }, { [name]: '' }, true);
    onChange();
  });
  return (options, standard) => {
    const selected = parameter(name) || standard, pairs = options.map((option) => [option].flat());
    if (!pairs.some(([value]) => value === selected)) pairs.push([selected]);
    render(menu, pairs.map(([value, title = value]) => element('option', { value }, title.slice(0, 70))));
    if (menu.value !== selected) menu.value = selected;
    return selected;
  };
}
