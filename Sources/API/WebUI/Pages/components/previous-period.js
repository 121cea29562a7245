// @ts-check
// The overlay of a chart with the period of the same length before it. The parameter `previous` enables it.

import { write } from '../address.js';
import { pointsAt } from '../data/history.js';
import { range } from '../data/time-range.js';
import { parameter } from '../data/urls.js';
import { button, element, muted, render } from './elements.js';

/** @typedef {import('../data/time-range.js').Interval} Interval */
/** @typedef {{timeline: import('../data/history.js').Timeline, points: import('../data/history.js').Points}} Line */
/** @typedef {(interval: Interval, signal: AbortSignal) => Promise<Line | null>} Loader */

const isEnabled = () => parameter('previous') === 'true';

function toggle() {
  write({ previous: !isEnabled() }, { previous: 'false' }, true);
  dispatchEvent(new Event('rangechange'));
}

export class PreviousPeriod {
  control = element('span');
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
    const signature = [subject, location.search, Boolean(loader)].join();
    if (signature !== this.#signature) {
      this.#abort?.abort();
      this.#abort = this.#line = null;
      this.#signature = signature;
      render(this.control, loader && this.#button());
    }
    const earlier = { from: from - range.length, to: to - range.length };
    const isLoaded = this.#line !== null && earlier.to < this.#line.timeline.to + range.step;
    if (loader && isEnabled() && !isLoaded && !this.#abort) this.#load(loader, earlier);
  }

  /** @param {number[]} times of the chart @returns {import('./range-chart.js').Series[]} */
  series(times) {
    if (!this.#line) return [];
    const values = pointsAt(this.#line.timeline, this.#line.points, times.map((time) => time - range.length));
    return [{ label: 'previous period', kind: 'line', colour: '--ink', isRule: true, values }];
  }

  #button() {
    return button('Previous period', toggle, { class: 'link previous', 'aria-pressed': String(isEnabled()) });
  }

  /** @param {Loader} loader @param {Interval} interval */
  async #load(loader, interval) {
    this.#abort = new AbortController();
    const { signal } = this.#abort;
    if (!this.#line) render(this.control, muted('loading:'), this.#button());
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
    render(this.control, muted(note), this.#button());
    this.#redraw();
  }
}
