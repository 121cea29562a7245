// @ts-check
// Top flows over the current time range: from the history, or measured from now on if that is disabled.

import { segment, ServerError } from '../server.js';
import { isIP } from './addresses.js';
import {
  allOf,
  comparisonsOf,
  innerKey,
  keyAt,
  loadTranslation,
  shortKey,
  splitValues,
  translated,
  unitOf,
} from './flow-language.js';
import { historyPath, queryHistory, representativeSteps } from './history.js';
import { liveFlows } from './live-flows.js';
import { notablePointError, peakOf, totalOf, withSupportedStep } from './point-error.js';
import { labelsOf } from './scope.js';
import { range as timeRange } from './time-range.js';

/** @typedef {import('./history.js').Points} Points */
/**
 * @typedef {{keys: string[], agents?: string, filter?: string, unit?: string, mode?: string, dropped?: boolean, count?:
 *   number, byHost?: boolean, isInner?: boolean, hasOneStep?: boolean, hasFewSteps?: boolean,
 *   from?: number, to?: number, endpoint?: string, overlap?: string}} FlowQuery
 *   It may also have label selectors, such as `label.site`.
 */
/**
 * @typedef {object} Flow
 * @property {string} key
 * @property {string[]} values one for each key of the query
 * @property {number | null} mean in the query's unit, as are `latest`, `peak` and `points`
 * @property {number | null} latest
 * @property {number | null} peak
 * @property {number} peakError relative
 * @property {Points} points
 * @property {number | null} [error] relative, with 95 % confidence
 * @property {number} [total] of the query's value, over the range
 * @property {number | null} [upperBound] present if the samples are too few for the query's statistic
 * @property {number} [samples]
 * @property {string} [agent]
 * @property {string} [dataSource]
 */
/**
 * @typedef {object} Aggregation
 * @property {string} mode the `aggMode` that was used
 * @property {number} [unknownShare] with `dedup`: the share of the traffic at ports of unknown role
 * @property {'history' | 'transit'} [fallback] why each flow is measured at only one port or switch
 * @property {number[]} [meanRange] the bounds of the mean total, if the true rates may be much lower
 * @property {boolean} isLowerBound whether the true rates may be much higher
 */
/**
 * @typedef {import('./history.js').Timeline & Aggregation & {query: FlowQuery, flows: Flow[], other: Points | null,
 *   otherMean: number, totalMean: number, totalError: number, whole?: Flow, isRecorded: boolean}} FlowResult
 *   It has `whole`, the total, only if a packet can be in several rows.
 */

/** It occurs in no address or number. */
const separator = '\t';
/** `latest` is the mean of the steps in this many milliseconds. */
const latestLength = 30_000;
/** A smaller share of traffic at ports of unknown role is less than the usual sampling error. */
export const unknownShareMin = 0.05;

/** The flow definition of a query. @param {FlowQuery} query */
export function definitionOf({ keys, filter, unit, dropped, byHost = true, isInner }) {
  /** @param {string} key */
  const typed = (key) => {
    const name = isInner ? innerKey(key) : keyAt(key, 'host');
    return byHost && isGroupable(key, filter)
      ? name
      : name.replace(/^(host|guest)?(source|destination)(?=(\.inner)?$)/, '$&address');
  };
  return {
    keys: keys.map(typed).join(',') || undefined,
    value: unitOf(unit).value,
    filter: translated(filter ?? '') || undefined,
    dropped: dropped || undefined,
  };
}

/** A function such as `avg:bytes` has a result instead of a rate. @param {FlowQuery} query */
export const isRate = (query) => !/^(avg|min|max|last|count|p[\d.]+):/.test(unitOf(query.unit).value);

/** Whether its value is a number of distinct values. @param {{unit?: string}} query */
export const isCount = (query) => unitOf(query.unit).value.startsWith('count:');

/** Agents limit the rate of notifications, so it is not that of drops. @param {FlowQuery | undefined} query */
export const symbolOf = (query) =>
  query?.dropped && query.unit === 'frames' ? 'notifications/s' : unitOf(query?.unit).symbol;

