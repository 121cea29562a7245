// @ts-check
// The map: a card for each group of switches, with a cell for each switch. A card opens by narrowing the scope.

import { name } from '../dom.js';
import { count, counted, natural, percent } from '../format.js';
import { get } from '../data/api.js';
import { knownLabels } from '../data/label-values.js';
import { withCurrentSummary } from '../data/ended-faults.js';
import { hasScope, labelPrefix, literal, rescopedURL, scope } from '../data/scope.js';
import { range } from '../data/time-range.js';
import { incidentURL, parameter, switchURL } from '../data/urls.js';
import { choice } from './choice.js';
import { badge, byId, element, figure, link, muted, notice, render, sentence, svg } from './elements.js';
import { refresh } from './refresh.js';

/**
 * @typedef {{agent: string, node: string, tier?: string, state: string, utilization: number | null, incident?: {id:
 *   string, summary: string, state: string}}} Switch
 */
/**
 * @typedef {{switchCount: number, states: Record<string, number>, criticalIncidents: number, warningIncidents: number,
 *   silentSwitches: number, failedLinks: number, utilization: number | null}} Summary
 */
/** @typedef {Summary & {labels: Record<string, string>, switches: Switch[]}} Group */

const groupsMax = 300, incidentsMax = 5;
/** Up to this many switches, cells have room for names. */
const namedMax = 100;
const tiers = ['superspine', 'spine', 'leaf'];
/** The most urgent first. */
const states = ['critical', 'warning', 'unknown', 'load5', 'load4', 'load3', 'load2', 'load1', 'load0'];
/** The cells of a group whose switches are not listed. */
const mosaic = { columns: 16, cellsMax: 96 };

const colourOf = (/** @type {string} */ state) => state.replace('load', 'u');
const switchesText = (/** @type {number} */ number) => counted(number, 'switch', 'switches');
/** So that an incident is not shown by colour alone. @param {Switch} one */
const markOf = (one) => one.incident ? '!' : '';

/** @param {Switch} one @param {boolean} isNamed */
function cell(one, isNamed) {
  const load = one.utilization === null ? 'load unknown' : `busiest port at ${percent(one.utilization)}`;
  const title = `${one.node.slice(0, 120)}: ${
    one.incident ? withCurrentSummary(one.incident).summary.slice(0, 300) : load
  }`;
  // In a large map, the keyboard reaches the other switches by opening their card.
  const tabindex = isNamed || one.incident ? 0 : -1;
  return element(
    'a',
    { href: switchURL(one.agent), class: colourOf(one.state), title, 'aria-label': title, tabindex },
    isNamed ? [name(one.node), element('small', {}, `${markOf(one)} ${percent(one.utilization)}`)] : markOf(one),
  );
}

/** A row for each tier. @param {Switch[]} switches @param {boolean} isNamed */
function cellRows(switches, isNamed) {
  const rank = (/** @type {Switch} */ one) => [...tiers, one.tier].indexOf(one.tier);
  const ordered = switches.toSorted((a, b) => rank(a) - rank(b) || natural.compare(a.node, b.node));
  return [...Map.groupBy(ordered, rank).values()].map((row) =>
    element('div', { class: 'cells' }, row.map((one) => cell(one, isNamed)))
  );
}

/** One path for each state, because 10,000 elements would make the page slow. @param {Summary} group */
function mosaicOf(group) {
  const switchesPerCell = Math.ceil(group.switchCount / mosaic.cellsMax);
  let position = 0;
  const paths = states.filter((state) => group.states[state]).map((state) => {
    let d = '';
    for (let left = group.states[state]; left > 0; left -= switchesPerCell, position += 1) {
      d += `M${position % mosaic.columns} ${Math.floor(position / mosaic.columns)}h.84v.84h-.84z`;
    }
    return svg('path', { class: colourOf(state), d });
  });
  const viewBox = `0 0 ${mosaic.columns} ${Math.ceil(position / mosaic.columns)}`;
  return svg('svg', { class: 'mosaic', viewBox, 'aria-hidden': 'true' }, ...paths);
}

/** @param {Summary} group */
const badges = (group) => [
  group.criticalIncidents > 0 && badge(`${count(group.criticalIncidents)} critical`, 'bad'),
  group.warningIncidents > 0 && badge(counted(group.warningIncidents, 'warning'), 'warn'),
  group.failedLinks > 0 && badge(counted(group.failedLinks, 'failed link'), ''),
  group.silentSwitches > 0 && badge(`${count(group.silentSwitches)} silent`, ''),
];

/** @param {Group} group @param {string} label */
const valueOf = (group, label) => Object.hasOwn(group.labels, label) ? group.labels[label] : '';

/** @param {Group} group @param {string[]} labels */
const groupURL = (group, labels) =>
  rescopedURL(Object.fromEntries(labels.map((label) => [labelPrefix + label, [literal(valueOf(group, label))]])), [
    'by',
  ]);

/** @param {Group} group @param {string} label */
function groupTitle(group, label) {
  const value = valueOf(group, label);
  const isCore = group.switches.length > 0 && group.switches.every((one) => one.tier === 'superspine');
  if (!value) return label === 'pod' && isCore ? 'core' : `no ${label}`;
  // An inferred pod may be named after one of its switches.
  return label === 'pod' && !/pod/i.test(value) ? `pod ${value}` : value;
}

