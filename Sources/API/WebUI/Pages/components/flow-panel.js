// @ts-check
// Top flows as a stacked chart and a table.

import { counted, scaled } from '../format.js';
import { addressText, isIP, withoutSegment } from '../data/addresses.js';
import { shortKey } from '../data/flow-language.js';
import { isCount, isGroupable, isRate, symbolOf, topFlows, totalPoints, unknownShareMin } from '../data/flows.js';
import { groupedAddresses, hostOf, hostText, loadHosts, namesOf, pathEnd } from '../data/hosts.js';
import { loadNames } from '../data/names.js';
import { range } from '../data/time-range.js';
import { pathURL, portURL } from '../data/urls.js';
import { exported, numberColumn, table, viewColumn, wide, withBar } from './columns.js';
import { element, link, notice, render } from './elements.js';
import { hostLink, isHostKey, locationLinks, valueText } from './mentions.js';
import { caveats, RangeChart } from './range-chart.js';

/** @typedef {import('../data/flows.js').Flow} Flow */
/** @typedef {import('../data/flows.js').FlowResult} FlowResult */
/** @typedef {import('./columns.js').Column<Flow>} Column */
/** @typedef {'latest' | 'mean' | 'peak'} Rate */
/**
 * @typedef {object} Explorer The parts of the table that differ in the flow explorer.
 * @property {(key: string) => string} titleOf
 * @property {typeof valueText} valueText
 * @property {(keys: string[], index: number, flow: Flow, others: string[]) => import('./elements.js').Content} cell
 * @property {(keys: string[], hasLocation: boolean) => Column[]} columns
 */
/**
 * @typedef {object} Options
 * @property {string} label
 * @property {HTMLElement} table
 * @property {HTMLElement} [chart]
 * @property {string[]} [keyTitles]
 * @property {number} [limit] the number of rows that are shown at first
 * @property {() => Node | null} [empty]
 * @property {Explorer} [explorer]
 * @property {(result: FlowResult, charted: Flow[], redraw: () => void) => string | undefined} [omitsOther] if
 *   so, the filter to compare
 * @property {{source?: string, destination?: string}} [ends] the addresses that the filter fixes, for links to paths
 * @property {import('./range-chart.js').Subject} [subject] the counters that the chart also shows
 */

const colourCount = 8;
/** So many of the colours can go to lower rows whose peaks stand out. */
const spikeCountMax = 4;
/** A live table is ranked by the latest rates while one of them is this many times the largest mean. */
const surgeFactors = { begins: 2, lasts: 1.5 };
/** In a longer range, the reader is not looking for what happens now. Unit: milliseconds. */
const surgeRangeMax = 3_600_000;
/** Smaller sampling errors are not worth the reader's attention. */
const errorShownMin = 0.05;
/** A larger one is far from symmetric, and the number of samples says more. */
const errorShownMax = 0.6;
/** With a larger share of traffic at ports of unknown role, the upper bound of the total is too high to be useful. */
const boundedShareMax = 0.8;
const fallbackReasons = {
  history: 'counting each packet once needs the history',
  transit: 'the traffic matches only after the ports at which it enters',
};

/** @param {FlowResult['query']} query @returns {Rate[]} */
const ratesOf = (query) => isCount(query) ? ['mean'] : range.isLive ? ['latest', 'mean'] : ['mean', 'peak'];
/** @param {Flow[]} flows @param {Rate} rate */
const largest = (flows, rate) => Math.max(0, ...flows.map((flow) => flow[rate] ?? 0));

/**
 * The flows that a chart shows separately: the first ones, and those whose spikes would dominate it as "other".
 * @param {Flow[]} flows in the order of the table
 */
function prominent(flows) {
  const level = largest(flows.slice(0, colourCount), 'mean');
  const spikes = flows.filter((flow) => (flow.peak ?? 0) > surgeFactors.begins * level)
    .toSorted((a, b) => (b.peak ?? 0) - (a.peak ?? 0)).slice(0, spikeCountMax);
  const chosen = [...new Set([...spikes, ...flows])].slice(0, colourCount);
  return flows.filter((flow) => chosen.includes(flow));
}

/** @param {number} error relative @returns {string} empty if it is small */
export const errorText = (error) => error >= errorShownMin ? ` ±${Math.round(100 * error)} %` : '';

/** @param {FlowResult} result @returns {string} empty if the rows add up to the total of each packet once */
export function aggregationNote(result) {
  const overlap = result.whole && 'A packet counts in each row whose value it has on its way, so rows overlap. ' +
      `The mean total is ${scaled(result.totalMean, symbolOf(result.query))}.`;
  return [overlap, countingNote(result)].filter(Boolean).join(' ');
}

/**
 * Why the rates are not those of each packet once; empty if they are, or if the user chose so.
 * @param {FlowResult} result
 */
