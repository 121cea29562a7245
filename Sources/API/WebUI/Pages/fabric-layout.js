// Where a topology's nodes and links are drawn. Pure: names and links in, boxes and lines out.

import {neighboursOf, rowsByPod, rowsOf} from './components/fabric-tiers.js';

const gap = 14, boxWidthMin = 62, boxWidthMax = 170, characterWidth = 7.2;
const nodeHeight = 30, blockNodeHeight = 21, rowGap = 100;
/** So many links between two nodes are drawn one by one. */
const parallelMax = 4;
const parallelGap = 10;

/**
 * A drawing about `width` wide: `{boxes, lines}`. A box is `{nodes, x, y, width, height, row, place}` with its
 * centre; where a row has no room for all of its nodes, nodes of one pod that have the same neighbours share a box. A line is
 * `{a, b, path, links}`, the links being `[name, link]`: one, or all between two boxes.
 */
export function layout(nodes, links, width) {
  const longest = Math.max(...nodes.map(node => node.length));
  const boxWidth = Math.min(boxWidthMax, Math.max(boxWidthMin, longest * characterWidth + 16));
  const lineMax = Math.max(2, Math.floor((width + gap) / (boxWidth + gap)));
  const neighbours = neighboursOf(nodes, links.map(([, link]) => link));
  const rows = rowsOf(neighbours, lineMax);
  const boxes = [];
  let top = 0;
  rowsByPod(rows, neighbours).forEach((pods, index) => {
    const beside = new Set(rows[index + 1] ?? rows[index - 1]), podBoxesMax = Math.max(1, Math.floor(lineMax / pods.length));
    const shared = rows[index].length <= lineMax ? pods.flat().map(node => [node]) : pods.flatMap(pod => blocks(pod, neighbours, beside, podBoxesMax));
    const step = Math.max(boxWidth + gap, Math.min(2.2 * boxWidth, width / shared.length));
    const height = Math.max(...shared.map(boxHeight));
    shared.forEach((nodes, place) => boxes.push({
      nodes, row: index, place, x: (place - (shared.length - 1) / 2) * step, y: top + boxHeight(nodes) / 2, width: boxWidth, height: boxHeight(nodes)}));
    top += height + rowGap;
  });
  return {boxes, lines: lines(boxes, links, rows.length)};
}

const boxHeight = nodes => nodes.length === 1 ? nodeHeight : nodes.length * blockNodeHeight;

/** At most `countMax` blocks of a row: neighbours in the row beside it tell which nodes belong together. */
function blocks(row, neighbours, beside, countMax) {
  const groups = [];
  let last = null;
  for (const node of row) {
    const key = [...neighbours.get(node)].filter(other => beside.has(other)).sort().join('\n');
    if (key !== last) groups.push([]);
    groups.at(-1).push(node);
    last = key;
  }
  if (groups.length > countMax) return pieces(groups, countMax).map(some => some.flat());
  return groups.flatMap(group => pieces(group, Math.floor(countMax / groups.length)));
}

/** A list in at most `countMax` pieces of one length. */
function pieces(list, countMax) {
  const length = Math.ceil(list.length / countMax);
  return Array.from({length: Math.ceil(list.length / length)}, (_, index) => list.slice(index * length, (index + 1) * length));
}

// --- Lines ----------------------------------------------------------------------------------------------------------

function lines(boxes, links, rowCount) {
  const boxOf = new Map(boxes.flatMap(box => box.nodes.map(node => [node, box])));
  const pairs = new Map();
  for (const [name, link] of links) {
    const [a, b] = [boxOf.get(link.node1), boxOf.get(link.node2)].sort((a, b) => a.row - b.row || a.place - b.place);
    // Within a box that several share there is no room for a line: the marks of its nodes tell.
    if (a === b && a.nodes.length > 1) continue;
    const key = `${a.row} ${a.place} ${b.row} ${b.place}`;
    if (!pairs.has(key)) pairs.set(key, {a, b, links: []});
    pairs.get(key).links.push([name, link]);
  }
  return [...pairs.values()].flatMap(({a, b, links}) => {
    const isSingle = a.nodes.length === 1 && b.nodes.length === 1 && links.length <= parallelMax;
    const drawn = isSingle ? links.map(link => [link]) : [links];
    return drawn.map((links, index) => ({a, b, links, path: path(a, b, (index - (drawn.length - 1) / 2) * parallelGap, a.row === rowCount - 1 && rowCount > 1)}));
  });
}

/** From box to box, `shift` beside the middle. Within a row: straight to the next one, else as an arc, below the lowest row. */
function path(a, b, shift, isLowest) {
  if (a === b) return `M${a.x - 12},${a.y - a.height / 2} c-20,${-36 - 2 * shift} 44,${-36 - 2 * shift} 24,0`;
  if (a.row === b.row) {
    if (b.place === a.place + 1) {
      const y = a.y - a.height / 2 + nodeHeight / 2 + shift / 2;
      return `M${a.x + a.width / 2},${y} L${b.x - b.width / 2},${y}`;
    }
    const side = isLowest ? 1 : -1, rise = side * (24 + 0.12 * (b.x - a.x) + Math.abs(shift));
    const [from, to] = [a, b].map(box => box.y + side * box.height / 2);
    return `M${a.x + shift},${from} C${a.x + shift},${from + rise} ${b.x + shift},${to + rise} ${b.x + shift},${to}`;
  }
  const from = a.y + a.height / 2, to = b.y - b.height / 2, bend = (to - from) * 0.3;
  return `M${a.x + shift},${from} C${a.x + shift},${from + bend} ${b.x + shift},${to - bend} ${b.x + shift},${to}`;
}
