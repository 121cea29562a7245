// @ts-check
// Keeps a part of a page up to date, and marks it while its data is loading or outdated.

import { Poll, ServerError } from '../server.js';
import { range } from '../data/time-range.js';
import { warningsOf } from '../data/warnings.js';
import { element, render, sentence } from './elements.js';

/** A slow query waits this many times its duration, so that an open page takes a bounded share of the server's time. */
const restFactor = 5;
/** Unit: milliseconds. */
const never = 2 ** 31 - 1, retryMin = 3_000, retryMax = 15_000;

/** @param {ServerError} error */
const failureText = ({ status, message }) =>
  `${status === 400 ? 'Invalid query' : 'Request failed'}: ${message}${message.endsWith('?') ? '' : '.'}`;

/**
 * Runs `task` now and repeatedly. If it fails, `place` shows the error, and its content as outdated.
 * @param {HTMLElement} place @param {(signal: AbortSignal) => Promise<unknown>} task
 * @param {{interval?: number, isTimed?: boolean}} [options] `isTimed`: its data is that of the time range, and final
 *   once that is over
 * @returns {() => void} runs it again at once
 */
export function refresh(place, task, { interval = 3_000, isTimed = true } = {}) {
  const failure = element('p', { class: 'refusal failure', role: 'alert' }),
    heading = place.querySelector(':scope > :is(h2, .title)');
  // Below a long table, nobody would see it.
  if (heading) heading.after(failure);
  else place.prepend(failure);
  const warnings = element('div', { class: 'accuracy', role: 'status' });
  place.ariaBusy = 'true';
  const poll = new Poll(interval, async (/** @type {AbortSignal} */ signal) => {
    const started = performance.now();
    let message = '';
    try {
      await task(signal);
    } catch (error) {
      if (signal.aborted) return undefined;
      // Too many history queries at once: a later attempt will succeed.
      if (error instanceof ServerError && error.status === 429 && place.ariaBusy === 'true') {
        return 500 + 500 * Math.random();
      }
      if (!(error instanceof ServerError)) reportError(error);
      message = error instanceof ServerError ? failureText(error) : `The response could not be shown: ${error}`;
    }
    if (signal.aborted) return undefined;
    place.ariaBusy = 'false';
    place.classList.toggle('outdated', message !== '');
    render(failure, message || null);
    render(warnings, warningsOf(signal).map((text) => element('p', {}, 'Warning: ', sentence(text))));
    if (!warnings.hasChildNodes()) warnings.remove();
    else if (!warnings.isConnected) failure.after(warnings);
    if (message) return Math.min(Math.max(interval, retryMin), retryMax);
    if (isTimed && !range.isOpen) return never;
    return Math.max(interval, restFactor * (performance.now() - started), isTimed ? range.length / 300 : 0);
  });
  const again = () => {
    place.ariaBusy = 'true';
    poll.again();
  };
  // Links contain the time range, so every part is rendered again.
  range.onChange(again);
  return again;
}
