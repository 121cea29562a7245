// @ts-check
// Withholds the controls that the server would refuse. They name their role in `data-needs`.

import { element } from './elements.js';

const roles = ['read', 'write', 'protect', 'admin'];

/**
 * Buttons are hidden by the style sheet. Forms also show settings, so they are disabled and say why.
 * @param {{role: string, readOnly: boolean} | null} caller
 */
export function applyPermissions(caller) {
  if (!caller) return;
  for (const role of ['write', 'protect', 'admin']) {
    if (!caller.readOnly && roles.indexOf(caller.role) >= roles.indexOf(role)) continue;
    document.body.classList.add(`lacks-${role}`);
    const reason = caller.readOnly
      ? 'This server is read-only.'
      : `Changes require the role ${role}; yours is ${caller.role}.`;
    for (const form of document.querySelectorAll(`:is(form, section)[data-needs=${role}]`)) {
      for (const field of form.querySelectorAll('input, select, textarea, button')) field.setAttribute('disabled', '');
      form.append(element('p', { class: 'muted denied' }, reason));
    }
  }
}
