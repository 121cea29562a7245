// @ts-check
// Arranges the nodes of a topology in rows. Pure: names and neighbours in, rows of names out.

import { natural } from '../format.js';

/** @typedef {Map<string, Set<string>>} Neighbours */

/** @param {Neighbours} neighbours @param {string} node */
const adjacent = (neighbours, node) => neighbours.get(node) ?? new Set();

/** Each pod needs a column, and more would be too wide to scroll through. */
const podsMax = 40;

/** What operators call the tiers of a fabric, from the top down; the first word that a name has counts. */
const roles = [
  /super-?_?spine|core|backbone/i,
  /spine|agg|dist/i,
  /leaf|access|edge|border|(?<![a-z])tor(?![a-z])/i,
  /host|server/i,
];

/** @param {string[]} nodes @param {{node1: string, node2: string}[]} links @returns {Neighbours} */
export function neighboursOf(nodes, links) {
  const neighbours = new Map(nodes.map((node) => [node, new Set()]));
  for (const { node1, node2 } of links) {
    if (node1 === node2) continue;
    neighbours.get(node1)?.add(node2);
    neighbours.get(node2)?.add(node1);
  }
  return neighbours;
}

/**
 * Rows from the top down, each a list of names from left to right. Parts that no link joins stand side by side.
 * `lineMax` is how many nodes have room beside one another: rows of nodes in a row are no longer, tiers may be.
 * @param {Neighbours} neighbours @param {number} lineMax
 */
export function rowsOf(neighbours, lineMax) {
  const nodes = [...neighbours.keys()].sort(natural.compare), common = levelsByRole(nodes, neighbours);
  // A page of a large fabric's links falls into parts, which must share their tiers.
  if (common?.size === nodes.length) return tiers(components(nodes, neighbours).flat(), neighbours, common);
  const parts = components(nodes, neighbours).map((part) => {
    const levels = levelsByRole(part, neighbours);
    if (levels) return tiers(part, neighbours, levels);
    if (part.every((node) => adjacent(neighbours, node).size <= 2)) return chain(part, neighbours, lineMax);
    return tiers(part, neighbours, levelsByLinks(part, neighbours));
  });
  const height = Math.max(0, ...parts.map((rows) => rows.length));
  return Array.from(
    { length: height },
    (_, index) => parts.flatMap((rows) => rows[index - height + rows.length] ?? []),
  );
}

/**
 * Each row divided by pod, in the same order in all rows. A pod is what stays connected without the top row, if it has
 * several nodes in the second; the other nodes come first.
 * @param {string[][]} rows @param {Neighbours} neighbours @returns {string[][][]}
 */
export function rowsByPod(rows, neighbours) {
  const [top = [], second = [], ...lower] = rows, spines = new Set(second);
  const pods = components(lower.flat(), neighbours, new Set(top))
    .filter((part) => part.filter((node) => spines.has(node)).length > 1);
  const podOf = new Map(pods.length <= podsMax ? pods.flatMap((pod, index) => pod.map((node) => [node, index])) : []);
  const pod = (/** @type {string} */ node) => podOf.get(node) ?? -1;
  return rows.map((row) => [...Map.groupBy(row.toSorted((a, b) => pod(a) - pod(b)), pod).values()]);
}

/** @param {string[]} nodes @param {Neighbours} neighbours @param {Set<string>} seen nodes to leave out */
function components(nodes, neighbours, seen = new Set()) {
  const found = [];
  for (const start of nodes) {
    if (seen.has(start)) continue;
    const component = reached([start], neighbours, seen).flat();
    found.push(component.sort(natural.compare));
  }
  return found;
}

/**
 * All that links lead to, wave by wave; `seen` grows.
 * @param {string[]} start
 * @param {Neighbours} neighbours
 * @param {Set<string>} seen
 */
function reached(start, neighbours, seen) {
  const waves = [];
  for (let wave = start; wave.length > 0;) {
    for (const node of wave) seen.add(node);
    waves.push(wave);
    wave = [...new Set(wave.flatMap((node) => [...adjacent(neighbours, node)]))].filter((node) => !seen.has(node));
  }
  return waves;
}

// --- Levels: 0 is the lowest ----------------------------------------------------------------------------------------

