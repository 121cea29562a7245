// @ts-check
// An agent that caches its counters reports a steady 65 % as 0, 97.5 and 97.5 %. Metrics are as the agent sent them,
// and fabric health has the corrected values.

import { get } from './api.js';
import { keyOf } from './fabric.js';

/** @typedef {import('./link.js').Port} Port */

/**
 * @param {string[]} agents @param {AbortSignal} signal
 * @returns {Promise<Map<string, Port>>} the ports with cached counters, by `keyOf`
 */
export async function cachedPorts(agents, signal) {
  const agent = [...new Set(agents)];
  if (agent.length === 0) return new Map();
  // The metrics must also show while there is no leader.
  const response = await get('fabric/ports/json', { agent, cachedCounters: true }, signal).catch(() => null);
  signal.throwIfAborted();
  /** @type {Port[]} */
  const ports = response?.ports ?? [];
  return new Map(ports.filter((port) => port.cachedCounters).map((port) => [keyOf(port), port]));
}
