// The jQuery UI widget `stripchart`: lines or stacked areas over time, with a legend. The chart itself is the one of
// our own pages (chart.js), which comes a moment later: until then the widget keeps what it has to draw.
//
//     $(element).stripchart({clickable, stack, includeMillis});
//     $(element).stripchart('draw', {times, values, units, legend: {labels, headings}, selectedIdx});
//
// Some pages load this file twice; the second time changes nothing.

(function ($) {
  if ($.inmon?.stripchart) return;
  const chartModule = import('../html/chart.js');
  const prefixes = [[1e18, 'E'], [1e15, 'P'], [1e12, 'T'], [1e9, 'G'], [1e6, 'M'], [1e3, 'K']];
  /** Narrower than this, the legend stands below the plot. Unit: pixels. */
  const wideMin = 700;
  /** Lower than this, there is no room below the plot: the legend stays beside it, in a compact form. Unit: pixels. */
  const tallMin = 220;

  $.widget('inmon.stripchart', {
    options: {
      clickable: false,
      stack: false,
      includeMillis: false,
      colors: [
        '#4076b0',
        '#e08a2c',
        '#4f9a52',
        '#cf5254',
        '#8e6bb0',
        '#3fa3a0',
        '#c8a52a',
        '#96705b',
        '#c4679c',
        '#7d9136',
        '#5a6acb',
        '#b0573a',
      ],
    },

    _create() {
      this.element.empty().addClass('stripchart').toggleClass('clickable', this.options.clickable);
      this._units = $('<div class="units">').appendTo(this.element);
      this._plot = $('<div class="plot">').appendTo(this.element);
      this._legend = $('<div class="legend">').appendTo(this.element);
      this._on(this._plot, { click: '_click' });
      chartModule.then(({ TimeChart }) => {
        if (this._isGone) return;
        const time = (milliseconds) =>
          new Date(milliseconds).toLocaleTimeString('en-GB') +
          (this.options.includeMillis ? `.${String(milliseconds % 1000).padStart(3, '0')}` : '');
        this._chart = new TimeChart(this._plot[0], { label: 'Chart over time', format: valueStr, time });
        this._show();
      });
    },

    _destroy() {
      this._isGone = true;
      this._chart?.end();
      this.element.removeClass('stripchart clickable narrow compact').empty();
    },

    _setOption(name, value) {
      this._super(name, value);
      this.element.toggleClass('clickable', this.options.clickable);
      if (this._data) this.draw(this._data);
    },

    /**
     * Besides what the head of this file names: `rules`, `headroom` and single `colors`, which the method `chart`
     * gives.
     */
    draw(data) {
      this._data = data;
      const isCompact = this.element.height() < tallMin;
      this.element.toggleClass('compact', isCompact).toggleClass(
        'narrow',
        !isCompact && this.element.width() < wideMin,
      );
      setText(this._units[0], String([data.units ?? ''].flat()[0] ?? ''));
      this._showLegend();
      this._show();
    },

    _color(index) {
      return this._data.colors?.[index] ?? this.options.colors[index % this.options.colors.length];
    },

    _show() {
      if (!this._chart || !this._data) return;
      const { times = [], values = [], legend, selectedIdx, rules = [], headroom } = this._data;
      const kind = this.options.stack ? 'area' : 'line';
      const series = values.map((values, index) => (
        {
          label: [legend?.labels?.[index] ?? ''].flat().map(textOf).join(' · '),
          kind,
          colour: this._color(index),
          values,
        }
      ));
      const lines = rules.map((rule) => (
        {
          label: rule.name,
          kind: 'line',
          colour: rule.color,
          values: times.map(() => rule.value),
          isRule: true,
          isFree: !rule.scale,
        }
      ));
      const start = times[0] ?? Date.now() - 1000, end = times.at(-1) ?? Date.now();
      // A pause is a gap where it is much longer than usual, whatever is usual here.
      this._chart.gap = Math.max(5_000, 5 * (end - start) / Math.max(1, times.length - 1));
      this._chart.show({ times, series: [...series, ...lines], start, end, mark: times[selectedIdx], headroom });
    },

    /** Tells where on the time axis was clicked, from 0 to 1. */
    _click(event) {
      const times = this._data?.times ?? [];
      const time = event.target.tagName === 'CANVAS' ? this._chart?.timeAt(event.offsetX) ?? null : null;
      if (!this.options.clickable || time === null) return;
      this._trigger('click', event, { x: (time - times[0]) / (times.at(-1) - times[0] || 1) });
    },

    // --- The legend. Its rows stay while the chart moves, so that a click that takes a second still hits one. --------

    _showLegend() {
      const { legend, values = [], selectedIdx, times = [] } = this._data;
      if (!legend?.labels?.length) return this._legend.empty();
      if (!this._legend[0].firstChild) this._legend.append('<table><thead><tr></tr></thead><tbody></tbody></table>');
      const [head, body] = this._legend.find('thead, tbody').get();
      head.hidden = !legend.headings?.length;
      if (!head.hidden) fill(head.rows[0], ['', ...legend.headings], 'th');
      while (body.rows.length > legend.labels.length) body.lastChild.remove();
      const columnsMax = Math.max(...legend.labels.map((label) => [label].flat().length));
      legend.labels.forEach((label, index) => {
        const row = body.rows[index] ?? body.appendChild(document.createElement('tr'));
        if (!row.firstChild) row.insertCell().append(document.createElement('div'));
        row.firstChild.firstChild.style.backgroundColor = this._color(index);
        const columns = [label].flat();
        fill(row, [null, ...columns], 'td');
        // A row with fewer columns than others ends where they do.
        [...row.cells].forEach((cell, column) => {
          cell.colSpan = column === columns.length ? Math.max(1, columnsMax - column + 1) : 1;
        });
        row.dataset.value = valueStr(values[index]?.[selectedIdx ?? times.length - 1]);
      });
    },
  });

  /** A short text: 1.23M. */
  function valueStr(value) {
    if (typeof value !== 'number' || !Number.isFinite(value)) return '–';
    const [factor, prefix] = prefixes.find(([factor]) => Math.abs(value) >= factor * 0.9995) ?? [1, ''];
    return Number((value / factor).toPrecision(3)) + prefix;
  }
  // Pages call it, too. Given to the factory, it would need an object to be called on.
  $.inmon.stripchart.prototype.valueStr = valueStr;

  const textOf = (label) => String(label?.text ?? label ?? '');

  /** A link may be made of a sampled value, which must not become a `javascript:` URL. */
  function isWebLink(href) {
    try {
      return Boolean(href) && !['javascript:', 'data:'].includes(new URL(href, location.href).protocol);
    } catch {
      return false;
    }
  }

  function setText(element, text) {
    if (element.textContent !== text) element.textContent = text;
  }

  /** Writes texts into the cells of a row; null leaves a cell as it is. `{text, href}` is a link. */
  function fill(row, texts, tag) {
    while (row.cells.length > texts.length) row.lastChild.remove();
    texts.forEach((label, index) => {
      const cell = row.cells[index] ?? row.appendChild(document.createElement(tag));
      if (label === null) return;
      const href = isWebLink(label?.href) ? label.href : null;
      if (Boolean(cell.querySelector('a')) !== Boolean(href)) {
        cell.replaceChildren(...(href ? [document.createElement('a')] : []));
      }
      if (href && cell.firstChild.getAttribute('href') !== href) cell.firstChild.setAttribute('href', href);
      setText(href ? cell.firstChild : cell, textOf(label));
    });
  }
})(jQuery);
