// Charts over time on a canvas: lines, bands and stacked areas, with gaps where there was no data. Drawn here and not by a
// library: a stack with gaps, a band and a key-driven cursor are most of what a library would have to be taught, and
// a page that needs nothing fetched can be built anywhere.

import {make, name} from './dom.js';
import {isNumber, nothing, clockTime} from './format.js';
import {valueTicks, tickText, timeTicks, runs} from './scale.js';

const fontSize = 11;
/** The shortest time that is drawn. Unit: milliseconds. */
const windowMin = 30_000;
/** A shorter movement is a click. Unit: pixels. */
const dragMin = 6;
const eventsShownMax = 3;

/**
 * `show({times, series, end})`: times in milliseconds; each series is `{label, colour, kind, values}` with kind `line`,
 * `area` (stacked in the order given) or `band` (with `low` and `high` instead of values). A colour is one of CSS or the name
 * of a CSS variable. null is a gap; in an area undefined is no height. A line with `isRule` is dashed; one with
 * `isFree` does not stretch the axis. With `start`, the axis begins there; at `mark` stands a line; `headroom` is a share of the height.
 * `gaps`, as the history reports them, are shaded. `events` are `{from, to, colour, label}`: bands, or lines if they have no length.
 */
export class TimeChart {
  #canvas; #reading; #summary; #format; #label; #window; #gap; #data = {times: [], series: []}; #cursor = null; #plot = null;
  #isAsked = false; #hasDrawn = false; #time; #ended = new AbortController(); #onZoom; #drag = null;

