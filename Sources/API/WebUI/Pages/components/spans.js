// @ts-check
// Intervals as bars across the time range, small enough for a table cell.

import { svg } from './elements.js';

/** In percent, so that a moment remains visible. */
const widthMin = 0.6;

/**
 * @param {import('../data/time-range.js').Interval} whole
 * @param {{from: number, to: number, kind: string}[]} spans `kind` is a CSS class
 * @param {string} label
 */
export function spanBars(whole, spans, label) {
  const x = (/** @type {number} */ time) =>
    100 * Math.max(0, Math.min(1, (time - whole.from) / (whole.to - whole.from)));
  return svg(
    'svg',
    { class: 'span', role: 'img', 'aria-label': label, 'shape-rendering': 'crispEdges' },
    svg('title', {}, label),
    ...spans.map(({ from, to, kind }) =>
      svg('rect', {
        class: kind,
        x: `${Math.min(x(from), 100 - widthMin)}%`,
        width: `${Math.max(widthMin, x(to) - x(from))}%`,
        height: '100%',
      })
    ),
  );
}
