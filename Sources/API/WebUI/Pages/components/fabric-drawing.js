// @ts-check
// A topology as a drawing. Nodes lead to their switches, and lines to their links.

import { layout } from '../fabric-layout.js';
import { portURL, switchURL } from '../data/urls.js';
import { notice, render, svg } from './elements.js';
import { locationText } from './mentions.js';

/** @typedef {import('../data/fabric.js').Link} Link */
/**
 * @typedef {{classes: string, text: string, rank: number, width?: number}} Look A line that stands for several links
 *   has the look with the highest rank.
 */
/** @typedef {{nodes: string[], x: number, y: number, width: number, height: number}} Box */
/** @typedef {{boxes: Box[], lines: {path: string, links: [string, unknown][]}[]}} Layout */

const nodesMax = 2_000, thickLinesMax = 60, margin = 6;
/** A small fabric is enlarged, as far as there is room. */
const magnificationMax = 1.3;
/** Names would be illegible below this, so a wider drawing scrolls. */
const magnificationMin = 0.8;

export class FabricDrawing {
  #place;
  #signature = '';
  /** @type {Layout} */
  #layout = { boxes: [], lines: [] };
  /** @type {DOMRect | null} */
  #bounds = null;
  #redraw = () => {};

  /** @param {HTMLElement} place */
  constructor(place) {
    this.#place = place;
    place.classList.add('scroll');
    addEventListener('resize', () => this.#redraw());
  }

  /**
   * @param {Map<string, string | undefined>} agents of all nodes, by name
   * @param {Link[]} links each with two ends that are among the nodes
   * @param {(link: Link) => Look} lookOfLink @param {(node: string) => Look | null} lookOfNode
   */
  show(agents, links, lookOfLink, lookOfNode) {
    this.#redraw = () => this.show(agents, links, lookOfLink, lookOfNode);
    if (agents.size === 0) return render(this.#place);
    if (agents.size > nodesMax) {
      return render(this.#place, notice('The topology is too large to draw.', `It has ${agents.size} nodes.`));
    }
    const edges = links.map(({ name, ends: [a, b] }) => [name, { node1: a.node, node2: b.node }]),
      width = this.#place.clientWidth;
    const signature = JSON.stringify([[...agents.keys()], edges, width]);
    if (signature !== this.#signature) {
      [this.#signature, this.#layout, this.#bounds] = [signature, layout([...agents.keys()], edges, width), null];
    }

    const looks = new Map(links.map((link) => [link.name, { link, ...lookOfLink(link) }]));
    /** @param {string[]} names */
    const worst = (names) => names.flatMap((name) => looks.get(name) ?? []).reduce((a, b) => b.rank > a.rank ? b : a);
    const linksAt = Map.groupBy(
      links.flatMap(({ name, ends }) => ends.map(({ node }) => ({ name, node }))),
      (end) => end.node,
    );
    // What matters most is drawn last, on top.
    const lines = this.#layout.lines.map(({ path, links: members }) => ({
      path,
      size: members.length,
      look: worst(members.map(([name]) => name)),
    }))
      .sort((a, b) => Math.floor(a.look.rank) - Math.floor(b.look.rank)).map(({ path, size, look }) =>
        line(path, size, look)
      );
    const nodes = this.#layout.boxes.flatMap((box) =>
      box.nodes.map((name, index) => {
        const own = linksAt.get(name)?.map((end) => end.name);
        return node(
          name,
          agents.get(name),
          box,
          index,
          lookOfNode(name),
          box.nodes.length > 1 && own ? worst(own) : null,
        );
      })
    );
    render(
      this.#place,
      svg(
        'svg',
        {
          class: lines.length > thickLinesMax ? 'fabric many' : 'fabric',
          role: 'group',
          'aria-label': 'Fabric',
          ...this.#size(),
        },
        svg('g', {}, ...lines),
        svg('g', {}, ...nodes),
      ),
    );
    if (this.#bounds) return;
    const drawing = /** @type {SVGGraphicsElement} */ (this.#place.firstElementChild);
    this.#bounds = drawing.getBBox();
    for (const [name, value] of Object.entries(this.#size())) drawing.setAttribute(name, String(value));
  }

  #size() {
    if (!this.#bounds) return {};
    const { x, y, width, height } = this.#bounds, outer = width + 2 * margin;
    return {
      viewBox: [x - margin, y - margin, outer, height + 2 * margin].join(' '),
      width: Math.max(magnificationMin * outer, Math.min(magnificationMax * outer, this.#place.clientWidth)),
    };
  }
}

/** @param {string} path @param {number} size the number of its links @param {Look & {link: Link}} look */
function line(path, size, { link: { ends }, classes, text, width }) {
  const title = `${size > 1 ? `${size} links, among them ` : ''}${
    ends.map((end) => locationText(end).slice(0, 120)).join(' – ')
  }: ${text}`;
  const [end] = ends.filter(({ agent }) => agent).sort((a, b) => (b.outUtilization ?? 0) - (a.outUtilization ?? 0));
  return svg(
    'a',
    { href: end?.agent && portURL(end.agent, end.ifindex), 'aria-label': title },
    svg('title', {}, title),
    svg('path', { class: `link ${classes}`, d: path, 'stroke-width': width }),
    svg('path', { class: 'reach', d: path }),
  );
}

/**
 * @param {string} name @param {string | undefined} agent @param {Box} box @param {number} index within the box
 * @param {Look | null} look @param {Look | null} mark of its worst link, if it shares a box and so has no lines of its
 *   own
 */
function node(name, agent, box, index, look, mark) {
  const height = box.height / box.nodes.length,
    left = box.x - box.width / 2,
    top = box.y - box.height / 2 + index * height;
  const fitting = Math.floor((box.width - 10) / 7);
  return svg(
    'a',
    { href: agent && switchURL(agent), class: `node ${look?.classes ?? ''}` },
    svg(
      'title',
      {},
      [name.slice(0, 200), agent ? `agent ${agent}` : 'no matching agent', look?.text].filter(Boolean).join(', '),
    ),
    svg('rect', { x: left, y: top, width: box.width, height }),
    svg('text', { x: box.x, y: top + height / 2 }, name.length > fitting ? `${name.slice(0, fitting - 1)}…` : name),
    ...mark ? [svg('path', { class: `mark ${mark.classes}`, d: `M${left + 3},${top + 3} v${height - 6}` })] : [],
  );
}
