// The jQuery UI widget `sunburst`: a tree of values as rings. What a ring's part leaves free, no child accounts for.
//
//     $(element).sunburst({clickable: true}).on('sunburstclick', (event, {id, filter}) => …);
//     $(element).sunburst('draw', {label, value, depth, children: {name: {value, id, filter, children}}});

(function ($) {
  if ($.inmon?.sunburst) return;
  const formatModule = import('../html/format.js');
  const colors = ['#4076b0', '#d07a1f', '#43894a', '#c54a4c', '#8560a8', '#33908d', '#a98a16', '#8a6650'];
  const trunk = '#6b7580';
  /** Radius of the drawing and of the hole in its middle. */
  const outer = 200, inner = 56;
  /** Parts that are smaller than this angle are left out. Unit: turns. */
  const turnMin = 0.002;

  $.widget('inmon.sunburst', {
    options: { clickable: false },

    _create() {
      this.element.addClass('sunburst').toggleClass('clickable', this.options.clickable);
    },
    _destroy() {
      this.element.removeClass('sunburst clickable').empty();
    },

    draw(node) {
      this._node = node;
      formatModule.then(({ scaled, percent }) => {
        if (this._node !== node) return;
        this.element.empty();
        const total = valueOf(node ?? {});
        if (!total) return;
        const drawing = svg('svg', {
          viewBox: `${-outer - 2} ${-outer - 2} ${2 * outer + 4} ${2 * outer + 4}`,
          role: 'img',
          'aria-label': `${node.label ?? 'Total'}: ${scaled(total)}`,
        });
        const rings = levels(node), width = (outer - inner) / rings;
        const texts = [];
        const add = (parent, from, depth, path, color) => {
          let start = from;
          const siblings = Object.entries(parent.children ?? {}).sort(([, a], [, b]) => valueOf(b) - valueOf(a));
          siblings.forEach(([name, child], index) => {
            const turns = valueOf(child) / total;
            if (turns < turnMin) return;
            const part = {
              start,
              end: Math.min(1, start + turns),
              low: inner + depth * width,
              high: inner + (depth + 1) * width,
            };
            // Colours tell the first children apart that have siblings.
            const names = [...path, name], own = color ?? (siblings.length > 1 ? colors[index % colors.length] : null);
            drawing.append(
              this._part(
                part,
                child,
                own ?? trunk,
                depth,
                `${names.join(' › ')}\n${scaled(valueOf(child))}, ${percent(100 * turns)}`,
              ),
            );
            texts.push(...labelOf(part, name));
            add(child, start, depth + 1, names, own);
            start += turns;
          });
        };
        add(node, 0, 0, [], null);
        drawing.append(
          ...texts,
          svg('text', { class: 'total', y: node.label ? -7 : 0 }, scaled(total)),
          svg('text', { class: 'label', y: 13 }, shortened(node.label ?? '', 2 * inner - 12)),
        );
        this.element.append(drawing);
      });
    },

    _part({ start, end, low, high }, { id, filter }, fill, depth, title) {
      const element = svg('path', {
        d: sector(start, end, low, high),
        fill: `color-mix(in oklab, ${fill}, white ${Math.min(45, 11 * depth)}%)`,
      });
      element.append(svg('title', {}, title));
      if (this.options.clickable) {
        $(element).attr({ tabindex: 0, role: 'button' }).on('click keydown', (event) => {
          if (event.type === 'click' || event.key === 'Enter') this._trigger('click', event, { id, filter });
        });
      }
      return element;
    },
  });

  /** A node's own value, else the sum of its children. */
  function valueOf(node) {
    return Number(node.value) || Object.values(node.children ?? {}).reduce((sum, child) => sum + valueOf(child), 0);
  }

  /** How many rings a node's descendants take. */
  function levels(node) {
    return Math.max(0, ...Object.values(node.children ?? {}).map((child) => 1 + levels(child)));
  }

  function svg(tag, attributes, text) {
    const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
    for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
    if (text !== undefined) element.textContent = text;
    return element;
  }

  /** A point at an angle in turns, clockwise from the top. */
  const point = (turn, radius) =>
    [radius * Math.sin(2 * Math.PI * turn), -radius * Math.cos(2 * Math.PI * turn)].map((x) => x.toFixed(2)).join(' ');

  function sector(start, end, low, high) {
    if (end - start > 0.999) return circle(high) + circle(low);
    const isLarge = end - start > 0.5 ? 1 : 0;
    return `M${point(start, high)}A${high} ${high} 0 ${isLarge} 1 ${point(end, high)}L${
      point(end, low)
    }A${low} ${low} 0 ${isLarge} 0 ${point(start, low)}Z`;
  }

  /** An arc cannot lead to the point where it starts: a circle is two. */
  const circle = (radius) =>
    `M0 ${-radius}A${radius} ${radius} 0 1 1 0 ${radius}A${radius} ${radius} 0 1 1 0 ${-radius}Z`;

  const characterWidth = 6;
  function shortened(text, width) {
    const length = Math.floor(width / characterWidth);
    return text.length <= length ? text : length < 4 ? '' : `${text.slice(0, length - 1)}…`;
  }

  /** The name, across the radius or along it, wherever is more room for it. */
  function labelOf({ start, end, low, high }, name) {
    const turn = end - start > 0.98 ? 0 : (start + end) / 2, radius = (low + high) / 2;
    const length = 2 * Math.PI * radius * (end - start), lineHeight = 13;
    const across = Math.min(length - 6, 2 * Math.sqrt(Math.max(0, high ** 2 - (radius + lineHeight / 2) ** 2)));
    const along = length < lineHeight ? 0 : high - low - 8;
    const text = shortened(name, Math.max(across, along));
    const isTurned = across >= along ? turn > 0.25 && turn < 0.75 : turn > 0.5;
    const angle = 360 * turn - (across >= along ? 0 : 90) + (isTurned ? 180 : 0);
    return text ? [svg('text', { transform: `translate(${point(turn, radius)}) rotate(${angle})` }, text)] : [];
  }
})(jQuery);
