// The jQuery UI widget `heatmap`: points in a square of 0 to 1, from the left and from below, each with a weight of 0
// to 1. Where they are near each other their weights add up.
//
//     $(element).heatmap({radius: 0.03, axisInset: 20});
//     $(element).heatmap('draw', [{x: 0.2, y: 0.7, z: 0.5}]);

(function ($) {
  if ($.inmon?.heatmap) return;
  /** From little to much: readable on white and on black, and by people who do not tell red from green. */
  const scale = ['#3b5fa8', '#3f8fbf', '#58b7a2', '#b5cf5f', '#f2c230', '#ee7d2b', '#c72f2a'];

  $.widget('inmon.heatmap', {
    options: {
      /** Of one point, as a share of the width. */
      radius: 0.03,
      /** Room for the page's own texts left of and below the axes: pixels, or a share of the width when below 1. */
      axisInset: 0,
    },

    _create() {
      this.element.addClass('heatmap').html('<canvas></canvas><div class="axes"></div>');
      this._points = [];
      this._sizes = new ResizeObserver(() => this._paint());
      this._sizes.observe(this.element[0]);
    },

    _destroy() {
      this._sizes.disconnect();
      this.element.removeClass('heatmap').empty();
    },

    draw(points) {
      this._points = points ?? [];
      this._paint();
    },

    _paint() {
      const canvas = this.element.children('canvas')[0];
      const width = canvas.clientWidth, height = canvas.clientHeight;
      if (!width || !height) return;
      const { radius, axisInset } = this.options;
      const inset = axisInset < 1 ? axisInset * width : axisInset, size = Math.max(2, radius * width);
      this.element.children('.axes').css({
        display: inset > 0 ? '' : 'none',
        left: inset,
        bottom: inset,
        top: 0,
        right: 0,
      });
      [canvas.width, canvas.height] = [width, height];
      const context = canvas.getContext('2d', { willReadFrequently: true });
      const spot = glow(size);
      for (const { x, y, z } of this._points) {
        context.globalAlpha = Math.min(1, Math.max(0, z));
        context.drawImage(spot, inset + x * (width - inset) - size, (1 - y) * (height - inset) - size);
      }
      colour(context, width, height);
    },
  });

  /** One point: black, and less so towards its edge. */
  function glow(radius) {
    const canvas = document.createElement('canvas');
    canvas.width = canvas.height = Math.ceil(2 * radius);
    const context = canvas.getContext('2d');
    const gradient = context.createRadialGradient(radius, radius, 0, radius, radius, radius);
    for (const [place, alpha] of [[0, 1], [0.35, 0.62], [0.7, 0.16], [1, 0]]) {
      gradient.addColorStop(place, `rgba(0, 0, 0, ${alpha})`);
    }
    context.fillStyle = gradient;
    context.fillRect(0, 0, canvas.width, canvas.height);
    return canvas;
  }

  /** Turns how opaque a place is into its colour. */
  function colour(context, width, height) {
    const image = context.getImageData(0, 0, width, height), { data } = image;
    for (let index = 0; index < data.length; index += 4) {
      const weight = data[index + 3];
      if (weight === 0) continue;
      data.set(palette().subarray(3 * weight, 3 * weight + 3), index);
      data[index + 3] = Math.min(235, 40 + 3 * weight) * Math.min(1, weight / 12);
    }
    context.putImageData(image, 0, 0);
  }

  /** The 256 colours of the scale, three bytes each, made when they are first needed. */
  let colours = null;
  function palette() {
    if (colours) return colours;
    const context = Object.assign(document.createElement('canvas'), { width: 256, height: 1 }).getContext('2d');
    const gradient = context.createLinearGradient(0, 0, 256, 0);
    scale.forEach((color, index) => gradient.addColorStop(index / (scale.length - 1), color));
    context.fillStyle = gradient;
    context.fillRect(0, 0, 256, 1);
    colours = context.getImageData(0, 0, 256, 1).data.filter((_, index) => index % 4 !== 3);
    return colours;
  }
})(jQuery);
