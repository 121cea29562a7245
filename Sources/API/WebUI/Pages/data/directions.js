// @ts-check
// The filters for what a subject sends and receives, such as a tenant, a VNI or a subnet.

import { isIP } from './addresses.js';
import { oppositeKey, titleOf } from './dimensions.js';
import { allOf, filterTerm } from './flow-language.js';
import { selectionFilter } from './selections.js';

/** @typedef {import('./selections.js').Selection} Selection */

/** @type {Record<string, string>} */
const opposites = {
  src: 'dst',
  dst: 'src',
  source: 'destination',
  destination: 'source',
  input: 'output',
  output: 'input',
};

/** The part of a key that names an end of the packet. Other keys, such as `datasource`, have no counterpart. */
const endInKey =
  /(?<!data|re)(?:source|destination)(?=(?:address|port|workload|prefix|as)?\b)|(?:in|out)put(?=ifindex)/g;
/** Both directions of VXLAN, RoCE, Ultra Ethernet and Geneve have the same destination port. */
const symmetricPort = /^(?:dst\s+port\s+|\w*destinationport\s*!?=\s*)(?:4789|4791|4793|6081)\b/i;

/** A typed filter with its ends swapped, and the first of those ends. @param {string} filter */
function mirrorFilter(filter) {
  /** @type {string[]} */
  const ends = [];
  /** @param {string} end */
  const swap = (end) => {
    ends.push(end);
    return opposites[end];
  };
  // Values and names must not be mirrored.
  const mirrored = filter.replace(new RegExp(filterTerm, 'g'), (text, word, comparison, offset) => {
    if (symmetricPort.test(filter.slice(offset))) return text;
    if (comparison) return word.replace(endInKey, swap) + comparison;
    return /^(src|dst)$/i.test(word) ? swap(word.toLowerCase()) : text;
  });
  return { mirrored, firstEnd: ends.at(0) };
}

/** @param {Selection} selection */
const mirrorSelection = ({ values, isExcluded }) => ({
  values: Object.fromEntries(Object.entries(values).map(([key, value]) => [oppositeKey(key), value])),
  isExcluded,
});

/**
 * The filters for the traffic that the subject sends, and for that which it receives. The subject is the first kept
 * value that has an end, or else the first such term of the typed filter.
 * @param {string} typed @param {Selection[]} selections
 */
export function bothDirections(typed, selections) {
  const kept = selections.flatMap(({ values, isExcluded }) => isExcluded ? [] : Object.keys(values));
  const subject = kept.find((key) => oppositeKey(key) !== key);
  // By itself, an address or prefix would match both directions in both charts.
  const filter = !subject && isIP(typed.replace(/\/\d+$/, '')) ? `src ${typed}` : typed;
  const { mirrored, firstEnd = '' } = mirrorFilter(filter);
  const filters = [
    allOf(filter, selectionFilter(selections)),
    allOf(mirrored, selectionFilter(selections.map(mirrorSelection))),
  ];
  return /^(dst|destination|output)/i.test(subject ? titleOf(subject) : firstEnd) ? filters.reverse() : filters;
}
