// @ts-check
// What a bill consists of: the ports of a sum with their times, and the five-minute rates behind its percentile.

import { scaled } from '../format.js';
import { downloadURL, slot, usage, utcText } from '../data/usage.js';
import { nameColumn, numberColumn, sentenceColumn, table, wide } from './columns.js';
import { element, link, notice, render } from './elements.js';

/** @typedef {import('../data/usage.js').Row} Row */
/** @typedef {import('../data/time-range.js').Interval} Interval */
/** @typedef {import('../data/api.js').Parameters} Parameters */

const portsMax = 1_000, ratesMax = 10_000;

/** @param {Row} row */
const periodsText = ({ periods = [] }) =>
  periods.map(({ from, to }) => `${utcText(from)} to ${utcText(to)}`).join(', ');

/** @param {'in' | 'out'} way */
const volumeColumn = (way) =>
  numberColumn(`Volume ${way}`, (/** @type {Row} */ row) => row[way].bytes, (bytes) => scaled(bytes, 'B'), 'bytes');

/** @param {string} title @param {Interval} period @param {Parameters} parameters */
export const downloadLinks = (title, period, parameters) =>
  element(
    'span',
    {},
    element('a', { href: downloadURL(period, parameters, 'xlsx'), 'aria-label': `XLSX of ${title}` }, 'XLSX'),
    ' or ',
    link(`CSV of ${title}`, downloadURL(period, parameters, 'csv')),
  );

/** @param {HTMLElement} place @param {HTMLElement} downloads @param {number} limit of the rows shown at first */
export function billedPorts(place, downloads, limit) {
  /** @type {import('./columns.js').Table<Row>} */
  const list = table(place, {
    label: 'Ports of the sum',
    key: (row) => `${row.agent}/${row.dataSource}`,
    limit,
    columns: [
      nameColumn('Port', (row) => `${row.switch ?? row.agent} ${row.ifname ?? row.dataSource}`),
      sentenceColumn('Counted (UTC)', periodsText),
      volumeColumn('in'),
      wide(volumeColumn('out')),
    ],
    empty: () => notice('None of its ports has counters in this period.'),
  });

  /** @param {Interval} period @param {Parameters} selection of one row @param {AbortSignal} signal */
  return async (period, selection, signal) => {
    const { groupBy, ...selector } = selection, breakdown = { ...selector, breakdown: 'true', sort: 'bytes' };
    place.hidden = !groupBy;
    const ports = groupBy ? (await usage(period, { ...breakdown, n: portsMax }, signal)).rows : [];
    list.show(ports);
    const hasRates = (period.to - period.from) / slot <= ratesMax;
    render(
      downloads,
      hasRates
        ? downloadLinks('the five-minute rates', period, { ...selection, step: '5m' })
        : 'Choose a month for its five-minute rates',
      Boolean(groupBy) && [' · ', downloadLinks('the ports', period, breakdown)],
      ports.length === portsMax && ` · the table has the largest ${portsMax} ports`,
    );
  };
}
