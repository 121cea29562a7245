// @ts-check
// Top flows as a stacked chart and a table.

import { name } from '../dom.js';
import { counted, scaled } from '../format.js';
import { addressText, isIP, withoutSegment } from '../data/addresses.js';
import { shortKey } from '../data/flow-language.js';
import { isGroupable, symbolOf, topFlows, totalPoints, unknownShareMin } from '../data/flows.js';
import { groupedAddresses, hostOf, hostText, loadHosts, namesOf, pathEnd } from '../data/hosts.js';
import { loadNames } from '../data/names.js';
import { range } from '../data/time-range.js';
import { hostURL, pathURL, portURL, switchURL } from '../data/urls.js';
import { exported, locationColumn, numberColumn, table, viewColumn, wide, withBar } from './columns.js';
import { button, element, link, notice, render } from './elements.js';
import { hostLink, hostNote, isHostKey, locationLinks, valueText } from './mentions.js';
import { caveats, RangeChart } from './range-chart.js';

/** @typedef {import('../data/flows.js').Flow} Flow */
/** @typedef {import('../data/flows.js').FlowResult} FlowResult */
/** @typedef {import('./columns.js').Column<Flow>} Column */
/**
 * @typedef {object} Options
 * @property {string} label
 * @property {HTMLElement} table
 * @property {HTMLElement} [chart]
 * @property {string[]} [keyTitles]
 * @property {number} [limit] the number of rows that are shown at first
 * @property {() => Node | null} [empty]
 * @property {(key: string, value: string) => void} [onFilter] makes values buttons, and shows where each flow was
 *   measured
 * @property {{source?: string, destination?: string}} [ends] the addresses that the filter fixes, for links to paths
 * @property {import('./range-chart.js').Subject} [subject] the counters that the chart also shows
 */

const colourCount = 8, colouredRowsMin = 3;
/** A flow loses its colour only to one that is this much larger, so that colours do not flicker. */
const hysteresis = 1.25;
/** Smaller sampling errors are not worth the reader's attention. */
const errorShownMin = 0.05;
/** A larger one is far from symmetric, and the number of samples says more. */
const errorShownMax = 0.6;
/** With a larger share of traffic at ports of unknown role, the upper bound of the total is too high to be useful. */
const boundedShareMax = 0.8;
const fallbackReasons = {
  keys: 'the keys, the filter or the value may differ along a packet’s path',
  history: 'counting each packet once needs the history',
  release: 'a worker runs an earlier release, which cannot count each packet once',
  transit: 'no edge port sampled this traffic',
};

/** In a live range, a flow matters if it is large now or has been large. @param {Flow} flow */
const sizeOf = (flow) => Math.max(flow.mean ?? 0, range.isLive && flow.latest || 0);

/**
 * Why the rates are not those of each packet once; empty if they are, or if the user chose so.
 * @param {FlowResult} result
 */
export function aggregationNote(
  { query, flows, otherMean, fallback, isLowerBound, unknownShare = 0, truncated, meanRange },
) {
  const format = (/** @type {number} */ rate) => scaled(rate, symbolOf(query));
  if (flows.length === 0) return '';
  if (fallback) return `Each flow is measured at its busiest port, because ${fallbackReasons[fallback]}.`;
  if (meanRange) {
    const [low, high] = meanRange.map((bound) => format(bound));
    return `Some packets may count twice, as after NAT. The mean total is between ${low} and ${high}.`;
  }
  if (!isLowerBound || unknownShare < unknownShareMin) return '';
  const total = flows.reduce((sum, flow) => sum + (flow.mean ?? 0), otherMean);
  const bounds = truncated || unknownShare > boundedShareMax
    ? `at least ${format(total)}`
    : `between ${format(total)} and ${format(total / (1 - unknownShare))}`;
  return `Rates are lower bounds: ${
    Math.round(100 * unknownShare)
  } % of the traffic was at ports that may be edge or transit ports. The mean total is ${bounds}.`;
}

/**
 * The total of the same query at another time.
 * @param {FlowResult} result @returns {import('./range-chart.js').Loader}
 */
const totalLoader = ({ query, mode }) => async (interval, signal) => {
  const timeline = await topFlows({ ...query, mode, ...interval, count: 1 }, signal);
  return { timeline, points: totalPoints(timeline) };
};

export class FlowPanel {
  #options;
  #chart;
  #note;
  #rows;
  /** @type {Map<string, number>} */
  #colours = new Map();
  /** @type {{signature: string, table: import('./columns.js').Table<Flow>} | null} */
  #built = null;
  /** @type {FlowResult | null} */
  #result = null;
  #largest = 1;

