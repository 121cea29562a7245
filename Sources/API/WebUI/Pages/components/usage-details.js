// @ts-check
// The usage of one port or one sum in a period: its figures, chart, warnings and ports.

import { TimeChart } from '../chart.js';
import { dateTime, duration, nothing, percent, scaled, timeZone } from '../format.js';
import { directions, larger, rowOf, slot, stepFor, usage } from '../data/usage.js';
import { billedPorts } from './billed-ports.js';
import { byId, element, figure, muted, render, sentence, verdict } from './elements.js';
import { legendEntry } from './heat-map.js';

/** @typedef {import('../data/usage.js').Row} Row */
/** @typedef {import('../data/usage.js').Period} Period */
/** @typedef {import('../data/time-range.js').Interval} Interval */
/**
 * `selection` has the parameters that request only this row.
 * @typedef {Row & {selection: import('../data/api.js').Parameters}} Selected
 */

/** The polls of the last seconds are always missing. */
const completeCoverage = 0.98;
/** A few days of the previous period say little about its percentile. */
const comparableCoverage = 0.5;

export const rateText = (/** @type {number | null} */ rate) => scaled(rate, 'bit/s');
export const volumeText = (/** @type {number | null} */ bytes) => scaled(bytes, 'B');
/** @param {number | null} change @param {(size: number) => string} format */
export const signed = (change, format) =>
  change === null ? nothing : `${change < 0 ? '−' : '+'}${format(Math.abs(change))}`;

/** @param {Row} row @param {Row | undefined} previous */
function showFigures(row, previous) {
  const p95 = larger(row, 'p95'), earlier = larger(previous, 'p95');
  const coverage = previous?.coverage ?? 0, isPartial = earlier !== null && coverage < completeCoverage;
  const change = p95 !== null && earlier && coverage >= comparableCoverage ? 100 * (p95 / earlier - 1) : null;
  render(
    byId('figures'),
    figure('95th percentile', rateText(p95)),
    figure('Coverage of the period', percent(100 * row.coverage), row.coverage < completeCoverage ? 'warn' : ''),
    figure(isPartial ? `Previous, ${Math.round(100 * coverage)} % covered` : 'Previous period', rateText(earlier)),
    figure('Change', signed(change, percent)),
    directions.map((way) => figure(`Volume ${way}`, volumeText(row[way].bytes))),
  );
}

/**
 * Each step at its start and end, so that it is drawn level. As in the percentile, a brief part of five minutes does
 * not count.
 * @param {Row | undefined} row
 */
const drawnSteps = (row) =>
  (row?.steps ?? []).filter(({ from, to, coverage }) => coverage * (to - from) > slot / 2)
    .flatMap((step) => [{ ...step, time: step.from }, { ...step, time: step.to - 1 }]);

/**
 * @param {TimeChart} chart @param {Selected} row @param {Period} period
 * @param {Interval} recorded @param {AbortSignal} signal
 */
async function showTrend(chart, row, period, recorded, signal) {
  const step = stepFor(recorded);
  const current = await usage(recorded, { ...row.selection, step }, signal);
  const steps = drawnSteps(rowOf(current, row.labels));
  const previousStep = Math.max(step, stepFor(period.previous));
  // With a signal of its own, the warnings about the previous period do not appear as those of this bill.
  const past = await usage(period.previous, { ...row.selection, step: previousStep }, AbortSignal.any([signal]));
  const previous = rowOf(past, row.labels);

  const times = steps.map(({ time }) => time);
  const billed = (row.in.p95 ?? 0) >= (row.out.p95 ?? 0) ? 'in' : 'out';
  const earlier = times.map((time) =>
    previous?.steps?.[Math.floor((time - period.from) / previousStep)]?.[billed].mean ?? null
  );
  const series = [
    { label: 'in', kind: 'area', colour: '--band', values: steps.map((one) => one.in.mean) },
    { label: 'out', kind: 'line', colour: '--c2', values: steps.map((one) => one.out.mean) },
    { label: `previous period, ${billed}`, kind: 'line', colour: '--other', values: earlier },
    { label: '95th percentile', kind: 'line', colour: '--c1', isRule: true, values: times.map(() => row[billed].p95) },
  ].filter(({ values }) => values.some((value) => value !== null));
  chart.gap = step;
  chart.show({ times, series, gaps: current.gaps, start: times[0] ?? recorded.from, end: times.at(-1) ?? recorded.to });
  render(
    byId('legend'),
    series.map(({ colour, label }) => legendEntry(colour.slice('--'.length), label)),
    muted(`means of ${duration(step)}, in the time zone ${timeZone}; the percentile is that of five-minute rates`),
  );
  showFigures(row, previous);
}

/** Fills the elements that the pages Capacity and Statement have in common. @param {{portsShown: number}} options */
export function usageDetails({ portsShown }) {
  const chart = new TimeChart(byId('chart'), { label: 'Usage', format: rateText, time: dateTime });
  const showPorts = billedPorts(byId('billed-ports'), byId('downloads'), portsShown);
  /** @param {Selected} row @param {Period} period @param {Interval} recorded @param {AbortSignal} signal */
  return async (row, period, recorded, signal) => {
    await showTrend(chart, row, period, recorded, signal);
    const warnings = (row.warnings ?? []).map((text) => element('div', {}, sentence(text)));
    render(byId('bill-warnings'), warnings.length > 0 && verdict('warn', 'Check before billing', warnings));
    await showPorts(period, row.selection, signal);
  };
}
