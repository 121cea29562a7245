// @ts-check
// A chart of the time range, with bands for incidents. Dragging across it selects a shorter range and explains what
// changed.

import { write } from '../address.js';
import { TimeChart } from '../chart.js';
import { count, dateTime, duration } from '../format.js';
import { isRate } from '../data/flows.js';
import { bandsWithin, onBands } from '../data/incidents.js';
import { withAppliedScope } from '../data/scope.js';
import { fittedStart, range } from '../data/time-range.js';
import { parameter } from '../data/urls.js';
import { alertURL } from '../data/alert-url.js';
import { button, element, muted, render } from './elements.js';
import { PreviousPeriod } from './previous-period.js';

/** @typedef {import('../data/history.js').Timeline} Timeline */
/**
 * @typedef {{label: string, kind: string, colour: string, values: import('../data/history.js').Points, isRule?:
 *   boolean, isOmitted?: boolean}} Series
 */
/** @typedef {import('../data/alert-url.js').Subject} Subject */
/** @typedef {import('./previous-period.js').Loader} Loader */

/** Less loss is within the sampling error. */
const lostShareMin = 0.01;

/** Most visits need no comparison. @param {HTMLElement} chart @param {import('../data/flows.js').FlowQuery} query */
const explain = async (chart, query) => (await import('./explanation.js')).explain(chart, query);

export class RangeChart {
  #chart;
  #place;
  #tools = element('span');
  /** @type {(() => void) | undefined} */
  #redraw;
  #previous = new PreviousPeriod(() => this.#redraw?.());

  /** @param {HTMLElement} place @param {string} label @param {(value: number) => string} format */
  constructor(place, label, format) {
    this.#place = place;
    this.#chart = new TimeChart(place, /** @type {any} */ ({ label, format, time: dateTime, onZoom: this.#select }));
    place.append(element('div', { class: 'chart-tools' }, this.#previous.control, this.#tools));
  }

  /** @param {import('../data/time-range.js').Interval} interval */
  #select = (interval) => {
    range.setFixed(interval);
    write({ explain: this.#place.id }, { explain: '' });
  };

  /**
   * @param {Timeline} timeline @param {Series[]} series @param {Subject} [subject] what to explain and to alert on
   * @param {Loader} [loader] offers the previous period as an overlay
   */
  show({ from, to, step, times, gaps, resolution = 0 }, series, subject = {}, loader = undefined) {
    // By now the page has set the scope.
    if (!this.#redraw) onBands(() => this.#redraw?.());
    this.#chart.gap = 3 * step;
    this.#previous.follow({ from, to }, JSON.stringify(subject), loader);
    const start = from + Math.floor((fittedStart({ from, to, gaps }) - from) / step) * step;
    this.#redraw = () =>
      this.#chart.show({
        times,
        series: [...series.filter((one) => !one.isOmitted), ...this.#previous.series(times)],
        gaps,
        start,
        end: to,
        events: bandsWithin(from, to),
      });
    this.#redraw();
    const flows = subject.flows && isRate(subject.flows) ? subject.flows : undefined, url = alertURL(subject, series);
    if (flows && parameter('explain') === this.#place.id) explain(this.#place, flows);
    render(
      this.#tools,
      resolution > step && muted(`means of up to ${duration(resolution)}`),
      flows && button('What changed?', () => {
        this.#select(range.interval);
        explain(this.#place, flows);
      }, { class: 'link', title: 'Compare this range with the earlier period. To explain a spike, drag across it.' }),
      url && element('a', { href: withAppliedScope(url), 'data-needs': 'write' }, 'Alert on this'),
    );
  }
}

/** What limits the accuracy of a result; empty if nothing does. @param {Timeline} timeline */
export function caveats(timeline) {
  const { from, to, gaps, oneIn = 1, truncated, lostShare = 0, agentGaps = [], basedOn, resolution = 0 } = timeline;
  const start = fittedStart(timeline);
  const past = gaps.filter((gap) => gap.to > start).map((gap) => ({
    ...gap,
    length: Math.min(gap.to, Date.now()) - gap.from,
  })).filter((gap) => gap.length >= 1_000);
  /** @param {boolean} isPartial */
  const total = (isPartial) =>
    past.filter((gap) => !gap.reason && gap.missingShards < gap.shards === isPartial).reduce(
      (sum, gap) => sum + gap.length,
      0,
    );
  const missing = total(false), partial = total(true);
  const unread = gaps.find((gap) => gap.reason);
  const stopped = [...new Set(agentGaps.map((gap) => gap.agent))];
  return [
    start > from && `Recorded since ${dateTime(start)}.`,
    missing > 0 &&
    (missing >= to - from
      ? 'Nothing was recorded in this range.'
      : `Nothing was recorded for ${duration(missing)} of this range.`),
    unread && `A part of the history was not read: ${unread.reason}.`,
    partial > 0 && `Partial data: some shards are missing for ${duration(partial)}.`,
    lostShare >= lostShareMin &&
    `Rates are lower bounds: the samples lack about ${Math.round(100 * lostShare)} % of the traffic.`,
    stopped.length > 0 && `The data of ${stopped[0]}${stopped.length > 1 ? ' and other agents' : ''} has gaps.`,
    oneIn > 1 && `Estimated from 1 in ${count(oneIn)} datagrams.`,
    timeline.pointError &&
    `Single points vary by about ${Math.round(100 * timeline.pointError)} % by chance, older ones often by more.`,
    basedOn?.includes('summaries') &&
    `Based on summaries, which are means of up to ${duration(resolution)} and may omit small flows.`,
    timeline.upperBound && 'Nothing was found, but small flows may be missing from this data.',
    truncated && 'There were too many flows or ports to rank them all. Their sum may be too low.',
  ].filter(Boolean).join(' ');
}
