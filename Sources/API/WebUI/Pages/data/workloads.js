// @ts-check
// The workloads that owned addresses in the time range.

import { AddressCache, lookUp } from './names.js';
import { range } from './time-range.js';

/** @typedef {{name: string, source: string, start: number, end?: number}} Assignment */

/** Unit: milliseconds. */
const lifetime = 15_000;

/**
 * The owners at the start, the middle and the end of the range.
 * @param {string[]} addresses
 * @returns {Promise<Map<string, string>>}
 */
async function fetchOwners(addresses) {
  const { from, to } = range.interval;
  const times = range.isLive
    ? [...[1, 2].map((part) => `-${Math.round(range.length / part / 1_000)}s`), undefined]
    : [from, Math.round((from + to) / 2), to - 1];
  if (!(await lookUp('workloads/json', { limit: 0 }))?.status.assignments) return new Map();
  const responses = await Promise.all(
    times.map((time) => lookUp('workloads/owners/json', { address: addresses.join(','), time })),
  );
  if (responses.includes(null)) return new Map();
  return new Map(addresses.map((address) => {
    const names = responses.map(({ owners }) => owners[address]?.name);
    const text = names.filter(Boolean).filter((name, index, known) => name !== known[index - 1]).join(', then ');
    return [address, text && !names.at(-1) ? `formerly ${text}` : text];
  }));
}

let owners = new AddressCache(fetchOwners, lifetime);
range.onChange(() => {
  owners = new AddressCache(fetchOwners, lifetime);
});

/** @param {(string | undefined)[]} addresses */
export const loadOwners = (addresses) => owners.load(addresses);

/** @param {string} address */
export const ownerText = (address) => owners.get(address);

/**
 * The latest assignment of each matching workload.
 * @param {{search?: string, name?: string}} query
 * @param {AbortSignal} [signal]
 * @returns {Promise<Assignment[]>}
 */
export async function findWorkloads(query, signal) {
  /** @type {Assignment[]} */
  const all = (await lookUp('workloads/json', query, signal))?.workloads ?? [];
  return [...Map.groupBy(all, ({ name }) => name).values()].map((assignments) =>
    assignments.reduce((a, b) => (b.end ?? Infinity) > (a.end ?? Infinity) ? b : a)
  );
}
