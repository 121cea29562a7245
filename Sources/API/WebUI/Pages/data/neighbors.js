// @ts-check
// Finds the other end of a port's cable.

import { get } from './api.js';
import { keyOf, linksAt, peersOf } from './fabric.js';
import { hasOneInterface, loadHostNames } from './names.js';
import { range } from './time-range.js';

/** @typedef {import('./fabric.js').End} End */

/** Each look-up scans the history, so they are few and cached. */
const lookupsMax = 10, entriesMax = 200, samplesMin = 5;
/** By agent and time range. @type {Map<string, {time: number, port: End | undefined}>} */
const cache = new Map();
/** Unit: milliseconds. */
const lifetime = 120_000;

/**
 * The switch port through which traffic to an address leaves the monitored network, if there is exactly one. It locates
 * a host that sends too little to be sampled.
 * @param {string} address @param {AbortSignal} signal @returns {Promise<End | undefined>}
 */
export async function lastPortTowards(address, signal) {
  /**
   * @type {{hops: {hop: number, agent: string, node: string, branches: {output?: End & {peer?: End}, samples:
   *   number}[]}[]}}
   */
  const { hops } = await get('fabric/path/json', { destination: address, ...range.parameters }, signal);
  const exits = hops.filter(({ hop }) => hop === hops.at(-1)?.hop).flatMap(({ agent, node, branches }) =>
    branches.flatMap(({ output, samples }) => output ? [{ agent, node, ...output, samples }] : [])
  );
  const isCertain = new Set(exits.map(keyOf)).size === 1 &&
    exits.reduce((sum, exit) => sum + exit.samples, 0) >= samplesMin;
  return isCertain && !exits[0].peer ? exits[0] : undefined;
}

/**
 * The switch port of an agent that is a server with one interface.
 * @param {string} agent
 * @param {AbortSignal} signal
 */
async function switchPortOf(agent, signal) {
  const key = JSON.stringify([agent, range.query]), known = cache.get(key);
  if (known && performance.now() - known.time < lifetime) return known.port;
  const port = hasOneInterface(agent) ? await lastPortTowards(agent, signal) : undefined;
  if (cache.size >= entriesMax) cache.clear();
  cache.set(key, { time: performance.now(), port: port?.agent === agent ? undefined : port });
  return cache.get(key)?.port;
}

/**
 * The other end of these ports and of their neighbors, by `keyOf`. It also loads the names of their agents.
 * @param {End[]} ports the most important first
 * @param {AbortSignal} signal
 */
export async function neighborsOf(ports, signal) {
  const [links] = await Promise.all([linksAt(ports, true, signal), loadHostNames(ports.map((port) => port.agent))]);
  const peers = peersOf(links);
  for (const port of ports.filter((port) => !peers.has(keyOf(port))).slice(0, lookupsMax)) {
    const switchPort = peers.has(keyOf(port)) ? undefined : await switchPortOf(port.agent ?? '', signal);
    if (switchPort) peers.set(keyOf(port), switchPort).set(keyOf(switchPort), { ...port, server: true });
  }
  return peers;
}
