// @ts-check
// What is known about the ports of a switch that has no metrics, as when it has been silent since Weir started.

import { segment } from '../server.js';
import { lookUp } from './names.js';

/** Longer than any usual polling interval. Unit: milliseconds. */
const lastPollsLength = 600_000;

/**
 * The name of a switch, and those of its last polled ports that a filter selects.
 * @param {string} agent @param {{ifindex: string} | {ifname: string}} filter @param {AbortSignal} [signal]
 * @returns {Promise<{node?: string, ports: {dataSource: string, ifname?: string}[]}>}
 */
export async function lastPolls(agent, filter, signal) {
  const inventory = await lookUp('inventory/json', { search: agent }, signal);
  const known = inventory?.switches.find((/** @type {{agent: string}} */ one) => one.agent === agent);
  if (!known) return { ports: [] };
  const times = { from: known.lastSeen - lastPollsLength, to: known.lastSeen + 1, step: lastPollsLength };
  const recorded = await lookUp(`history/metric/${segment(agent)}/ifoperstatus/json`, { ...filter, ...times }, signal);
  return { node: known.name, ports: recorded?.series ?? [] };
}
