// @ts-check
// The search field of the header: a combobox whose options are pages. `/` focuses it.

import { name } from '../dom.js';
import { ServerError } from '../server.js';
import { element, render } from './elements.js';

/** @typedef {import('../data/search.js').Result} Result */

/** Unit: milliseconds. */
const typingPause = 150;

export function searchField() {
  const list = element('ul', {
    class: 'choices',
    role: 'listbox',
    id: 'search-results',
    'aria-label': 'Search results',
    hidden: true,
  });
  const input = element('input', {
    type: 'search',
    id: 'search',
    placeholder: 'Host, switch, port, job or service  ( / )',
    'aria-label': 'Search',
    role: 'combobox',
    maxlength: 200,
    'aria-controls': list.id,
    'aria-expanded': 'false',
    'aria-autocomplete': 'list',
    autocomplete: 'off',
    autocapitalize: 'off',
    spellcheck: 'false',
  });
  /** @type {Result[]} */
  let results = [];
  let selected = 0, timer = 0, request = new AbortController();

  /** @param {string} [message] shown instead of results */
  function show(message) {
    list.hidden = results.length === 0 && !message;
    input.ariaExpanded = String(!list.hidden);
    if (results.length > 0) input.setAttribute('aria-activedescendant', `search-${selected}`);
    else input.removeAttribute('aria-activedescendant');
    render(
      list,
      message
        ? element('li', { role: 'option', 'aria-disabled': 'true' }, message)
        : results.map(({ kind, text, detail, url }, index) =>
          element(
            'li',
            { role: 'option', id: `search-${index}`, 'aria-selected': String(index === selected) },
            element(
              'a',
              { href: url, tabindex: -1 },
              element('small', {}, kind),
              name(text),
              element('small', {}, name(detail ?? '')),
            ),
          )
        ),
    );
    list.children[selected]?.scrollIntoView({ block: 'nearest' });
  }

  function close() {
    clearTimeout(timer);
    request.abort();
    [results, selected] = [[], 0];
    show();
  }

  async function find() {
    close();
    const text = input.value.trim(), { signal } = request = new AbortController();
    try {
      const found = await (await import('../data/search.js')).search(text, signal);
      if (signal.aborted) return;
      results = found;
      show(text && found.length === 0 ? 'No host, switch, port or job has this name.' : undefined);
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof ServerError)) throw error;
      show(`Search failed: ${error.message}.`);
    }
  }

  input.addEventListener('input', () => {
    close();
    timer = setTimeout(find, typingPause);
  });
  input.addEventListener('blur', close);
  // A click on a result must not blur the field, which would remove the result.
  list.addEventListener('pointerdown', (event) => event.preventDefault());
  input.addEventListener('keydown', async (event) => {
    if (event.key === 'Escape') close();
    if (event.key === 'Enter') {
      if (results.length === 0) await find();
      if (results.length > 0) location.assign(results[selected].url);
    } else if ((event.key === 'ArrowDown' || event.key === 'ArrowUp') && results.length > 0) {
      event.preventDefault();
      selected = (selected + (event.key === 'ArrowDown' ? 1 : results.length - 1)) % results.length;
      show();
    }
  });
  addEventListener('keydown', (event) => {
    if (
      event.key !== '/' || event.ctrlKey || event.metaKey || document.activeElement?.matches('input, textarea, select')
    ) return;
    event.preventDefault();
    input.focus();
    input.select();
  });
  return element('div', { class: 'search', role: 'search' }, input, list);
}
