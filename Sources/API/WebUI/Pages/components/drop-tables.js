// @ts-check
// Tables for the response of `/fabric/drops/json`.

import { count, scaled } from '../format.js';
import { isIP } from '../data/addresses.js';
import { keyOf } from '../data/fabric.js';
import { pageURL, pathURL } from '../data/urls.js';
import {
  exported,
  hostColumns,
  locationColumn,
  nameColumn,
  numberColumn,
  sentenceColumn,
  table,
  viewColumn,
  wide,
} from './columns.js';
import { element, notice } from './elements.js';
import { tunnelText, valueText } from './mentions.js';

/** @typedef {import('../data/fabric.js').Location} Location */
/**
 * @typedef {{reason: string, packetsPerSecond?: number, notifications: number, sampledPacketsPerSecond?: number}}
 *   Reason
 */
/**
 * @typedef {Reason & {location: Location, source?: string, destination?: string, protocol?: number, destinationPort?:
 *   number, tunnel?: import('./mentions.js').Tunnel}} DroppedFlow
 */
/**
 * @typedef {{location: Location, reasons: Reason[], packetsPerSecond?: number, inputDiscardsPerSecond?: number | null,
 *   outputDiscardsPerSecond?: number | null}} DropPort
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
  unresolved_neigh: 'ARP or neighbor discovery failed',
  ingress_vlan_filter: 'The VLAN is not allowed on the input port',
  vlan_tag_mismatch: 'Unexpected VLAN tagging',
  ingress_spanning_tree_filter: 'The port is blocked by spanning tree',
  uc_reverse_path_forwarding: 'Failed the uRPF check',
  bgp_flowspec: 'Matched a FlowSpec rule',
}));

/** The drops of a switch or a LAG may be in the counters of its ports. @param {DropPort} port */
const rateText = ({ packetsPerSecond }) => packetsPerSecond ? scaled(packetsPerSecond) : 'counted at its ports';

const noReasons = () =>
  notice(
    'No drops were reported with a reason.',
    'Reasons require drop notifications, or samples of discarded packets.',
  );

/** @type {import('./columns.js').Column<Reason>} */
const reasonColumn = nameColumn(
  'Reason',
  (row) => row.reason,
  (row) =>
    pageURL('flows', {
      keys: 'agent,source,destination',
      filter: `reason=${row.reason}`,
      unit: 'frames',
      mode: 'sum',
      dropped: row.notifications > 0 || undefined,
    }),
);

/** @type {import('./columns.js').Column<Reason>[]} */
const amountColumns = [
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

/** @param {HTMLElement} place @returns {import('./columns.js').Table<DropPort>} */
export const dropPortTable = (place) =>
  table(place, {
    label: 'Drops by port',
    key: (/** @type {DropPort} */ row) => keyOf(row.location),
    limit: 10,
    empty: () => notice('No port reported drops.'),
    columns: [
      locationColumn('Port', (row) => row.location),
      sentenceColumn('Reasons', (row) => row.reasons.map(({ reason }) => reason).join(', ') || 'not reported'),
      { ...numberColumn('Drops/s', (row) => row.packetsPerSecond), text: rateText },
      exported(numberColumn('Input discards/s', (row) => row.inputDiscardsPerSecond)),
      exported(numberColumn('Output discards/s', (row) => row.outputDiscardsPerSecond)),
      wide({
        title: 'Direction',
        text: (row) =>
          !row.location.ifindex
            ? 'port unknown'
            : [row.inputDiscardsPerSecond && 'in', row.outputDiscardsPerSecond && 'out'].filter(Boolean).join(', '),
      }),
    ],
  });

/** @param {HTMLElement} place @param {number} limit @returns {import('./columns.js').Table<DroppedFlow>} */
export const dropFlowTable = (place, limit) =>
  table(place, {
    label: 'Dropped flows',
    limit,
    empty: noReasons,
    key: (/** @type {DroppedFlow} */ row) =>
      JSON.stringify({ ...row, packetsPerSecond: 0, notifications: 0, sampledPacketsPerSecond: 0 }),
    columns: [
      ...hostColumns('Source', (/** @type {DroppedFlow} */ row) => row.source),
      ...hostColumns('Destination', (/** @type {DroppedFlow} */ row) => row.destination),
      wide({
        title: 'Service',
        text: (row) =>
          `${valueText('transport', String(row.protocol ?? ''))} ${row.destinationPort ?? ''}`.trim() +
          (row.tunnel ? ` in tunnel ${tunnelText(row.tunnel)}` : ''),
      }),
      locationColumn('Dropped at', (row) => row.location),
      reasonColumn,
      ...amountColumns,
      viewColumn('', undefined, ({ source = '', destination = '' }) =>
        isIP(source) && element('a', { class: 'path', href: pathURL(source, destination) }, 'Path')),
    ],
  });