function countingNote(
  { query, mode, flows, totalMean: total, fallback, isLowerBound, unknownShare = 0, truncated, meanRange },
) {
  const format = (/** @type {number} */ rate) => scaled(rate, symbolOf(query));
  if (flows.length === 0) return '';
  const location = mode === 'agent' ? 'switch' : 'port';
  if (fallback) return `Each flow is measured at its busiest ${location}, because ${fallbackReasons[fallback]}.`;
  if (meanRange) {
    const [low, high] = meanRange.map((bound) => format(bound));
    return `Some packets may count twice, as after NAT. The mean total is between ${low} and ${high}.`;
  }
  if (!isLowerBound || unknownShare < unknownShareMin) return '';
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
const totalLoader = ({ query, mode }, filter = query.filter) => async (interval, signal) => {
  const timeline = await topFlows({ ...query, mode, filter, ...interval, count: 1 }, signal);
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
  /** The column by which rows are ranked and coloured. @type {Rate} */
  #ranking = 'mean';
  #isRankedByUser = false;
  #redraw = () => {};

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
    const surgeFactor = this.#ranking === 'latest' ? surgeFactors.lasts : surgeFactors.begins;
    const isSurging = range.length <= surgeRangeMax &&
      largest(result.flows, 'latest') > surgeFactor * largest(result.flows, 'mean');
    const rates = ratesOf(result.query), hasLatest = rates.includes('latest');
    if (!rates.includes(this.#ranking)) this.#ranking = 'mean';
    const automatic = hasLatest && isSurging ? 'latest' : 'mean';
    if (!this.#isRankedByUser && this.#ranking !== automatic) {
      this.#ranking = automatic;
      this.#built = null;
    }
    const draw = () => {
      const flows = result.flows.toSorted((a, b) => (b[this.#ranking] ?? -1) - (a[this.#ranking] ?? -1));
      const charted = this.#isRankedByUser ? flows.slice(0, colourCount) : prominent(flows);
      const part = this.#options.omitsOther?.(result, charted, draw);
      this.#assignColours(charted);
      // The live results of functions cannot be combined across ports, so an alert watches each.
      const mode = isRate(result.query) ? result.mode : 'max';
      this.#chart?.show(result, [...this.#series(result, keys, part !== undefined), ...overlays], {
        part,
        flows: { ...result.query, mode },
        ...this.#options.subject,
      }, result.isRecorded && result.other ? totalLoader(result, part) : undefined);
      return flows;
    };
    this.#redraw = draw;
    // The first chart does not wait for names.
    if (!this.#built) draw();
    const addresses = result.flows.flatMap((flow) => flow.values.filter((_, index) => isHostKey(keys[index])));
    const agents = result.flows.flatMap(
      (flow) => [this.#options.explorer && flow.agent, flow.values[keys.indexOf('agent')]],
    );
    await Promise.all([loadHosts(addresses), loadNames(agents)]);
    if (result !== this.#result) return;
    const flows = draw();
    this.#largest = Math.max(largest(flows, 'mean'), hasLatest ? largest(flows, 'latest') : 0);
    this.#table(keys, result, rates).show(flows);
    const recording = result.isRecorded
      ? caveats(result)
      : 'The history is disabled, so counting began when this page was opened.';
    render(this.#note, [aggregationNote(result), recording].filter(Boolean).join(' '));
  }

  /** The CSS class with the colour of a flow. @param {Flow} flow */
  colourOf(flow) {
    return this.#colours.has(flow.key) ? `c${this.#colours.get(flow.key)}` : 'other';
  }

  /** Flows retain their colours when their order changes. @param {Flow[]} flows */
  #assignColours(flows) {
    const chosen = flows.map((flow) => flow.key);
    this.#colours = new Map([...this.#colours].filter(([key]) => chosen.includes(key)));
    const free = [...Array(colourCount).keys()].filter((slot) => ![...this.#colours.values()].includes(slot));
    chosen.filter((key) => !this.#colours.has(key)).forEach((key, index) => this.#colours.set(key, free[index]));
  }

  /** @param {FlowResult} result @param {string[]} keys @param {boolean} isOmitted whether other flows are */
  #series(result, keys, isOmitted) {
    const { flows, other, whole, isRecorded } = result;
    // Rows that overlap have no sum, nor have the results of functions such as `avg:bytes`.
    const hasSum = !whole && (other || !isRecorded);
    const kind = hasSum ? 'area' : 'line', rest = flows.filter((flow) => !this.#colours.has(flow.key));
    const textOf = this.#options.explorer?.valueText ?? valueText;
    const series = flows.filter((flow) => this.#colours.has(flow.key)).map((flow) => ({
      label: flow.values.map((value, index) => isHostKey(keys[index]) ? hostText(value) : textOf(keys[index], value))
        .join(' · ') || 'total',
      kind,
      colour: `--${this.colourOf(flow)}`,
      values: flow.points,
    })).sort((a, b) => a.colour.localeCompare(b.colour));
    if (whole) return [{ label: 'total', kind: 'area', colour: '--band', values: whole.points }, ...series];
    const values = totalPoints({ ...result, flows: rest });
    return values.some(Boolean) ? [...series, { label: 'other', kind, colour: '--other', values, isOmitted }] : series;
  }

  /**
   * The table is built again when its columns change.
   * @param {string[]} keys @param {FlowResult} result @param {Rate[]} rates
   */
  #table(keys, { query, flows }, rates) {
    // A sum over ports has no location.
    const hasLocation = flows.some((flow) => flow.agent);
    const { label, limit = 10, empty, explorer } = this.#options,
      titles = query.keys.map((key) => explorer?.titleOf(key));
    const signature = JSON.stringify([query.keys, titles, query.unit, query.dropped, rates, hasLocation]);
    if (this.#built?.signature === signature) return this.#built.table;
    /** @param {{column: number, isDescending: boolean}} sort */
    const onSort = ({ column, isDescending }) => {
      this.#isRankedByUser = true;
      if (isDescending) this.#ranking = rates[column - keys.length] ?? this.#ranking;
      this.#redraw();
    };
    const columns = [
      ...keys.map((_, index) => this.#keyColumn(keys, index, query.keys)),
      ...rates.map((rate) => this.#rateColumn(rate, query)),
      exported(numberColumn('Relative error', (flow) => flow.error)),
      exported(numberColumn('Samples', (flow) => flow.samples)),
      ...explorer?.columns(query.keys, hasLocation) ?? [],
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
        onSort,
        sort: { column: keys.length + rates.indexOf(this.#ranking), isDescending: true },
        key: (flow) => flow.key,
        empty: empty ?? (() => notice('No packets were sampled in this time range.')),
      }),
    };
    return this.#built.table;
  }

  /** @param {string[]} keys @param {number} index @param {string[]} queried the keys in full @returns {Column} */
  #keyColumn(keys, index, queried) {
    const key = keys[index], { explorer } = this.#options;
    /** @param {Flow} flow */
    const view = (flow) => {
      const value = flow.values[index], agent = flow.values[keys.indexOf('agent')];
      const others = this.#valuesAt(flow, index).slice(1);
      if (explorer) return explorer.cell(queried, index, flow, others);
      if (isHostKey(key)) return hostLink(value, others);
      if (key === 'agent') return locationLinks({ agent });
      const isPortKey = agent && /^(inputifindex|outputifindex|datasource)$/.test(key);
      return link(valueText(key, value), isPortKey ? portURL(agent, value) : null);
    };
    const column = viewColumn(
      key,
      (/** @type {Flow} */ flow) => this.#valuesAt(flow, index).join(' '),
      (flow) => [
        index === 0 && this.#chart !== undefined && element('span', { class: `swatch ${this.colourOf(flow)}` }),
        ...[view(flow)].flat(),
      ],
    );
    if (explorer) return { ...column, title: explorer.titleOf(queried[index]), csvTitle: key };
    return index < 2 ? column : wide(column);
  }

  /** Phones show only the rate that ranks the rows. @param {Rate} rate @param {FlowResult['query']} query */
  #rateColumn(rate, query) {
    // A count includes only what was sampled.
    const isLowerBound = () => this.#result?.isLowerBound || isCount(query);
    /** @param {number | null} value */
    const format = (value) => `${isLowerBound() && value ? '≥ ' : ''}${this.format(value)}`;
    /** @param {Flow} flow */
    const error = ({ error, samples }) =>
      error && error >= errorShownMin
        ? element('small', {
          class: 'muted',
          title: `Sampling error (95 % confidence) from ${counted(samples, 'sample')}`,
        }, error < errorShownMax ? errorText(error) : ` (${counted(samples, 'sample')})`)
        : null;
    /** A percentile or another statistic that the samples do not support. @param {Flow} flow */
    const unsupported = ({ upperBound, samples }) =>
      element(
        'small',
        { class: 'muted', title: counted(samples, 'sample') },
        ` (too few samples${upperBound ? `; below ${this.format(upperBound)}` : ''})`,
      );
    const title = isCount(query) ? 'Count' : rate[0].toUpperCase() + rate.slice(1);
    const plain = numberColumn(title, (/** @type {Flow} */ flow) => flow[rate], format, symbolOf(query));
    /** @param {Flow} flow */
    const margin = (flow) =>
      rate === 'peak'
        ? element('small', { class: 'muted' }, errorText(flow.peakError))
        : rate === 'mean' && (flow.upperBound === undefined ? error(flow) : unsupported(flow));
    /** @type {Column} */
    const painted = { ...plain, paint: (cell, flow) => render(cell, format(flow[rate]), margin(flow)) };
    const column = rate === 'peak' ? painted : withBar(painted, (flow) => (flow[rate] ?? 0) / this.#largest);
    return rate === this.#ranking ? column : wide(column);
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
