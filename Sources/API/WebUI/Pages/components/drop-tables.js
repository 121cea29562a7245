// @ts-check
// The ports and flows in the response of `/fabric/drops/json`.

import { scaled } from '../format.js';
import { isIP } from '../data/addresses.js';
import { get } from '../data/api.js';
import { keyOf } from '../data/fabric.js';
import { loadHostsOf } from '../data/hosts.js';
import { range } from '../data/time-range.js';
import { pathURL } from '../data/urls.js';
import {
  exported,
  hostColumns,
  locationColumn,
  numberColumn,
  sentenceColumn,
  table,
  viewColumn,
  wide,
} from './columns.js';
import { amountColumns, noReasons, reasonColumn } from './drop-reasons.js';
import { element, notice } from './elements.js';
import { tunnelText, valueText } from './mentions.js';
import { refresh } from './refresh.js';

/** @typedef {import('../data/fabric.js').Location} Location */
/** @typedef {import('./drop-reasons.js').Reason} Reason */
/**
 * @typedef {Reason & {location: Location, source?: string, destination?: string, protocol?: number, destinationPort?:
 *   number, tunnel?: import('./mentions.js').Tunnel}} DroppedFlow
 */
/**
 * @typedef {{location: Location, reasons: Reason[], packetsPerSecond?: number, inputDiscardsPerSecond?: number | null,
 *   outputDiscardsPerSecond?: number | null}} DropPort
 */

/** The drops of a switch or a LAG may be in the counters of its ports. @param {DropPort} port */
const rateText = ({ packetsPerSecond }) => packetsPerSecond ? scaled(packetsPerSecond) : 'counted at its ports';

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
export const dropFlowTable = (place, limit, label = 'Dropped flows') =>
  table(place, {
    label,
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

/**
 * Fills a panel with the flows that hosts have dropped themselves, and hides it while there are none.
 * @param {HTMLElement} panel @param {HTMLElement} place @param {() => {filter?: string}} selection
 */
export function showHostDrops(panel, place, selection) {
  const rows = dropFlowTable(place, 5, 'Flows dropped by hosts');
  refresh(panel, async (signal) => {
    const { flows } = await get(
      'fabric/drops/json',
      { droppedBy: 'host', ...selection(), ...range.parameters },
      signal,
    );
    await loadHostsOf(flows);
    panel.hidden = flows.length === 0;
    rows.show(flows);
  }, { interval: 15_000 });
}