/** From this length on, the server chooses the step, so that it can read summaries. Unit: milliseconds. */
const summarizedLengthMin = 12 * 3_600_000;

/** For a table without a chart: fewer points need fewer samples. */
function fewSteps() {
  const step = 3 * timeRange.step, { from } = timeRange.parameters;
  return timeRange.isLive && typeof from === 'number' ? { step, from: from - from % step } : { step };
}

/** @param {FlowQuery} query @returns {[string, import('./api.js').Parameters]} */
export const request = (query) => [`flows/${segment(query.agents ?? 'ALL')}`, {
  ...definitionOf(query),
  ...labelsOf(query),
  aggMode: query.mode || undefined,
  n: query.count ?? 30,
  endpoint: query.endpoint,
  overlap: query.overlap,
  ...(query.hasFewSteps && fewSteps()),
  ...(timeRange.length >= summarizedLengthMin && { step: '' }),
  // A live range is somewhat longer than its length.
  ...(query.hasOneStep && { step: 2 * timeRange.length }),
  ...(query.to && { from: query.from, to: query.to }),
}];

/** @param {FlowQuery} query */
export const flowsPath = (query) => historyPath(...request(query));

/** @param {FlowQuery} query @param {AbortSignal} signal @returns {Promise<FlowResult>} */
export async function topFlows(query, signal) {
  await loadTranslation(query.filter, signal);
  return aggregated({ ...query, byHost: true }, signal).catch(rethrowWithoutPosition);
}

/** The position in an error is that in the translated text, which the user has not seen. @param {Error} error */
function rethrowWithoutPosition(error) {
  if (error instanceof ServerError && error.details.code === 'invalid_expression') {
    const { member, problem } = error.details;
    if (problem && (member === 'keys' || member === 'filter')) error.message = `${member}: ${problem}`;
  }
  return Promise.reject(error);
}

/**
 * Without the history, the roles of ports are unknown, and only notifications of drops can be added.
 * @param {FlowQuery} query
 */
function liveMode(query) {
  const mode = query.mode || (query.dropped ? 'sum' : 'max');
  return ['dedup', 'direction'].includes(mode) || mode === 'sum' && isCount(query) ? 'max' : mode;
}

/** @param {FlowQuery} query @param {AbortSignal} signal @returns {Promise<FlowResult>} */
async function aggregated(query, signal) {
  const [path, parameters] = request(query);
  const recorded = await queryHistory(path, { ...parameters, fs: separator }, signal);
  const mode = recorded?.aggMode ?? liveMode(query);
  const isReplaced = mode !== query.mode && ['max', 'agent'].includes(mode);
  const fallback = isReplaced ? recorded ? 'transit' : 'history' : undefined;
  const response = recorded ? withSupportedStep(recorded) : await liveFlows(
    { ...definitionOf({ ...query, byHost: false }), fs: separator },
    query.agents ?? 'ALL',
    mode,
    signal,
  );
  const { scale } = unitOf(query.unit);
  const isShown = representativeSteps(response);
  /** @param {Points} points */
  const scaled = (points) =>
    points.slice(0, isShown.length).map((point, index) => point !== null && isShown[index] ? scale * point : null);
  /** @param {any} flow @returns {Flow} */
  const converted = (flow) => {
    const points = scaled(flow.points), value = isRate(query) || !recorded ? flow.rate : flow.total;
    const mean = value === null ? null : scale * value;
    const recent = points.slice(recorded ? -Math.ceil(latestLength / response.step) : -1).filter((point) =>
      point !== null
    );
    const peak = peakOf(points, mean, isRate(query) ? flow.error : null);
    return {
      ...flow,
      points,
      values: splitValues(flow.key ?? '', separator, query.keys.length),
      mean,
      latest: recent.length > 0 ? recent.reduce((sum, point) => sum + point) / recent.length : null,
      peak: peak.rate,
      peakError: peak.error,
    };
  };
  const other = isRate(query) && response.other ? scaled(response.other.points) : null;
  const { total, error: totalError } = totalOf(response);
  /** @type {number[] | undefined} */
  const wideRange = response.range?.[0] < (1 - unknownShareMin) * total ? response.range : undefined;
  const hasUpperBound = response.range?.[1] !== null;
  const meanRange = hasUpperBound ? wideRange?.map((bound) => scale * bound / response.recordedSeconds) : undefined;
  const isUncounted = !hasUpperBound || Boolean(fallback) || response.unknownShare >= unknownShareMin;
  const mayBeTooLow = isUncounted || response.lostShare >= unknownShareMin;
  const isLowerBound = isRate(query) && mayBeTooLow && !wideRange;
  /** @type {Flow[]} */
  const flows = response.flows.map(converted);
  const whole = response.whole ? converted(response.whole) : undefined;
  const otherMean = scale * (response.other?.rate ?? 0);
  const hasSilentAgent = response.agentGaps?.some((/** @type {{to: number}} */ gap) =>
    gap.to >= response.to - latestLength
  );
  return {
    ...response,
    query,
    mode,
    fallback,
    isLowerBound,
    meanRange,
    flows: hasSilentAgent || response.oneIn > 1 ? flows.map(withUnknownSilence) : flows,
    other,
    pointError: notablePointError(response),
    otherMean,
    whole,
    totalMean: whole?.mean ?? flows.reduce((sum, flow) => sum + (flow.mean ?? 0), otherMean),
    totalError,
    isRecorded: Boolean(recorded),
  };
}

