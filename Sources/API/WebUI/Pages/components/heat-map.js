// @ts-check
// The load of ECMP groups and LAGs: a row for each group, and a cell for each member.

import { name } from '../dom.js';
import { nothing, percent, scaled } from '../format.js';
import { addressText } from '../data/addresses.js';
import { namesOf } from '../data/hosts.js';
import { range } from '../data/time-range.js';
import { pathURL, portURL } from '../data/urls.js';
import { locationColumn, nameColumn, numberColumn, table, viewColumn, wide } from './columns.js';
import { badge, element, link, muted } from './elements.js';
import { locationText } from './mentions.js';

/** @typedef {import('../data/fabric-in-range.js').Group} Group */

/**
 * Utilization in percent below which each shade applies. Most links are lightly loaded, so the low end has finer steps.
 */
const shades = [1, 5, 20, 50, 80, Infinity];

/** The CSS class for a utilization. @param {number | null} utilization */
export const shadeOf = (utilization) =>
  utilization === null ? 'unknown' : `u${shades.findIndex((limit) => utilization < limit)}`;

/** @param {string} shade @param {string} text */
export const legendEntry = (shade, text) => element('span', {}, element('span', { class: `swatch ${shade}` }), text);

export const shadeLegend = () =>
  shades.map((limit, index) =>
    legendEntry(`u${index}`, limit < Infinity ? `< ${limit} %` : `≥ ${shades[index - 1]} %`)
  );

/** A LAG without a name has only its ifIndex. @param {Group} group */
const groupText = ({ type, group, members }) =>
  `${type.toUpperCase()} ${
    /^\d+$/.test(group) && members.map((member) => member.port).join('+') || group.replace(/^LAG /, '')
  }`;

/** @param {Group} group */
function verdict({ imbalanced, members, membersUp, membersTotal }) {
  // The status of members is the current one.
  if (range.isLive && membersUp < membersTotal) {
    return [`${membersUp} of ${membersTotal} up${imbalanced ? ', imbalanced' : ''}`, 'warn'];
  }
  if (members.some((member) => member.utilization === null)) return ['no data', ''];
  if (members.length < 2) return ['one member', ''];
  if (imbalanced) return ['imbalanced', 'warn'];
  // At a low load, a few flows make any group uneven.
  return members.every((member) => Number(member.utilization) < 10) ? ['low load', ''] : ['balanced', 'good'];
}

/** @param {Group} group */
const cells = ({ agent, members }) =>
  element(
    'span',
    { class: 'heat' },
    members.map(({ port, ifindex, peer, utilization }) => {
      const title = `${port}${peer ? ` to ${locationText(peer)}` : ''}: ${percent(utilization)}`.slice(0, 200);
      const text = utilization === null ? nothing : utilization.toFixed(utilization < 9.95 ? 1 : 0);
      return element(
        'a',
        { href: portURL(agent, ifindex), class: shadeOf(utilization), title, 'aria-label': title },
        text,
      );
    }),
  );

/** @param {Group} group */
const collisions = ({ flows = [] }) =>
  flows.slice(0, 4).map(({ source, destination, bitsPerSecond }) =>
    element(
      'div',
      {},
      link(`${addressText(source ?? '')} → ${addressText(destination ?? '')}`, source && pathURL(source, destination)),
      ' ',
      muted(
        source && namesOf(source) && namesOf(destination) &&
          [name(`${namesOf(source)} → ${namesOf(destination)}`), ', '],
        scaled(bitsPerSecond, 'bit/s'),
      ),
    )
  );

/** @param {HTMLElement} place @param {() => Node} empty @returns {import('./columns.js').Table<Group>} */
export const heatMap = (place, empty) =>
  table(place, {
    label: 'ECMP groups and LAGs',
    empty,
    limit: 100,
    key: (/** @type {Group} */ group) => `${group.agent} ${group.type} ${group.group}`,
    columns: [
      locationColumn('Switch', ({ agent, node }) => ({ agent, node })),
      wide(nameColumn('Group', groupText)),
      viewColumn('State', (group) => verdict(group)[0], (group) => badge(verdict(group)[0], verdict(group)[1])),
      viewColumn('Output utilization of members (%)', (group) =>
        group.members.map((member) => `${member.port}=${member.utilization ?? ''}`).join(' '), cells),
      wide(numberColumn('Busiest ÷ mean', (group) =>
        group.imbalance, (value) =>
        value?.toFixed(2) ?? nothing)),
      viewColumn('Flows on the busiest member', (group) =>
        (group.flows ?? []).map((flow) =>
          `${flow.source}>${flow.destination}`
        ).join(' '), collisions),
    ],
  });
