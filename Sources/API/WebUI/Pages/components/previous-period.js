// @ts-check
// The overlay of a chart with an earlier period, which the parameter `previous` selects.

import { write } from '../address.js';
import { pointsAt } from '../data/history.js';
import { range } from '../data/time-range.js';
import { parameter } from '../data/urls.js';
import { element, muted, render } from './elements.js';

/** @typedef {import('../data/time-range.js').Interval} Interval */
/** @typedef {{timeline: import('../data/history.js').Timeline, points: import('../data/history.js').Points}} Line */
/** @typedef {(interval: Interval, signal: AbortSignal) => Promise<Line | null>} Loader */

const day = 86_400_000;
const periods = [
  { value: 'true', title: 'previous period', days: 0 },
  { value: 'day', title: 'yesterday', days: 1 },
  { value: 'week', title: 'last week', days: 7 },
];
/** Those that do not overlap the range. */
const offered = () => periods.filter(({ days }) => days === 0 || days * day >= range.length);

export const comparedPeriod = () => offered().find(({ value }) => value === parameter('previous'));

/** In milliseconds. Days are local, so that the hour is the same after a change of daylight saving time. */
export function baselineOffset() {
  const { to } = range.interval, days = comparedPeriod()?.days, date = new Date(to);
  return days ? to - date.setDate(date.getDate() - days) : range.length;
}

export class PreviousPeriod {
  #note = muted();
  #menu = element('select', {
    class: 'previous',
    'aria-label': 'Compare with',
    onchange: () => {
      write({ previous: this.#menu.value }, { previous: '' }, true);
      dispatchEvent(new Event('rangechange'));
    },
  });
  control = element('span', { hidden: true }, this.#note, this.#menu);
  #redraw;
  #signature = '';
  /** @type {Line | null} */
  #line = null;
  /** Of the request in progress. @type {AbortController | null} */
  #abort = null;

  /** @param {() => void} redraw */
  constructor(redraw) {
    this.#redraw = redraw;
  }

  /** @param {Interval} shown @param {string} subject identifies the chart's query @param {Loader} [loader] */
  follow({ from, to }, subject, loader) {
    const signature = [subject, location.search, Boolean(loader)].join(), period = comparedPeriod();
    if (signature !== this.#signature) {
      this.#abort?.abort();
      this.#abort = this.#line = null;
      this.#signature = signature;
      this.control.hidden = !loader;
      const options = [{ value: '', title: period ? 'nothing' : 'Compare with…' }, ...offered()];
      render(this.#menu, options.map(({ value, title }) => element('option', { value }, title)));
      this.#menu.value = period?.value ?? '';
      render(this.#note, period && 'loading:');
    }
    const offset = baselineOffset(), earlier = { from: from - offset, to: to - offset };
    const isLoaded = this.#line !== null && earlier.to < this.#line.timeline.to + range.step;
    if (loader && period && !isLoaded && !this.#abort) this.#load(loader, earlier);
  }

  /** @param {number[]} times of the chart @returns {import('./range-chart.js').Series[]} */
  series(times) {
    if (!this.#line) return [];
    const offset = baselineOffset();
    const values = pointsAt(this.#line.timeline, this.#line.points, times.map((time) => time - offset));
    return [{ label: comparedPeriod()?.title ?? '', kind: 'line', colour: '--ink', isRule: true, values }];
  }

  /** @param {Loader} loader @param {Interval} interval */
  async #load(loader, interval) {
    this.#abort = new AbortController();
    const { signal } = this.#abort;
    let line = null, note;
    try {
      line = await loader(interval, signal);
      note = line?.points.some((point) => point !== null) ? 'dashed:' : 'not recorded:';
    } catch {
      note = 'failed to load:';
    }
    if (signal.aborted) return;
    this.#abort = null;
    this.#line = line;
    render(this.#note, note);
    this.#redraw();
  }
}