/**
 * Without its switch, or in downsampled data, a flow that has no recent samples may or may not have ended.
 * @param {Flow} flow
 */
export const withUnknownSilence = (flow) => ({ ...flow, latest: flow.latest || null });

/** The total in each step. @param {FlowResult} result @returns {Points} */
export const totalPoints = ({ flows, other, whole }) =>
  whole?.points ?? other?.map((rest, index) => {
    const known = [rest, ...flows.map((flow) => flow.points[index])].filter((point) => point !== null);
    return known.length > 0 ? known.reduce((sum, point) => sum + point) : null;
  }) ?? [];

/**
 * The result of the first query that has samples, or else that of the first query.
 * @param {FlowQuery[]} queries @param {AbortSignal} signal
 */
export async function firstWithSamples(queries, signal) {
  const results = [];
  for (const query of queries) {
    const result = await topFlows(query, signal);
    if (result.flows.length > 0) return result;
    results.push(result);
  }
  return results[0];
}

/**
 * The flows through switches of which each packet passes one. Reading only their samples is exact where a query of all
 * agents would be downsampled. Ingress and egress samples are alternatives, because a switch that takes both sees each
 * packet twice.
 * @param {string[]} agents @param {FlowQuery} query @param {AbortSignal} signal
 */
export const flowsThrough = (agents, query, signal) =>
  firstWithSamples(
    ['null:direction:ingress=ingress', 'direction=egress']
      .map((direction) => ({
        ...query,
        agents: [...new Set(agents)].join(';'),
        mode: 'sum',
        filter: allOf(query.filter, direction),
      })),
    signal,
  );

/** Whether a key stands for a host with all its addresses, unlike `ipsource`. @param {string} key */
export const isWholeHostKey = (key) => /^(host|guest)?(source|destination)(\.inner)?$/.test(key);

/**
 * Whether a key can stand for hosts. Their primary addresses would contradict a filter for IPv6 or for one address.
 * @param {string} key
 * @param {string} [filter]
 */
export function isGroupable(key, filter = '') {
  if (!isWholeHostKey(key)) return false;
  const selections = comparisonsOf(translated(filter)).filter(({ excludes }) => !excludes);
  /** @param {RegExp} keys */
  const selectionsOf = (keys) => selections.filter((one) => keys.test(one.key));
  const hasIPv4 = selectionsOf(/\bip(source|destination)\b/).length > 0;
  const isForIPv6 = selectionsOf(/\bip6(source|destination)\b/).length > 0 && !hasIPv4;
  const selected = selectionsOf(new RegExp(`\\bip6?${shortKey(key)}$`));
  const isForOneAddress = selected.length === 1 && isIP(selected[0].values);
  return !isForIPv6 && !isForOneAddress;
}
