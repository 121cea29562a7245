// @ts-check
// The warnings that the API sends in response headers. The requests of one refresh share a signal, so each warning
// is shown in the part of the page that it concerns, and only as long as it applies.

/** @typedef {{text: string, code?: string, [parameter: string]: unknown}} Warning the page's own have no code */

/** By their text. @type {WeakMap<AbortSignal, Map<string, Warning>>} */
const bySignal = new WeakMap();

/** The pages state these in their own words, from the response's body. */
const statedElsewhere = new Set([
  'lost_samples',
  'nothing_found',
  'only_repeats',
  'unknown_roles',
  'repeated_packets',
  'translated_packets',
  'low_counter_coverage',
  'missing_percentiles',
  'omitted_flows',
  'step_too_fine',
]);

/**
 * The warnings of a response. `Weir-Warning` has the code of each text in `Warning`, in the same order.
 * @param {Headers} headers @returns {Warning[]}
 */
export function warningsIn(headers) {
  const codes = JSON.parse(`[${headers.get('weir-warning') ?? ''}]`);
  const quoted = [...(headers.get('warning') ?? '').matchAll(/299 weir "((?:[^"\\]|\\.)*)"/g)];
  return quoted.map(([, text], index) => ({ ...codes[index], text: text.replace(/\\(.)/g, '$1') }));
}

/** @param {AbortSignal} signal @param {Headers} headers */
export function recordWarnings(signal, headers) {
  for (const warning of warningsIn(headers)) {
    if (!statedElsewhere.has(warning.code ?? '')) recorded(signal).set(warning.text, warning);
  }
  if (headers.has('weir-missing-ingest')) {
    addWarning(signal, 'figures may be too low, because the datagrams of an ingest node are missing');
  }
  if (headers.has('weir-wrong-clocks')) addWarning(signal, 'the clock of a node is wrong, so rates may be too');
  if (headers.has('weir-dropped')) {
    addWarning(signal, 'some agents or flows are missing, because a process is short of memory');
  }
}

/** @param {AbortSignal} signal */
function recorded(signal) {
  /** @type {Map<string, Warning>} */
  const warnings = bySignal.get(signal) ?? new Map();
  bySignal.set(signal, warnings);
  return warnings;
}

/** @param {AbortSignal} signal @param {string} text */
export function addWarning(signal, text) {
  recorded(signal).set(text, { text });
}

/**
 * Removes the warnings that match, and returns whether there were any.
 * @param {AbortSignal} signal @param {(warning: Warning) => boolean} matches
 */
export function takeWarnings(signal, matches) {
  const taken = [...recorded(signal).values()].filter(matches);
  for (const { text } of taken) recorded(signal).delete(text);
  return taken.length > 0;
}

/** Their texts. @param {AbortSignal} signal */
export const warningsOf = (signal) => [...recorded(signal).keys()];