/** @param {Group} group @param {string[]} labels @param {boolean} isNamed @param {boolean} hasCells */
function card(group, labels, isNamed, hasCells) {
  const url = groupURL(group, labels), label = labels.at(-1), title = label ? groupTitle(group, label) : 'Switches';
  const level = group.criticalIncidents > 0 ? 'bad' : group.warningIncidents > 0 ? 'warn' : '';
  const omitted = group.switchCount - group.switches.length;
  return element(
    'div',
    { class: `card ${level}` },
    element(
      'h4',
      { title: `${title}: ${switchesText(group.switchCount)}; busiest port: ${percent(group.utilization)}` },
      link(title, label && url),
      group.utilization !== null && muted(percent(group.utilization)),
    ),
    hasCells ? cellRows(group.switches, isNamed) : element('a', { href: url, 'aria-label': title }, mosaicOf(group)),
    element('p', {}, badges(group), hasCells && omitted > 0 && muted(`and ${count(omitted)} less urgent switches`)),
  );
}

/** With two labels, a section for each value of the first. @param {Group[]} groups @param {string[]} labels */
function sections(groups, labels) {
  const size = (/** @type {Group[]} */ some) => some.reduce((sum, group) => sum + group.switchCount, 0);
  const isNamed = size(groups) <= namedMax, outer = labels.length > 1 ? labels[0] : '';
  // All cards look alike, so that they can be compared.
  const hasCells = groups.every((group) => group.switches.length >= Math.min(group.switchCount, namedMax));
  // By name, so that a group stays where it is.
  const path = (/** @type {Group} */ group) => labels.map((label) => valueOf(group, label)).join(' ');
  const ordered = groups.toSorted((a, b) => natural.compare(path(a), path(b)));
  return [...Map.groupBy(ordered, (group) => valueOf(group, outer)).values()].map((some) =>
    element(
      'section',
      { class: isNamed ? 'named' : '' },
      outer &&
        element(
          'h3',
          {},
          link(groupTitle(some[0], outer), groupURL(some[0], [outer])),
          muted(switchesText(size(some))),
        ),
      element('div', { class: 'groups' }, some.map((group) => card(group, labels, isNamed, hasCells))),
    )
  );
}

/** In a large map, the cards with incidents may be far down. @param {Group[]} groups */
function worstIncidents(groups) {
  const switches = groups.flatMap((group) => group.switches).filter((one) => one.incident)
    .sort((a, b) => states.indexOf(a.state) - states.indexOf(b.state));
  return [...Map.groupBy(switches, (one) => one.incident?.id).values()].slice(0, incidentsMax).map(
    ([{ state, incident }]) =>
      incident && element(
        'li',
        {},
        badge(state, state === 'critical' ? 'bad' : 'warn'),
        element('a', { href: incidentURL(incident.id) }, sentence(withCurrentSummary(incident).summary)),
      ),
  );
}

/** @param {Summary} total */
function figures(total) {
  /** @param {string} title @param {number} number @param {string} level */
  const counter = (title, number, level) => figure(title, count(number), number > 0 ? level : '');
  const ofRange = [
    counter('Switches', total.switchCount, ''),
    counter('Critical at switches', total.criticalIncidents, 'bad'),
    counter('Warnings at switches', total.warningIncidents, 'warn'),
  ];
  return !range.isLive ? ofRange : [
    ...ofRange,
    counter('Failed links', total.failedLinks, 'bad'),
    counter('Silent switches', total.silentSwitches, 'bad'),
    figure('Busiest port', percent(total.utilization)),
  ];
}

/** Site and pod, as far as the scope has not narrowed them to one value. @param {string[]} known */
function standardGrouping(known) {
  /** @param {string} label */
  const isOpen = (label) => {
    const values = scope[labelPrefix + label] ?? [];
    return known.includes(label) && (values.length !== 1 || /(?<!\\)\*/.test(values[0]));
  };
  return ['site', 'pod'].filter(isOpen).join(',') || '-';
}

/** @returns {() => void} loads it again */
export function fabricMap() {
  const grouping = choice('by', () => reload());
  const reload = refresh(byId('map'), async (signal) => {
    const known = (await knownLabels(signal)).filter((one) => one.switches > 0).map((one) => one.name);
    const standard = standardGrouping(known);
    const options = [...new Set([standard, ...known, '-'])]
      .map((value) => [value, value === '-' ? 'nothing' : value.replace(',', ' and ')]);
    const labels = grouping(options, standard).split(',').filter((label) => label !== '-');
    /** @type {{total: Summary, count: number, complete: boolean, groups: Group[]}} */
    const map = await get('fabric/map/json', {
      groupBy: labels.map((label) => labelPrefix + label).join(','),
      search: parameter('find'),
      limit: groupsMax,
      ...!range.isLive && range.interval,
    }, signal);
    const nothing = hasScope || parameter('find') ? 'No switch matches.' : 'No switch reports port counters.';
    render(byId('map-figures'), figures(map.total));
    render(byId('map-incidents'), worstIncidents(map.groups));
    render(byId('map-groups'), map.count > 0 ? sections(map.groups, labels) : notice(nothing));
    render(
      byId('map-caveats'),
      !map.complete && 'The check is partial, so incidents may be missing. ',
      !range.isLive && 'The incidents of this range; load is shown only in a live range. ',
      map.count > map.groups.length && `These are the ${groupsMax} most urgent of ${count(map.count)} groups.`,
    );
  }, { interval: 5_000 });
  return reload;
}