  /** Units: milliseconds. `format(value)` writes a value with its unit, `time(milliseconds)` a moment. `onZoom({from, to})` enables zooming. */
  constructor(place, {label, format, time = clockTime, window = 300_000, gap = 5_000, onZoom = null}) {
    this.#onZoom = onZoom;
    this.#label = label;
    this.#format = format;
    this.#time = time;
    this.#window = window;
    this.#gap = gap;
    this.#canvas = make('canvas', {role: 'img', tabindex: 0, 'aria-label': label, onpointermove: event => this.#point(event),
      onpointerdown: event => this.#press(event), onpointerup: () => this.#release(), onpointercancel: () => { this.#drag = null; },
      class: onZoom && 'zoomable', title: onZoom && 'Drag to zoom', onpointerleave: () => this.#moveTo(null), onblur: () => this.#moveTo(null),
      onkeydown: event => this.#key(event)});
    this.#reading = make('div', {class: 'reading', hidden: true});
    this.#summary = make('div', {class: 'silent', 'aria-live': 'polite'});
    place.replaceChildren(this.#canvas, this.#reading, this.#summary);
    const sizes = new ResizeObserver(() => this.#ask());
    sizes.observe(place);
    const {signal} = this.#ended;
    signal.addEventListener('abort', () => sizes.disconnect());
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.#ask(), {signal});
  }

  /** Lets go of what would keep it alive when its place is gone. */
  end() { this.#ended.abort(); }

  set format(format) { this.#format = format; }
  set label(label) { this.#label = label; }
  set window(milliseconds) { this.#window = milliseconds; }
  set gap(milliseconds) { this.#gap = milliseconds; }

  show(data) {
    this.#data = data;
    this.#ask();
  }

  /** Draws with the next frame, once, however often it was asked. */
  #ask() {
    if (this.#isAsked) return;
    this.#isAsked = true;
    requestAnimationFrame(() => {
      this.#isAsked = false;
      this.#draw();
    });
  }

  // --- Reading values off ---------------------------------------------------------------------------------------------

  #point(event) {
    if (this.#drag) {
      this.#drag.end = event.offsetX;
      this.#ask();
    }
    this.#moveTo(this.timeAt(event.offsetX));
  }

  #press(event) {
    if (this.#onZoom && this.#plot && event.button === 0) {
      this.#drag = {start: event.offsetX, end: event.offsetX};
      this.#canvas.setPointerCapture(event.pointerId);
    }
    this.#point(event);
  }

  #release() {
    const drag = this.#drag;
    this.#drag = null;
    this.#ask();
    if (!drag || Math.abs(drag.end - drag.start) < dragMin) return;
    this.#onZoom({from: this.#plot.time(Math.min(drag.start, drag.end)), to: this.#plot.time(Math.max(drag.start, drag.end))});
  }

  /** The time of the sample that is nearest to a place on the canvas; null when there is none. */
  timeAt(x) {
    if (!this.#plot) return null;
    const distance = time => Math.abs(this.#plot.x(time) - x);
    return this.#data.times.reduce((nearest, time) => nearest === null || distance(time) < distance(nearest) ? time : nearest, null);
  }

  #key(event) {
    const {times} = this.#data;
    const step = {ArrowLeft: -1, ArrowRight: 1, PageUp: -10, PageDown: 10}[event.key];
    if (event.key === 'Escape') this.#moveTo(null);
    if (event.key === 'Enter' && this.#onZoom && this.#cursor !== null) {
      const margin = (this.#data.end - this.#data.start) / 8;
      this.#onZoom({from: this.#cursor - margin, to: this.#cursor + margin});
    }
    if (!step || times.length === 0) return;
    event.preventDefault();
    const index = this.#cursor === null ? times.length - 1 : Math.max(0, times.indexOf(this.#cursor)) + step;
    this.#moveTo(times[Math.max(0, Math.min(times.length - 1, index))]);
    this.#summary.textContent = this.#reading.innerText;
  }

  #moveTo(time) {
    if (this.#cursor === time) return;
    this.#cursor = time;
    this.#ask();
  }

  #showReading(plot) {
    const {times, series} = this.#data;
    const index = this.#cursor === null ? -1 : times.indexOf(this.#cursor);
    this.#reading.hidden = index < 0;
    if (index < 0) return;
    const lines = series.toReversed().map(one => {
      const text = one.kind === 'band' ? `${this.#format(one.low[index])} … ${this.#format(one.high[index])}`
        : this.#format(one.values[index]);
      const swatch = make('span', {class: 'swatch'});
      swatch.style.background = one.colour.startsWith('--') ? `var(${one.colour})` : one.colour;
      return make('div', {}, make('span', {}, swatch, name(one.label)), make('span', {}, text));
    });
    const reach = (times[1] - times[0]) / 2 || 0;
    const events = (this.#data.events ?? []).filter(({from, to}) => from - reach <= this.#cursor && this.#cursor <= to + reach);
    this.#reading.replaceChildren(make('strong', {}, this.#time(times[index])), ...lines,
      ...events.slice(-eventsShownMax).reverse().map(event => make('p', {}, name(event.label))));
    const x = plot.x(times[index]);
    const isRight = x > plot.width / 2;
    this.#reading.style.left = isRight ? 'auto' : `${x + 12}px`;
    this.#reading.style.right = isRight ? `${plot.width - x + 12}px` : 'auto';
  }

  // --- Drawing --------------------------------------------------------------------------------------------------------

  #draw() {
    const ratio = devicePixelRatio || 1;
    const width = this.#canvas.clientWidth, height = this.#canvas.clientHeight;
    if (!width || !height) return;
    if (this.#canvas.width !== Math.round(width * ratio) || this.#canvas.height !== Math.round(height * ratio)) {
      this.#canvas.width = Math.round(width * ratio);
      this.#canvas.height = Math.round(height * ratio);
    }
    const context = this.#canvas.getContext('2d');
    context.setTransform(ratio, 0, 0, ratio, 0, 0);
    context.clearRect(0, 0, width, height);
    context.font = `${fontSize}px system-ui, sans-serif`;
    const css = getComputedStyle(this.#canvas);
    const colour = name => name.startsWith('--') ? css.getPropertyValue(name).trim() : name;
    const layers = stacked(this.#data.series, this.#data.times.length);
    const plot = this.#plot = this.#axes(context, colour, width, height, layers);
    context.save();
    context.beginPath();
    context.rect(plot.left, 0, plot.width - plot.left, plot.bottom + 1);
    context.clip();
    const shade = (name, left, right) => {
      context.fillStyle = colour(name);
      context.fillRect(left, 0, right - left, plot.bottom);
    };
    for (const {from, to, missingShards, shards} of this.#data.gaps ?? []) {
      shade('--gap', plot.x(from), plot.x(to));
      context.fillStyle = colour('--muted');
      if (plot.x(to) - plot.x(from) > 80) context.fillText(missingShards < shards ? 'partial' : 'not recorded', plot.x((from + to) / 2), 20);
    }
    this.#bands(context, colour, plot);
    for (const layer of layers) this.#layer(context, colour, plot, layer);
    if (this.#drag) shade('--selection', this.#drag.start, this.#drag.end);
    context.restore();
    for (const [time, width] of [[this.#data.mark, 2], [this.#cursor, 1]]) {
      context.fillStyle = colour('--cursor');
      if (isNumber(time)) context.fillRect(Math.round(plot.x(time)), 4, width, plot.bottom - 4);
    }
    this.#showReading(plot);
    this.#describe(layers);
  }

  #axes(context, colour, width, height, layers) {
    let lowest = 0, highest = 0;
    // A page that was just opened has little to show: the window grows with what there is, up to its whole length.
    const end = this.#data.end ?? Date.now();
    const growing = Math.min(this.#window, Math.max(windowMin, 1.05 * (end - (this.#data.times[0] ?? end))));
    const from = this.#data.start ?? end - growing;
    const window = Math.max(1, end - from);
    for (const layer of layers.filter(layer => !layer.isFree)) {
      layer.high.forEach((value, index) => {
        if (!isNumber(value) || this.#data.times[index] < from) return;
        highest = Math.max(highest, value);
        lowest = Math.min(lowest, layer.low ? layer.low[index] : value);
      });
    }
    highest *= 1 + (this.#data.headroom ?? 0);
    const ticks = valueTicks(lowest, highest, Math.max(2, Math.floor(height / 55)));
    // Without values the scale is arbitrary.
    const texts = ticks.map(tick => tick !== 0 && highest === lowest ? '' : tickText(tick, this.#format));
    const left = Math.ceil(Math.max(...texts.map(text => context.measureText(text).width))) + 8;
    const bottom = height - fontSize - 8;
    const bottomValue = ticks[0], span = ticks.at(-1) - bottomValue;
    const y = value => bottom - (value - bottomValue) / span * (bottom - 8);
    const x = time => left + (time - from) / window * (width - left - 1);
    context.textBaseline = 'middle';
    context.textAlign = 'right';
    ticks.forEach((tick, index) => {
      context.fillStyle = colour('--grid');
      context.fillRect(left, Math.round(y(tick)), width - left, 1);
      context.fillStyle = colour('--muted');
      context.fillText(texts[index], left - 6, y(tick));
    });
    context.textAlign = 'center';
    for (const time of timeTicks(from, end, Math.max(2, Math.floor(width / 110)))) {
      if (x(time) < left + 20 || x(time) > width - 24) continue;
      context.fillStyle = colour('--muted');
      context.fillText(tickTime(time, window), x(time), height - fontSize / 2 - 1);
      context.fillStyle = colour('--grid');
      context.fillRect(Math.round(x(time)), bottom, 1, 4);
    }
    const time = position => from + window * Math.max(0, Math.min(1, (position - left) / (width - left - 1)));
    return {left, bottom, width, x, y, time};
  }

  /** Each colour is one path, so that overlapping bands do not darken each other. */
  #bands(context, colour, plot) {
    // An event that lasts throughout would hide all others, so it is only a thin line.
    const isLasting = ({from, to}) => plot.x(to) - plot.x(from) > 0.9 * (plot.width - plot.left);
    for (const [name, events] of Map.groupBy(this.#data.events ?? [], event => event.colour)) {
      const passing = events.filter(event => !isLasting(event)), moments = events.filter(({from, to}) => plot.x(to) - plot.x(from) < 1);
      context.fillStyle = colour(name);
      for (const [drawn, alpha, height] of [[passing, 0.08, plot.bottom], [moments, 0.15, plot.bottom], [passing, 1, 5], [events, 1, 1]]) {
        context.globalAlpha = alpha;
        context.beginPath();
        for (const {from, to} of drawn) context.rect(plot.x(from) - 1, 0, plot.x(to) - plot.x(from) + 2, height);
        context.fill();
      }
    }
  }

  #layer(context, colour, plot, {kind, low, high, colour: name, isRule}) {
    const {times} = this.#data;
    context.fillStyle = context.strokeStyle = colour(name);
    context.setLineDash(isRule ? [6, 4] : []);
    context.lineWidth = 1.8;
    context.lineJoin = 'round';
    for (const [first, last] of runs(times, index => isNumber(high[index]), this.#gap)) {
      if (first === last) {
        const top = plot.y(high[first]);
        const height = kind === 'line' ? 3 : Math.max(1, plot.y(low[first]) - top);
        context.fillRect(plot.x(times[first]) - 1.5, kind === 'line' ? top - 1.5 : top, 3, height);
        continue;
      }
      context.beginPath();
      for (let index = first; index <= last; index += 1) context.lineTo(plot.x(times[index]), plot.y(high[index]));
      if (kind === 'line') {
        context.stroke();
        continue;
      }
      for (let index = last; index >= first; index -= 1) context.lineTo(plot.x(times[index]), plot.y(low[index]));
      context.fill();
    }
  }

  /** For those who do not see it: what the chart shows now. The values themselves are in the table beside it. */
  #describe(layers) {
    const hasData = this.#data.series.some(one => (one.values ?? one.high).some(isNumber));
    if (hasData && !this.#hasDrawn) {
      this.#hasDrawn = true;
      performance.mark('first-chart');
    }
    const last = this.#data.series.map(one => one.values?.at(-1)).filter(isNumber);
    const marked = (this.#data.events ?? []).slice(-eventsShownMax).map(event => `; marked: ${event.label.slice(0, 200)}`).join('');
    const text = `${this.#label}; ${hasData ? `latest: ${last.slice(0, 3).map(this.#format).join(', ') || nothing}` : 'no data'}${marked}`;
    if (this.#canvas.getAttribute('aria-label') !== text) this.#canvas.setAttribute('aria-label', text);
  }
}

/** Over more than a day, the time of day alone is ambiguous. */
const tickTime = (time, window) => window <= 86_400_000 ? clockTime(time)
  : new Date(time).toLocaleString('en-GB', {month: 'short', day: 'numeric', ...window < 10 * 86_400_000 && {hour: '2-digit', minute: '2-digit'}});

/** Each series as `{kind, colour, low, high}`: areas stand on the sum of those before them. */
function stacked(series, length) {
  let ground = new Array(length).fill(0);
  return series.map(one => {
    if (one.kind === 'band') return one;
    if (one.kind === 'line') return {...one, high: one.values};
    const low = ground;
    ground = low.map((value, index) => value + (isNumber(one.values[index]) ? one.values[index] : 0));
    return {...one, low, high: ground.map((value, index) => one.values[index] === null ? null : value)};
  });
}
