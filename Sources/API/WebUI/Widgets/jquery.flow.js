// The jQuery UI widget `flow`: traffic as particles that cross from one side to another, the more of them the more
// there is.
//
//     $(element).flow({height: 400, axisN: 'Spine', axisS: ['rack 1', 'rack 2']}).on('flowclick', (event, element) =>
//     …); $(element).flow('data', [{startSide: 'S', startVal: 0.2, endSide: 'N', endVal: 0.5, type: 'tcp', frequency:
//     0.7,
//                               info: [{name: 'Source', value: '10.0.0.1'}]}]);

(function ($) {
  if ($.inmon?.flow) return;
  const colors = ['#4076b0', '#e08a2c', '#4f9a52', '#cf5254', '#8e6bb0', '#3fa3a0', '#c8a52a', '#96705b'];
  const edges = { N: 'top', S: 'bottom', E: 'right', W: 'left' };
  /** The most particles at a time. */
  const particlesMax = 3000;
  /** How long a particle may take, whatever its velocity is. Unit: milliseconds. */
  const [crossingMin, crossingMax] = [600, 12_000];
  /** How near a click must be to a line. Unit: pixels. */
  const reach = 10;

  $.widget('inmon.flow', {
    options: {
      /** Pixels in a sixtieth of a second. */
      velocity: 3,
      /** Of a particle. Unit: pixels. */
      radius: 2.5,
      /** How likely the most frequent element sends a particle in a sixtieth of a second. */
      maxProbability: 0.3,
      /** Unit: pixels. */
      height: 400,
      /** Starts the random numbers: the same seed gives the same picture. */
      seed: 1,
      /** What stands at a side: a text, or several. */
      axisN: null,
      axisS: null,
      axisE: null,
      axisW: null,
    },

    _create() {
      const axes = Object.keys(edges).map((side) =>
        $('<div>').addClass(`axis ${side}`)
          .append([this.options[`axis${side}`] ?? []].flat().map((text) => $('<span>').text(text.label ?? text)))
      );
      // The texts stand around the field.
      const field = $('<div class="field"><canvas></canvas><div class="info"></div></div>');
      for (const [side, edge] of Object.entries(edges)) field.css(edge, this.options[`axis${side}`] ? 22 : 0);
      this.element.addClass('flow').height(this.options.height).append(field, axes);
      this._canvas = field.children('canvas')[0];
      this._random = randomNumbers(this.options.seed);
      this._elements = [];
      this._particles = [];
      this._on(this._canvas, { click: '_click', pointermove: '_point', pointerleave: () => this._tell(null) });
      this._before = performance.now();
      this._frame = requestAnimationFrame((now) => this._move(now));
    },

    _destroy() {
      cancelAnimationFrame(this._frame);
      this.element.removeClass('flow').height('').empty();
    },

    /** Replaces what flows. Particles on their way go on. */
    data(elements) {
      this._elements = elements ?? [];
      this._types = [...new Set([...this._types ?? [], ...this._elements.map((element) => element.type)])];
    },

    _color(element) {
      return colors[this._types.indexOf(element.type) % colors.length];
    },

    _move(now) {
      // Nothing is made up for the time that a page was hidden.
      const passed = Math.min(100, now - this._before);
      this._before = now;
      this._frame = requestAnimationFrame((now) => this._move(now));
      const size = { width: this._canvas.clientWidth, height: this._canvas.clientHeight };
      if (!size.width || !size.height) return;
      const isStill = matchMedia('(prefers-reduced-motion: reduce)').matches;
      if (!isStill) this._send(passed, size);
      this._paint(now, size, isStill);
    },

    _send(passed, { width, height }) {
      const most = Math.max(...this._elements.map((element) => element.frequency), 0) || 1;
      const { velocity, maxProbability } = this.options;
      const duration = Math.min(crossingMax, Math.max(crossingMin, Math.hypot(width, height) / velocity / 60 * 1000));
      for (const element of this._elements) {
        const chance = element.frequency / most * maxProbability * passed * 60 / 1000;
        if (this._particles.length < particlesMax && this._random() < chance) {
          // Around its place at either side, so that much traffic is a broad stream.
          const spread = () => (this._random() - 0.5) * 0.02;
          this._particles.push({
            element,
            color: this._color(element),
            start: this._before,
            duration,
            offsets: [spread(), spread()],
          });
        }
      }
    },

    _paint(now, { width, height }, isStill) {
      const ratio = devicePixelRatio || 1, canvas = this._canvas;
      if (canvas.width !== Math.round(width * ratio) || canvas.height !== Math.round(height * ratio)) {
        [canvas.width, canvas.height] = [Math.round(width * ratio), Math.round(height * ratio)];
      }
      const context = canvas.getContext('2d');
      context.setTransform(ratio, 0, 0, ratio, 0, 0);
      context.clearRect(0, 0, width, height);
      const most = Math.max(...this._elements.map((element) => element.frequency), 0) || 1;
      for (const element of this._elements) {
        const [a, b, c, d] = path(element, [0, 0], width, height);
        context.strokeStyle = this._color(element);
        context.globalAlpha = element === this._shown ? 0.9 : isStill ? 0.5 : 0.16;
        context.lineWidth = 1 + (isStill ? 5 : 2) * element.frequency / most;
        context.beginPath();
        context.moveTo(...a);
        context.bezierCurveTo(...b, ...c, ...d);
        context.stroke();
      }
      context.globalAlpha = 0.9;
      this._particles = this._particles.filter((particle) => now - particle.start < particle.duration);
      for (const { element, color, start, duration, offsets } of this._particles) {
        const [x, y] = at(path(element, offsets, width, height), (now - start) / duration);
        context.fillStyle = color;
        context.beginPath();
        context.arc(x, y, this.options.radius, 0, 2 * Math.PI);
        context.fill();
      }
    },

    // --- Which element is meant --------------------------------------------------------------------------------------

    _nearest({ offsetX, offsetY }) {
      const { clientWidth, clientHeight } = this._canvas;
      let nearest = null, best = reach;
      for (const element of this._elements) {
        const curve = path(element, [0, 0], clientWidth, clientHeight);
        for (let step = 0; step <= 60; step += 1) {
          const [x, y] = at(curve, step / 60), distance = Math.hypot(x - offsetX, y - offsetY);
          if (distance < best) [nearest, best] = [element, distance];
        }
      }
      return nearest;
    },

    _click(event) {
      const element = this._nearest(event);
      if (element) this._trigger('click', event, element);
    },

    _point(event) {
      this._tell(this._nearest(event.originalEvent), event.originalEvent);
    },

    _tell(element, event) {
      this._shown = element;
      const info = this.element.find('.info').empty();
      for (const { name, value } of element?.info ?? []) {
        info.append($('<div>').append($('<span>').text(name), $('<span>').text(value)));
      }
      if (!element) return;
      const isRight = event.offsetX > this._canvas.clientWidth / 2,
        isLow = event.offsetY > this._canvas.clientHeight / 2;
      info.css({
        left: isRight ? 'auto' : event.offsetX + 14,
        right: isRight ? this._canvas.clientWidth - event.offsetX + 14 : 'auto',
        top: isLow ? 'auto' : event.offsetY + 10,
        bottom: isLow ? this._canvas.clientHeight - event.offsetY + 10 : 'auto',
      });
    },
  });

  const inward = { N: [0, 1], S: [0, -1], W: [1, 0], E: [-1, 0] };

  /** A place at a side: `value` counts from the left, or from the top. */
  function place(side, value, width, height) {
    return {
      N: [value * width, 0],
      S: [value * width, height],
      W: [0, value * height],
      E: [width, value * height],
    }[side];
  }

  /** The curve of an element, which leaves its sides at a right angle: the four points of a Bézier curve. */
  function path({ startSide, startVal, endSide, endVal }, offsets, width, height) {
    const start = place(startSide, startVal + offsets[0], width, height),
      end = place(endSide, endVal + offsets[1], width, height);
    const bend = startSide === endSide ? 0.35 : 0.5;
    const control = ([x, y], side) => [x + bend * width * inward[side][0], y + bend * height * inward[side][1]];
    return [start, control(start, startSide), control(end, endSide), end];
  }

  /** The point of a curve at a share of its length. */
  function at([a, b, c, d], t) {
    const s = 1 - t;
    return [0, 1].map((axis) =>
      s ** 3 * a[axis] + 3 * s * s * t * b[axis] + 3 * s * t * t * c[axis] + t ** 3 * d[axis]
    );
  }

  /** Numbers from 0 to 1 that a seed determines (mulberry32). */
  function randomNumbers(seed) {
    let state = Number(seed) >>> 0;
    return () => {
      state = state + 0x6d2b79f5 >>> 0;
      let value = Math.imul(state ^ state >>> 15, state | 1);
      value ^= value + Math.imul(value ^ value >>> 7, value | 61);
      return ((value ^ value >>> 14) >>> 0) / 2 ** 32;
    };
  }
})(jQuery);
