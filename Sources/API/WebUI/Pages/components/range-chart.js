// @ts-check
// A chart of the time range. Dragging across it selects a shorter range.

import {TimeChart} from '../chart.js';
import {count, dateTime, duration} from '../format.js';
import {range} from '../data/time-range.js';

/** @typedef {import('../data/history.js').Timeline} Timeline */
/** @typedef {{label: string, kind: string, colour: string, values: import('../data/history.js').Points, isRule?: boolean}} Series */

export class RangeChart {
  #chart;

  /** @param {HTMLElement} place @param {string} label @param {(value: number) => string} format */
  constructor(place, label, format) {
    this.#chart = new TimeChart(place, /** @type {any} */ ({label, format, time: dateTime, onZoom: range.setFixed}));
  }

  /** @param {Timeline} timeline @param {Series[]} series */
  show({from, to, step, times, gaps}, series) {
    this.#chart.gap = 3 * step;
    this.#chart.show({times, series, gaps, start: from, end: to});
  }
}

/** What limits the accuracy of a result; empty if nothing does. @param {Timeline} timeline */
export function caveats({from, to, gaps, oneIn = 1, truncated}) {
  const past = gaps.map(gap => ({...gap, length: Math.min(gap.to, Date.now()) - gap.from})).filter(gap => gap.length >= 1_000);
  /** @param {boolean} isPartial */
  const total = isPartial => past.filter(gap => gap.missingShards < gap.shards === isPartial).reduce((sum, gap) => sum + gap.length, 0);
  const missing = total(false), partial = total(true);
  return [
    missing > 0 && (missing >= to - from ? 'Nothing was recorded in this range.' : `Nothing was recorded for ${duration(missing)} of this range.`),
    partial > 0 && `Partial data: some shards are missing for ${duration(partial)}.`,
    oneIn > 1 && `Estimated from 1 in ${count(oneIn)} datagrams.`,
    truncated && 'There were too many flows or ports to rank them all.',
  ].filter(Boolean).join(' ');
}
