// @ts-check
// The labels that are in use, and their values.

import { getUnscoped } from './api.js';

/** @typedef {{switches: number, ports: number, prefixes: number, segments?: number}} Counts */
/** @typedef {Counts & {name: string, valueCount: number, values: (Counts & {value: string})[]}} Label */

/** @param {Counts} counts */
export const isSelectable = ({ switches, ports, segments = 0 }) => switches + ports + segments > 0;

/** From the largest unit to the smallest. */
export const locationLabels = ['site', 'pod', 'rack'];

/**
 * Those of locations come first.
 * @param {import('./api.js').Parameters} parameters @param {AbortSignal} [signal] @returns {Promise<Label[]>}
 */
export async function labelsInUse(parameters, signal) {
  /** @type {Label[]} */
  const labels = (await getUnscoped('labels/json', parameters, signal)).labels;
  const rank = (/** @type {Label} */ { name }) => [...locationLabels, name].indexOf(name);
  return labels.sort((a, b) => rank(a) - rank(b));
}

/** Unit: milliseconds. */
const lifetime = 60_000;
/** @type {{labels: Label[], time: number} | undefined} */
let cached;

/** Without their values. The server counts all ports for this, so it is cached. @param {AbortSignal} signal */
export async function knownLabels(signal) {
  if (!cached?.labels.length || performance.now() - cached.time > lifetime) {
    cached = { labels: await labelsInUse({ limit: 0 }, signal), time: performance.now() };
  }
  return cached.labels;
}
