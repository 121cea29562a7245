// @ts-check
// The sampling error of a chart's points, and longer steps where downsampling has left too few samples for them.

import { meanOf } from './history.js';

/** @typedef {import('./history.js').Points} Points */
/** @typedef {{total: number, error?: number | null, points: Points}} Series */
/** @typedef {import('./history.js').Timeline & {flows: Series[], other: Series | null}} Response */

/** Relative, with 95 % confidence: the error to which steps are lengthened, and from which it looks like spikes. */
const targetError = 0.05, notableError = 0.1;
/** With fewer, a chart would hide real changes too. */
const pointsMin = 20;

/**
 * Of the sum of all flows. Their variances add up, and each point has its share of the samples.
 * @param {Response} response @returns {number} 0 unless it is a downsampled chart of rates
 */
function typicalError({ flows, other, oneIn = 1 }) {
  const count = other?.points.filter((point) => point !== null).length ?? 0;
  if (!other || oneIn === 1 || count < 2) return 0;
  const total = [...flows, other].reduce((sum, flow) => sum + flow.total, 0);
  const margin = Math.hypot(...[...flows, other].map((flow) => flow.total * (flow.error ?? 0)));
  return total > 0 ? margin / total * Math.sqrt(count) : 0;
}

/** @param {Response} response @returns {number | undefined} */
export function notablePointError(response) {
  const error = typicalError(response);
  return error >= notableError ? error : undefined;
}

/**
 * The response with the means of as many consecutive points as its samples require.
 * @param {Response} response @returns {any}
 */
export function withSupportedStep(response) {
  const { to, times, flows, other } = response;
  const needed = Math.ceil((typicalError(response) / targetError) ** 2);
  const factor = Math.min(needed, Math.floor(times.length / pointsMin));
  if (!other || factor < 2) return response;
  const step = factor * response.step;
  // Steps that are aligned to the clock do not change while a live range advances.
  const skipped = (factor - Math.floor(response.from / response.step) % factor) % factor;
  const from = response.from + skipped * response.step;
  const length = Math.ceil((times.length - skipped) / factor);
  /** @param {Series} series */
  const lengthened = (series) => ({
    ...series,
    points: Array.from({ length }, (_, index) => {
      const start = skipped + index * factor;
      return meanOf(series.points.slice(start, Math.min(times.length, start + factor)));
    }),
  });
  return {
    ...response,
    from,
    step,
    times: Array.from({ length }, (_, index) => Math.min(to, from + (index + 0.5) * step)),
    flows: flows.map(lengthened),
    other: lengthened(other),
  };
}