/**
 * By the roles that the names tell; undefined when they do not tell two apart. What has no such name hangs below its
 * neighbours.
 * @param {string[]} nodes
 * @param {Neighbours} neighbours
 */
function levelsByRole(nodes, neighbours) {
  const levels = new Map();
  for (const node of nodes) {
    const role = roles.findIndex((word) => word.test(node));
    if (role >= 0) levels.set(node, roles.length - role);
  }
  if (new Set(levels.values()).size < 2) return undefined;
  const [, ...waves] = reached([...levels.keys()], neighbours, new Set());
  for (const wave of waves) {
    const placed = wave.map((node) => [
      node,
      Math.min(...[...adjacent(neighbours, node)].map((other) => levels.get(other) ?? Infinity)) - 1,
    ]);
    for (const [node, level] of placed) levels.set(node, level);
  }
  return levels;
}

/**
 * The nodes with the fewest links are the edge; every other node stands one level above its lowest neighbour.
 * @param {string[]} nodes
 * @param {Neighbours} neighbours
 */
function levelsByLinks(nodes, neighbours) {
  const count = (/** @type {string} */ node) => adjacent(neighbours, node).size;
  const fewest = Math.min(...nodes.map(count));
  const edge = nodes.filter((node) => count(node) === fewest);
  const waves = edge.length < nodes.length ? reached(edge, neighbours, new Set()) : halves(nodes, neighbours);
  return new Map(waves.flatMap((wave, level) => wave.map((node) => [node, level])));
}

/**
 * Where all have equally many: two sides with all links between them, if there are, else two halves.
 * @param {string[]} nodes
 * @param {Neighbours} neighbours
 */
function halves(nodes, neighbours) {
  /** @type {string[][]} */
  const sides = [[], []];
  reached([nodes[0]], neighbours, new Set()).forEach((wave, index) => sides[index % 2].push(...wave));
  const isApart = sides.every((side) =>
    side.every((node) => !side.some((other) => adjacent(neighbours, node).has(other)))
  );
  const middle = Math.ceil(nodes.length / 2);
  return isApart ? [sides[1], sides[0]] : [nodes.slice(middle), nodes.slice(0, middle)];
}

// --- Rows -----------------------------------------------------------------------------------------------------------

/**
 * Tiers by level. Within one, nodes stand near the middle of their neighbours below (the barycentre method of Sugiyama,
 * Tagawa and Toda, 1981).
 * @param {string[]} nodes @param {Neighbours} neighbours @param {Map<string, number>} levels
 */
function tiers(nodes, neighbours, levels) {
  const rows = [], position = new Map();
  for (const level of [...new Set(levels.values())].sort((a, b) => a - b)) {
    const middles = new Map(
      nodes.filter((node) => levels.get(node) === level).map((node) => {
        const below = [...adjacent(neighbours, node)].filter((other) => position.has(other)).map((other) =>
          position.get(other)
        );
        return [node, below.length ? below.reduce((sum, value) => sum + value, 0) / below.length : 0.5];
      }),
    );
    // Equal middles, as in a full mesh, leave the given order.
    const row = [...middles.keys()].sort((a, b) => {
      const difference = Number(middles.get(a)) - Number(middles.get(b));
      return Math.abs(difference) > 1e-9 ? difference : 0;
    });
    row.forEach((node, index) => position.set(node, (index + 0.5) / row.length));
    rows.unshift(row);
  }
  return rows;
}

/**
 * Nodes in a row stand in a row, and a ring in two; where there is no room the row turns round.
 * @param {string[]} nodes
 * @param {Neighbours} neighbours
 * @param {number} lineMax
 */
function chain(nodes, neighbours, lineMax) {
  const ends = nodes.filter((node) => adjacent(neighbours, node).size < 2);
  const order = [ends[0] ?? nodes[0]];
  const seen = new Set(order);
  for (
    let next;
    (next = [...adjacent(neighbours, order[order.length - 1])].find((node) => !seen.has(node))) !== undefined;
  ) {
    order.push(next);
    seen.add(next);
  }
  const isRing = ends.length === 0;
  const length = isRing ? Math.min(lineMax, Math.ceil(order.length / 2)) : lineMax;
  const lines = [];
  for (let start = 0; start < order.length; start += length) {
    const line = order.slice(start, start + length);
    lines.push(lines.length % 2 ? line.reverse() : line);
  }
  return lines;
}
