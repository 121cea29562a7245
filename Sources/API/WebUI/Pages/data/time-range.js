// @ts-check
// The time range of all pages. It is stored in the URL: `from=-15m` is live, and `from` with `to` is fixed.

/** @typedef {{from: number, to: number}} Interval Milliseconds since the epoch. */

/** @type {Record<string, number>} */
const units = { s: 1e3, m: 6e4, h: 36e5, d: 864e5, w: 6048e5 };
/** A page may have its own, as in `<body data-timed="-5m">`. */
const defaultLength = relativeLength(document.body.dataset.timed ?? '') || 15 * units.m;
const lengthMin = 10 * units.s, lengthMax = 400 * units.d;
const steps = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 21_600, 43_200, 86_400, 345_600].map(
  (step) => step * 1e3,
);
const pointsMax = 120, fittedPointsMin = 24;
/** Shorter steps would have too few samples. */
const fittedStepMin = 10 * units.s;
/** Half the range that shows one moment. */
const margin = 5 * units.m;
/** How long the server's time is extrapolated from a response. */
const clockLifetime = 30 * units.s;

/**
 * The server's clock differs from the browser's by years if it replays a capture.
 * @type {{time: number, readAt: number} | null}
 */
let clock = null;

export const serverTime = () => clock ? Math.round(clock.time + performance.now() - clock.readAt) : Date.now();

/** @param {number} time the server's current time */
export function setServerTime(time) {
  clock = { time, readAt: performance.now() };
}

/** @param {string} text */
function relativeLength(text) {
  const [, number, unit] = text.match(/^-(\d+)([smhdw])$/) ?? [];
  return Number(number) * units[unit];
}

/** @param {string} text @returns {number} NaN if it is not a time */
function absoluteTime(text) {
  if (text.startsWith('-')) return serverTime() - relativeLength(text);
  const time = /^\d+$/.test(text) ? Number(text) : Date.parse(text);
  return time < 1e14 ? time : NaN;
}

/** @returns {{length: number, to: number | null}} `to` is null while the range is live. */
function read() {
  const query = new URLSearchParams(location.search);
  const from = query.get('from') ?? '', to = absoluteTime(query.get('to') ?? '');
  const length = Number.isNaN(to) && from.startsWith('-')
    ? relativeLength(from)
    : (to || serverTime()) - absoluteTime(from);
  return { length: length > 0 ? Math.min(Math.max(length, lengthMin), lengthMax) : defaultLength, to: to || null };
}

/** @param {number} length */
function relativeText(length) {
  const unit = ['d', 'h', 'm'].find((unit) => length % units[unit] === 0) ?? 's';
  return `-${Math.round(length / units[unit])}${unit}`;
}

/** @param {{from?: string | number, to?: number}} query */
function write(query) {
  const url = new URL(location.href);
  for (const name of ['from', 'to']) url.searchParams.delete(name);
  for (const [name, value] of Object.entries(query)) url.searchParams.set(name, String(value));
  if (url.href === location.href) return;
  history.pushState(null, '', url);
  dispatchEvent(new Event('rangechange'));
}

/** @param {number} length */
const stepOf = (length) => steps.find((step) => length / step <= pointsMax) ?? steps[steps.length - 1];

/** @param {number} length */
const liveQuery = (length) => length === defaultLength ? {} : { from: relativeText(length) };

export const range = {
  get isLive() {
    return read().to === null;
  },
  get length() {
    return read().length;
  },
  /** Whether more data can arrive for it. */
  get isOpen() {
    return (read().to ?? Infinity) > Date.now() - units.m;
  },
  get step() {
    return stepOf(this.length);
  },

  /** @returns {Interval} */
  get interval() {
    const { length, to } = read(), end = to ?? serverTime();
    return { from: Math.max(0, end - length), to: end };
  },

  /** For links to other pages. @returns {{from?: string | number, to?: number}} */
  get query() {
    return this.isLive ? liveQuery(this.length) : this.interval;
  },

  /**
   * For API requests. A live range starts at a multiple of the step, so that the points of a chart do not change at
   * each refresh.
   */
  get parameters() {
    if (!this.isLive) return this.interval;
    const hasClock = clock !== null && performance.now() - clock.readAt < clockLifetime;
    return { from: hasClock ? Math.floor(this.interval.from / this.step) * this.step : relativeText(this.length) };
  },

  /** @param {number} length */
  setLive(length) {
    write(liveQuery(length));
  },

  /** @param {Interval} interval */
  setFixed({ from, to }) {
    write({ from: Math.max(0, Math.round(from)), to: Math.round(to) });
  },

  /** Also called for the browser's back and forward buttons. @param {() => void} listener */
  onChange(listener) {
    for (const type of ['rangechange', 'popstate']) addEventListener(type, listener);
  },
};

/**
 * Where the chart of a timeline begins. The default range is fitted to the recorded time, which is shorter on a young
 * server; a range that the reader chose is not.
 * @param {Interval & Pick<import('./history.js').Timeline, 'gaps'>} timeline
 */
export function fittedStart({ from, to, gaps }) {
  const isDefault = !/[?&](from|to)=/.test(location.search);
  const before = gaps.find((gap) => gap.from <= from && from < gap.to && gap.missingShards === gap.shards);
  return isDefault && before && before.to < to && !before.reason ? before.to : from;
}

/**
 * The parameters for shorter steps, if a fitted chart would have too few points; otherwise null.
 * @param {import('./history.js').Timeline} timeline
 */
export function fittedSteps(timeline) {
  const start = fittedStart(timeline), length = timeline.to - start, step = Math.max(stepOf(length), fittedStepMin);
  const isCoarse = start > timeline.from && length < fittedPointsMin * timeline.step && step < timeline.step;
  return isCoarse ? { from: Math.floor((start - 1) / step) * step, step } : null;
}

/**
 * The range that shows a moment, or an episode with enough of its context.
 * @param {number} start
 * @param {number} [end]
 * @returns {Interval}
 */
export function around(start, end) {
  const context = end === undefined ? margin : Math.max(30 * units.s, Math.round((end - start) / 2));
  return { from: start - context, to: (end ?? start) + context };
}
