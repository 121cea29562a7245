// @ts-check
// The tunnels that carry some traffic.

import { request } from './flows.js';
import { queryHistory } from './history.js';

/** @typedef {import('./flows.js').Flow} Flow */
/** @typedef {import('./flows.js').FlowQuery} FlowQuery */

const tunnelKeys = [
  'or:ipsource.tunnel:ip6source.tunnel',
  'or:ipdestination.tunnel:ip6destination.tunnel',
  'null:[or:vxlanvni:genevevni]:-',
];
const tunnelsMax = 3;

/**
 * The source, destination and VNI of the largest ones.
 * @param {Partial<FlowQuery>} query @param {AbortSignal} signal @returns {Promise<string[][]>}
 */
export async function tunnelsOf(query, signal) {
  const found = await queryHistory(
    ...request({ ...query, keys: tunnelKeys, count: tunnelsMax, hasOneStep: true }),
    signal,
  );
  return found?.flows.map((/** @type {Flow} */ flow) => flow.key.split(',')) ?? [];
}
