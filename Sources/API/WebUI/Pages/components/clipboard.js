// @ts-check
// Copies text to the clipboard.

import { button, element } from './elements.js';

/**
 * The Clipboard API needs HTTPS, which many consoles lack.
 * @param {string} text
 * @returns {boolean} whether it succeeded
 */
function copy(text) {
  const focused = /** @type {HTMLElement | null} */ (document.activeElement);
  const field = document.body.appendChild(element('textarea', { class: 'silent', readonly: true }, text));
  field.focus({ preventScroll: true });
  field.select();
  const isCopied = document.execCommand('copy');
  field.remove();
  focused?.focus({ preventScroll: true });
  return isCopied;
}

/** @param {string} label @param {() => string} text */
export function copyButton(label, text) {
  const result = button(label, () => {
    result.textContent = copy(text()) ? 'Copied' : 'The browser refused to copy';
    setTimeout(() => {
      result.textContent = label;
    }, 3_000);
  }, { class: 'small', 'aria-live': 'polite' });
  return result;
}
