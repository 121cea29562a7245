// The jQuery method `chart`: draws the trend that a page polls with the widget `stripchart`, whenever the page says
// that there is more of it.
//
//     $(element).chart({type: 'topn', stack: true, metric: 'topn', legendHeadings: ['Source', 'Destination']}, db);
//     db.trend = {times, trends: {topn: […]}};
//     $.event.trigger({type: 'updateChart'});
//
// Options: `type` 'trend' draws the series `metrics`, named by `legend`; 'topn' draws the keys of `metric`, whose
// points are objects. A key is split at `sep`: `keyName(text, column)` rewrites a column, and `legendLinks` makes one a
// link; `includeOther: false` leaves out the keys that the legend does not have. `hrule` is a list of {name, color,
// scale}: a line at `db.trend.values[name]`, which stretches the axis if `scale` says so. `stack`, `colors`, `units`
// and `ymargin`, a share of the height, are about the looks.

(function ($) {
  const defaults = {
    type: 'trend',
    stack: false,
    sep: ',',
    includeOther: true,
    updateEvent: 'updateChart',
    ymargin: 0,
  };
  /** How scripts call what is not among the largest. */
  const rest = '-other-';
  const restColor = '#a6abaf';

  $.fn.chart = function (options, db) {
    return this.each((_, element) => {
      const chart = new Trend($(element), { ...defaults, ...options }, db);
      $(document).on(chart.options.updateEvent, () => chart.update());
      chart.update();
    });
  };

  class Trend {
    /** The moment that was clicked; null follows the latest one. */
    #selected = null;
    #slots = new Map();

    constructor(element, options, db) {
      Object.assign(this, { element, options, db });
      const { stack, colors } = options;
      element.stripchart({ clickable: true, stack, ...(colors ? { colors } : {}) });
      element.on('stripchartclick', (_, { x }) => this.#select(x));
    }

    update() {
      const { trend } = this.db ?? {};
      if (!trend?.times?.length || !this.element.stripchart('instance') || !this.element.is(':visible')) return;
      const { times, values = {} } = trend;
      const selectedIdx = times.indexOf(this.#selected);
      if (selectedIdx < 0) this.#selected = null;
      const index = selectedIdx < 0 ? times.length - 1 : selectedIdx;
      const { units, hrule = [], ymargin } = this.options;
      this.element.stripchart('draw', {
        times,
        units,
        headroom: ymargin,
        ...(this.options.type === 'topn' ? this.#largest(trend, index) : this.#named(trend)),
        ...(selectedIdx < 0 ? {} : { selectedIdx }),
        rules: hrule.map((rule) => ({ color: restColor, ...rule, value: toNumber(values[rule.name]) })).filter((
          { value },
        ) => Number.isFinite(value)),
      });
    }

    /** Chooses a moment; the same or the latest one lets go again. */
    #select(x) {
      const { times } = this.db.trend;
      const wanted = times[0] + x * (times.at(-1) - times[0]);
      const time = times.reduce((nearest, time) =>
        Math.abs(time - wanted) < Math.abs(nearest - wanted) ? time : nearest
      );
      this.#selected = time === this.#selected || time === times.at(-1) ? null : time;
      this.update();
    }

    #named({ trends }) {
      const names = [this.options.metrics ?? this.options.metric ?? []].flat();
      const { legend, legendHeadings: headings } = this.options;
      return {
        values: names.map((name) => trends[name] ?? []),
        ...(legend ? { legend: { labels: [legend].flat(), headings } } : {}),
      };
    }

    /**
     * One series for each key that is there at the moment shown, and one for all others of the window. Before the first
     * point there are zeros instead of objects, which are gaps.
     */
    #largest({ trends }, index) {
      const points = trends[[this.options.metric ?? this.options.metrics].flat()[0]] ?? [];
      const keys = this.#ordered(points[index] || {});
      const at = (point, value) => typeof point === 'object' && point ? value(point) : null;
      const values = keys.map((key) => points.map((point) => at(point, () => point[key] ?? 0)));
      const colors = keys.map((key) => key === rest ? restColor : this.#color(this.#slots.get(key)));
      if (this.options.includeOther) {
        const shown = new Set(keys);
        const others = points.map((point) =>
          at(point, () =>
            Object.entries(point).reduce(
              (sum, [key, value]) => shown.has(key) ? sum : sum + value,
              0,
            ))
        );
        if (others.some((value) => value > 0)) {
          values.push(others);
          colors.push(restColor);
        }
      }
      return {
        values,
        colors,
        legend: { labels: keys.map((key) => this.#columns(key)), headings: this.options.legendHeadings },
      };
    }

    #color(slot) {
      const colors = this.element.stripchart('option', 'colors');
      return colors[slot % colors.length];
    }

    /** The keys of a point: each keeps its place and its colour as long as it is there, so that nothing jumps. */
    #ordered(point) {
      const keys = Object.keys(point).sort((a, b) => point[b] - point[a]);
      for (const key of this.#slots.keys()) if (!(key in point)) this.#slots.delete(key);
      const taken = new Set(this.#slots.values());
      for (const key of keys) {
        if (this.#slots.has(key) || key === rest) continue;
        let slot = 0;
        while (taken.has(slot)) slot += 1;
        taken.add(slot);
        this.#slots.set(key, slot);
      }
      const place = (key) => this.#slots.get(key) ?? Infinity;
      return keys.sort((a, b) => place(a) === place(b) ? 0 : place(a) - place(b));
    }

    /** The columns of a legend's row. */
    #columns(key) {
      const { sep, keyName, legendLinks = [] } = this.options;
      if (key === rest) return [keyName?.(key, 0) ?? key];
      return split(key, sep).map((part, column) => {
        const text = keyName?.(part, column) ?? part, link = legendLinks[column];
        return link === undefined || link === null ? text : { text, href: addressOf(link, part) };
      });
    }
  }

  /** Scripts pass on properties, which are always strings. */
  const toNumber = (value) => typeof value === 'string' && value.trim() ? Number(value) : value;

  /** A link's text is followed by the value, `true` means that the value is an address, and a function makes one. */
  function addressOf(link, value) {
    if (typeof link === 'function') return link(value);
    return link === true ? value : link + encodeURIComponent(value);
  }

  /** The parts of a key. Behind a backslash, a separator of one character belongs to the part. */
  function split(key, separator) {
    if (separator.length !== 1) return key.split(separator);
    const parts = [''];
    for (let index = 0; index < key.length; index += 1) {
      if (key[index] === separator) parts.push('');
      else parts[parts.length - 1] += key[index] === '\\' && index + 1 < key.length ? key[index += 1] : key[index];
    }
    return parts;
  }
})(jQuery);
