// @ts-check
// The statistics of an agent, as `/agents/json` reports them.

import { count } from '../format.js';
import { get } from './api.js';

/**
 * @typedef {Record<`sFlow${string}`, any> & {name?: string, hostName?: string, lastSeen: number, uptime: number,
 *   faults?: Record<string, number>}} Agent
 */

/**
 * The addresses of those that have stopped reporting.
 * @param {AbortSignal} signal @returns {Promise<string[]>}
 */
export const silentAgents = async (signal) => (await get('inventory/silent/json', {}, signal)).agents;

/** The share of its datagrams that did not arrive. @param {Record<`sFlow${string}`, any>} agent */
export function lossPercent({ sFlowDatagramsReceived: received, sFlowDatagramsLost: lost }) {
  return received + lost > 0 ? 100 * lost / (received + lost) : null;
}

/** @param {Agent} agent */
export const faultsText = (agent) =>
  Object.entries(agent.faults ?? {}).map(([reason, number]) => `${reason}: ${count(number)}`).join(', ');
