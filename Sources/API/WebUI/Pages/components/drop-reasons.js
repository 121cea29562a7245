// @ts-check
// The reasons in the response of `/fabric/drops/json`.

import { count, scaled } from '../format.js';
import { pageURL } from '../data/urls.js';
import { nameColumn, numberColumn, sentenceColumn, table, wide } from './columns.js';
import { notice } from './elements.js';

/**
 * @typedef {{reason: string, packetsPerSecond?: number, notifications: number, sampledPacketsPerSecond?: number}}
 *   Reason
 */

const explanations = new Map(Object.entries({
  acl: 'Denied by an access list',
  no_buffer_space: 'The output queue was full',
  red: 'Early drop by WRED',
  traffic_shaping: 'Over the rate of a shaper or policer',
  ttl_exceeded: 'The TTL expired: a routing loop or traceroute',
  pkt_too_big: 'Larger than the MTU',
  frag_needed: 'Larger than the MTU, with DF set',
  blackhole_route: 'Matched a discard route',
  net_unreachable: 'No route',
  dst_net_unknown: 'No route',
  dst_net_prohibited: 'Matched a reject route',
  unresolved_neigh: 'ARP or neighbor discovery failed',
  ingress_vlan_filter: 'The VLAN is not allowed on the input port',
  vlan_tag_mismatch: 'Unexpected VLAN tagging',
  ingress_spanning_tree_filter: 'The port is blocked by spanning tree',
  uc_reverse_path_forwarding: 'Failed the uRPF check',
  bgp_flowspec: 'Matched a FlowSpec rule',
}));

const unreported = 'not reported', roundingShare = 0.01;

/** The rows add up to the port's rate on the Drops page. @param {Reason[]} reasons @param {number} total */
export function withUnreported(reasons, total) {
  const rest = reasons.reduce((left, row) => left - (row.packetsPerSecond ?? 0), total);
  return rest > roundingShare * total
    ? [...reasons, { reason: unreported, packetsPerSecond: rest, notifications: 0 }]
    : reasons;
}

export const noReasons = () =>
  notice(
    'No drops were reported with a reason.',
    'Reasons require drop notifications, or samples of discarded packets.',
  );

/** @type {import('./columns.js').Column<Reason>} */
export const reasonColumn = nameColumn(
  'Reason',
  (row) => row.reason,
  (row) =>
    row.reason === unreported ? null : pageURL('flows', {
      keys: 'agent,source,destination',
      filter: `reason=${row.reason}`,
      unit: 'frames',
      mode: 'sum',
      dropped: row.notifications > 0 || undefined,
    }),
);

/** @type {import('./columns.js').Column<Reason>[]} */
export const amountColumns = [
  numberColumn('Drops/s', (row) => row.packetsPerSecond, scaled),
  wide(numberColumn('Notifications', (row) => row.notifications, count)),
];

/** @param {HTMLElement} place @returns {import('./columns.js').Table<Reason>} */
export const dropReasonTable = (place) =>
  table(place, {
    label: 'Drops by reason',
    key: (/** @type {Reason} */ row) => row.reason,
    empty: noReasons,
    columns: [reasonColumn, sentenceColumn('Meaning', (row) => explanations.get(row.reason) ?? ''), ...amountColumns],
  });
