// @ts-check
// The warnings that the API sends in response headers. The requests of one refresh share a signal, so each warning
// is shown in the part of the page that it concerns, and only as long as it applies.

/** @type {WeakMap<AbortSignal, Set<string>>} */
const bySignal = new WeakMap();

/** The pages state these in their own words, from the response's body. */
const statedElsewhere = [
  'values are lower bounds',
  'nothing was found, but',
  'samples match only after',
  'some traffic is unsampled',
  'some packets may count twice',
  'the sum may be too low: the counters',
  'p95 and peak are null',
  'summaries may omit flows',
  'is finer than the data',
];

/** @param {AbortSignal} signal @param {Headers} headers */
export function recordWarnings(signal, headers) {
  const texts = [...(headers.get('warning') ?? '').matchAll(/299 weir "((?:[^"\\]|\\.)*)"/g)]
    .map(([, text]) => text.replace(/\\(.)/g, '$1')).filter((text) =>
      !statedElsewhere.some((phrase) => text.includes(phrase))
    );
  if (headers.has('weir-missing-ingest')) {
    texts.push('figures may be too low, because the datagrams of an ingest node are missing');
  }
  if (headers.has('weir-wrong-clocks')) texts.push('the clock of a node is wrong, so rates may be too');
  if (headers.has('weir-dropped')) texts.push('some agents or flows are missing, because a process is short of memory');
  addWarnings(signal, texts);
}

/** @param {AbortSignal} signal @param {string[]} texts */
export const addWarnings = (signal, texts) => bySignal.set(signal, new Set([...warningsOf(signal), ...texts]));

/** Removes a warning, and returns whether it was there. @param {AbortSignal} signal @param {string} text */
export const takeWarning = (signal, text) => Boolean(bySignal.get(signal)?.delete(text));

/** @param {AbortSignal} signal */
export const warningsOf = (signal) => [...bySignal.get(signal) ?? []];