  /** @param {Options} options */
  constructor(options) {
    this.#options = options;
    this.#chart = options.chart && new RangeChart(options.chart, options.label, (value) => this.format(value));
    this.#rows = options.table.appendChild(element('div', { class: 'flow-rows' }));
    this.#note = options.table.appendChild(element('p', { class: 'muted caveats' }));
  }

  /** @param {number | null} value */
  format(value) {
    return scaled(value, symbolOf(this.#result?.query));
  }

  /** @param {FlowResult} result @param {import('./range-chart.js').Series[]} [overlays] lines with the same steps */
  async show(result, overlays = []) {
    this.#result = result;
    const names = result.query.keys.map(shortKey);
    const keys = this.#options.keyTitles ?? (new Set(names).size < names.length ? result.query.keys : names);
    const draw = () => {
      const flows = result.flows.toSorted((a, b) => sizeOf(b) - sizeOf(a));
      this.#assignColours(flows);
      this.#chart?.show(result, [...this.#series(result, keys), ...overlays], {
        flows: { ...result.query, mode: result.mode },
        ...this.#options.subject,
      }, result.isRecorded && result.other ? totalLoader(result) : undefined);
      return flows;
    };
    // The first chart does not wait for names.
    if (!this.#built) draw();
    const addresses = result.flows.flatMap((flow) => flow.values.filter((_, index) => isHostKey(keys[index])));
    const agents = result.flows.flatMap(
      (flow) => [this.#options.onFilter && flow.agent, flow.values[keys.indexOf('agent')]],
    );
    await Promise.all([loadHosts(addresses), loadNames(agents)]);
    if (result !== this.#result) return;
    const flows = draw();
    this.#largest = Math.max(...flows.map(sizeOf));
    this.#table(keys, result).show(flows);
    const recording = result.isRecorded
      ? caveats(result)
      : 'The history is disabled, so counting began when this page was opened.';
    render(this.#note, [aggregationNote(result), recording].filter(Boolean).join(' '));
  }

  /** The CSS class with the colour of a flow. @param {Flow} flow */
  colourOf(flow) {
    return this.#colours.has(flow.key) ? `c${this.#colours.get(flow.key)}` : 'other';
  }

  /**
   * The first rows, and then by peak, so that a past spike has a colour unless it is only a few samples.
   * @param {Flow[]} flows
   */
  #assignColours(flows) {
    /** @param {Flow} flow */
    const weight = (flow) =>
      Math.max(sizeOf(flow), (flow.peak ?? 0) * Math.max(0, 1 - (flow.error ?? 0))) *
      (this.#colours.has(flow.key) ? hysteresis : 1);
    const chosen = [
      ...new Set([...flows.slice(0, colouredRowsMin), ...flows.toSorted((a, b) => weight(b) - weight(a))]),
    ].slice(0, colourCount).map((flow) => flow.key);
    this.#colours = new Map([...this.#colours].filter(([key]) => chosen.includes(key)));
    const free = [...Array(colourCount).keys()].filter((slot) => ![...this.#colours.values()].includes(slot));
    chosen.filter((key) => !this.#colours.has(key)).forEach((key, index) => this.#colours.set(key, free[index]));
  }

  /** @param {FlowResult} result @param {string[]} keys @returns {import('./range-chart.js').Series[]} */
  #series(result, keys) {
    const { flows, other, isRecorded } = result;
    // Results of functions such as `avg:bytes` have no sum.
    const kind = other || !isRecorded ? 'area' : 'line', rest = flows.filter((flow) => !this.#colours.has(flow.key));
    const series = flows.filter((flow) => this.#colours.has(flow.key)).map((flow) => ({
      label: flow.values.map((value, index) => isHostKey(keys[index]) ? hostText(value) : valueText(keys[index], value))
        .join(' · ') || 'total',
      kind,
      colour: `--${this.colourOf(flow)}`,
      values: flow.points,
    })).sort((a, b) => a.colour.localeCompare(b.colour));
    const values = totalPoints({ ...result, flows: rest });
    return values.some(Boolean) ? [...series, { label: 'other', kind, colour: '--other', values }] : series;
  }

  /** The table is built again when its columns change. @param {string[]} keys @param {FlowResult} result */
  #table(keys, { query, mode }) {
    // A sum over all edge ports has no location.
    const hasLocation = mode !== 'dedup';
    const signature = JSON.stringify([keys, query.unit, query.dropped, range.isLive, hasLocation]);
    if (this.#built?.signature === signature) return this.#built.table;
    const { label, limit = 10, empty, onFilter } = this.#options;
    const columns = [
      ...keys.map((_, index) => this.#keyColumn(keys, index)),
      ...this.#rateColumns(symbolOf(query)),
      exported(numberColumn('Relative error', (flow) => flow.error)),
      exported(numberColumn('Samples', (flow) => flow.samples)),
      ...onFilter && hasLocation
        ? [
          wide(locationColumn('Peak at', (/** @type {Flow} */ flow) =>
            flow.agent ? { agent: flow.agent, ifindex: flow.dataSource } : undefined)),
        ]
        : [],
      ...keys.flatMap((key, index) =>
        isHostKey(key) || key === 'agent'
          ? exported({ title: `${key} name`, text: (/** @type {Flow} */ flow) => namesOf(flow.values[index]) })
          : []
      ),
      ...this.#pathColumn(keys),
    ];
    this.#built = {
      signature,
      table: table(this.#rows, {
        label,
        columns,
        limit,
        key: (flow) => flow.key,
        empty: empty ?? (() => notice('No packets were sampled in this time range.')),
      }),
    };
    return this.#built.table;
  }

  /** @param {string[]} keys @param {number} index @returns {Column} */
  #keyColumn(keys, index) {
    const key = keys[index], { onFilter } = this.#options;
    /** @param {Flow} flow */
    const view = (flow) => {
      const { values } = flow,
        others = this.#valuesAt(flow, index).slice(1),
        value = values[index],
        text = valueText(key, value),
        agent = values[keys.indexOf('agent')];
      const isPortKey = agent && /^(inputifindex|outputifindex|datasource)$/.test(key);
      if (!onFilter) {
        return isHostKey(key)
          ? [hostLink(value, others)]
          : key === 'agent'
          ? [locationLinks({ agent })]
          : [link(text, isPortKey ? portURL(agent, value) : null)];
      }
      const url = isHostKey(key)
        ? hostURL(value)
        : key === 'agent'
        ? switchURL(value)
        : isPortKey
        ? portURL(agent, value)
        : null;
      const filter = button(name(text), () => onFilter(this.#result?.query.keys[index] ?? key, value), {
        class: 'link',
        title: `Filter by this ${key}`,
      });
      return [
        filter,
        hostNote(value, others),
        url && element('a', { class: 'open', href: url, title: 'Open its page', 'aria-label': `Open ${text}` }, '↗'),
      ];
    };
    const column = viewColumn(
      key,
      (/** @type {Flow} */ flow) => this.#valuesAt(flow, index).join(' '),
      (flow) => [
        index === 0 && this.#chart !== undefined && element('span', { class: `swatch ${this.colourOf(flow)}` }),
        ...view(flow),
      ],
    );
    return index < 2 || onFilter ? column : wide(column);
  }

  /** @param {string} unit @returns {Column[]} */
  #rateColumns(unit) {
    /** @param {number | null} value */
    const format = (value) => `${this.#result?.isLowerBound && value ? '≥ ' : ''}${this.format(value)}`;
    /** @param {string} title @param {'latest' | 'mean' | 'peak'} member @returns {Column} */
    const rate = (title, member) => numberColumn(title, (flow) => flow[member], format, unit);
    /** @param {Flow} flow */
    const error = ({ error, samples }) =>
      error && error >= errorShownMin
        ? element('small', {
          class: 'muted',
          title: `Sampling error (95 % confidence) from ${counted(samples, 'sample')}`,
        }, error < errorShownMax ? ` ±${Math.round(100 * error)} %` : ` (${counted(samples, 'sample')})`)
        : null;
    const mean = withBar({
      ...rate('Mean', 'mean'),
      paint: (cell, flow) => render(cell, format(flow.mean), error(flow)),
    }, (flow) => (flow.mean ?? 0) / this.#largest);
    return range.isLive
      ? [withBar(rate('Latest', 'latest'), (flow) => (flow.latest ?? 0) / this.#largest), wide(mean)]
      : [mean, wide(rate('Peak', 'peak'))];
  }

  /** The values of one key that a row has added up. @param {Flow} flow @param {number} index */
  #valuesAt({ values }, index) {
    const query = this.#result?.query;
    const isGrouped = query?.byHost && isGroupable(query.keys[index], query.filter);
    return (isGrouped ? groupedAddresses(values[index]) : [values[index]]).map(addressText);
  }

  /** @param {string[]} keys @returns {Column[]} */
  #pathColumn(keys) {
    const ends = /** @type {const} */ (['source', 'destination']).map((end) => ({
      index: keys.findIndex((key) => [end, `ip${end}`, `ip6${end}`].includes(key)),
      fixed: this.#options.ends?.[end],
    }));
    if (ends.some(({ index, fixed }) => index < 0 && !fixed)) return [];
    return [viewColumn('', undefined, (/** @type {Flow} */ flow) => {
      const [source, destination] = ends.map(({ index, fixed = '' }) =>
        index < 0 ? hostOf(fixed).addresses : this.#valuesAt(flow, index)
      );
      return isIP(withoutSegment(source[0])) && isIP(destination[0]) &&
        element('a', { class: 'path', href: pathURL(pathEnd(source), pathEnd(destination)) }, 'Path');
    })];
  }
}
