// @ts-check
// The sampling error of a chart's points, and longer steps where downsampling has left too few samples for them.

/** @typedef {import('./history.js').Points} Points */
/** @typedef {{total: number, error?: number | null, points: Points}} Series */
/** @typedef {import('./history.js').Timeline & {flows: Series[], other: Series | null}} Response */

/** Relative, with 95 % confidence: the error to which steps are lengthened, and from which it looks like spikes. */
const targetError = 0.05, notableError = 0.1;
/** With fewer, a chart would hide real changes too. */
const pointsMin = 20;

/** @param {Points} points */
const known = (points) => points.filter((point) => point !== null);

/**
 * Of the sum of all flows. Their variances add up, and each point has its share of the samples.
 * @param {Response} response @returns {number} 0 unless it is a downsampled chart of rates
 */
function typicalError({ flows, other, oneIn = 1 }) {
  const count = known(other?.points ?? []).length;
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
  const { from, to, times, flows, other } = response;
  const needed = Math.ceil((typicalError(response) / targetError) ** 2);
  const factor = Math.min(needed, Math.floor(times.length / pointsMin));
  if (!other || factor < 2) return response;
  const step = factor * response.step;
  const length = Math.round(times.length / factor);
  /** @param {Series} series */
  const lengthened = (series) => ({
    ...series,
    points: Array.from({ length }, (_, index) => {
      const points = known(series.points.slice(index * factor, Math.min(times.length, (index + 1) * factor)));
      return points.length > 0 ? points.reduce((sum, point) => sum + point) / points.length : null;
    }),
  });
  return {
    ...response,
    step,
    times: Array.from({ length }, (_, index) => Math.min(to, from + (index + 0.5) * step)),
    flows: flows.map(lengthened),
    other: lengthened(other),
  };
}
