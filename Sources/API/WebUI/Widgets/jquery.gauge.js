// The jQuery UI widget `gauge`: one value on an arc, red from its threshold on.
//
//     $(element).gauge({label: 'Traffic', suffix: 'bps', threshold: 8e9, maxValue: 1e10, logScale: false});
//     $(element).gauge('update', {value: 4.2e9});

(function ($) {
  if ($.inmon?.gauge) return;
  const modules = Promise.all([import('../html/format.js'), import('../html/scale.js')]);
  /** The arc of 240 degrees around (60, 58); its length is set to 100 by `pathLength`. */
  const arc = 'M16.7 83A50 50 0 1 1 103.3 83';

  $.widget('inmon.gauge', {
    options: { label: '', suffix: '', threshold: null, maxValue: 100, logScale: false, value: null },

    _create() {
      this.element.addClass('gauge').html(`
        <svg viewBox="0 0 120 98" role="img">
          <path class="track" d="${arc}"/><path class="value" d="${arc}" pathLength="100" stroke-dasharray="100 200"/>
          <path class="limit" d="M60 .5V15.5"/>
          <text x="60" y="65"/><text class="suffix" x="60" y="81"/>
          <text class="end" x="17" y="96">0</text><text class="end" x="103" y="96"/>
        </svg><div class="title"></div>`);
      this._draw();
    },

    _destroy() {
      this.element.removeClass('gauge warn').empty();
    },

    _setOptions(options) {
      this._super(options);
      this._draw();
    },

    /** Takes a new value, and a new end or threshold with it. */
    update(values) {
      this._setOptions(values);
    },

    /** The share of the arc that a value fills. */
    _share(value) {
      const { maxValue, logScale } = this.options;
      const scaled = (value) => logScale ? Math.log1p(Math.max(0, value)) : value;
      return Math.min(1, Math.max(0, scaled(value) / scaled(maxValue) || 0));
    },

    _draw() {
      const { label, suffix } = this.options;
      // Scripts pass on properties, which are always strings.
      const [value, threshold, maxValue] = ['value', 'threshold', 'maxValue'].map((name) =>
        parseFloat(this.options[name])
      );
      const hasLimit = threshold <= maxValue;
      this.element.toggleClass('warn', value >= threshold);
      this.element.find('.title').text(label);
      this.element.find('path.value').css({
        strokeDashoffset: 100 - 100 * this._share(value),
        opacity: this._share(value) > 0 ? 1 : 0,
      });
      this.element.find('.limit').css('display', hasLimit ? '' : 'none')
        .attr('transform', `rotate(${240 * this._share(threshold) - 120} 60 58)`);
      modules.then(([{ scaled }, { tickText }]) => {
        const [number, end] = [value, maxValue].map((value) => tickText(value, scaled));
        const texts = this.element.find('text');
        [number, suffix, '0', end].forEach((text, index) => texts.eq(index).text(text));
        this.element.find('svg').attr('aria-label', `${label}: ${number} ${suffix} of ${end}`);
      });
    },
  });
})(jQuery);
