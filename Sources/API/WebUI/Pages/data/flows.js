// @ts-check
// Top flows over the current time range: from the history, or measured from now on if that is disabled.

import { segment, ServerError } from '../server.js';
import { isIPv6 } from './addresses.js';
import {
  allOf,
  expandFilter,
  expandKey,
  resolveNames,
  rethrowForUser,
  shortKey,
  splitValues,
  unitOf,
} from './flow-language.js';
import { historyPath, queryHistory } from './history.js';
import { hostOf, namesOf } from './hosts.js';
import { liveFlows } from './live-flows.js';

/** @typedef {import('./history.js').Points} Points */
/**
 * @typedef {{keys: string[], agents?: string, filter?: string, unit?: string, mode?: string, dropped?: boolean, count?:
 *   number}} FlowQuery
 */
/**
 * @typedef {object} Flow
 * @property {string} key
 * @property {string[]} values one for each key of the query
 * @property {number | null} mean in the query's unit, as are `latest`, `peak` and `points`
 * @property {number | null} latest
 * @property {number | null} peak
 * @property {Points} points
 * @property {number | null} [error] relative, with 95 % confidence
 * @property {number} [total] of the query's value, over the range
 * @property {number} [samples]
 * @property {string[][]} [merged] the values of each flow that `byHost` has added up in this one
 * @property {string} [agent]
 * @property {string} [dataSource]
 */
/**
 * @typedef {object} Aggregation
 * @property {string} mode the `aggMode` that was used
 * @property {number} [unknownShare] with `dedup`: the share of the traffic at ports of unknown role
 * @property {'keys' | 'history' | 'release' | 'transit'} [fallback] why the mode is `max` instead of `dedup`
 * @property {boolean} isLowerBound whether the true rates may be much higher
 */
/**
 * @typedef {import('./history.js').Timeline & Aggregation & {query: FlowQuery, flows: Flow[], other: Points | null,
 *   otherMean: number, isRecorded: boolean}} FlowResult
 */

/** It occurs in no address or number. */
const separator = '\t';
/** `latest` is the mean of the steps in this many milliseconds. */
const latestLength = 30_000;
/** A smaller share of traffic at ports of unknown role is less than the usual sampling error. */
export const unknownShareMin = 0.05;
/**
 * The keys that an edge port sees as every later port does. Others change along the path, or only some agents report
 * them.
 */
const endToEndKey =
  /\b(ip6?(source|destination|protocol|nexthdr|tos|dscp|dscpname)|(tcp|udp|sctp)(source|destination)port|tcpflags|icmp6?(type|code)|ibbt\w+|dns\w+)(?![\w.])/;

/** The flow definition of a query. @param {FlowQuery} query */
export function definitionOf({ keys, filter, unit, dropped }) {
  return {
    keys: keys.map(expandKey).join(',') || undefined,
    value: unitOf(unit).value,
    filter: expandFilter(filter ?? '') || undefined,
    dropped: dropped || undefined,
  };
}

/** A function such as `avg:bytes` has a result instead of a rate. @param {FlowQuery} query */
export const isRate = (query) => !/^(avg|min|max|last|count|p[\d.]+):/.test(unitOf(query.unit).value);

/** Agents limit the rate of notifications, so it is not that of drops. @param {FlowQuery | undefined} query */
export const symbolOf = (query) =>
  query?.dropped && query.unit === 'frames' ? 'notifications/s' : unitOf(query?.unit).symbol;

/**
 * The query's aggregation mode. By default each packet is counted once, unless that would hide what the query selects.
 * @param {FlowQuery} query
 */
export function modeOf(query) {
  if (query.mode) return query.mode;
  // A packet is dropped only once.
  if (query.dropped) return 'sum';
  const { value, filter = '' } = definitionOf(query);
  const filtered = filter.split(/[&|()]/).map((term) => term.replace(/[=~].*/s, '')).filter((key) => /\w/.test(key));
  return /^(bytes|frames|bps|fps)$/.test(value) &&
      [...query.keys.map(expandKey), ...filtered].every((key) => endToEndKey.test(key))
    ? 'dedup'
    : 'max';
}

/** @param {FlowQuery} query @returns {[string, import('./api.js').Parameters]} */
const request = (query) => [`flows/${segment(query.agents ?? 'ALL')}`, {
  ...definitionOf(query),
  aggMode: modeOf(query),
  n: query.count ?? 30,
}];

/** @param {FlowQuery} query */
export const flowsPath = (query) => historyPath(...request(query));

/** @param {FlowQuery} query @param {AbortSignal} signal @returns {Promise<FlowResult>} */
export async function topFlows(query, signal) {
  await resolveNames(query.filter ?? '', signal);
  return withFallback(query, signal).catch((error) => rethrowForUser(error, query.filter ?? ''));
}

/** @param {FlowQuery} query @param {AbortSignal} signal @returns {Promise<FlowResult>} */
async function withFallback(query, signal) {
  const mode = modeOf(query);
  if (mode !== 'dedup') {
    return await aggregated(query, mode, signal, !query.mode && mode === 'max' ? 'keys' : undefined);
  }
  try {
    const result = await aggregated(query, mode, signal);
    // No edge port sees the outer addresses of a tunnel that a switch adds.
    return query.mode || result.fallback || result.flows.length > 0
      ? result
      : await aggregated(query, 'max', signal, 'transit');
  } catch (error) {
    if (!(error instanceof ServerError && error.status === 503 && error.message.includes('earlier release'))) {
      throw error;
    }
    return await aggregated(query, 'max', signal, 'release');
  }
}

/**
 * @param {FlowQuery} query
 * @param {string} mode
 * @param {AbortSignal} signal
 * @param {Aggregation['fallback']} [fallback]
 * @returns {Promise<FlowResult>}
 */
async function aggregated(query, mode, signal, fallback) {
  const [path, parameters] = request({ ...query, mode });
  const recorded = await queryHistory(path, { ...parameters, fs: separator }, signal);
  // Port roles are inferred from the history.
  if (!recorded && mode === 'dedup') return await aggregated(query, 'max', signal, 'history');
  const response = recorded ??
    await liveFlows({ ...definitionOf(query), fs: separator }, query.agents ?? 'ALL', mode, signal);
  const { scale } = unitOf(query.unit);
  /** @param {Points} points */
  const scaled = (points) =>
    points.slice(0, response.times.length).map((point) => point === null ? null : scale * point);
  /** @param {any} flow @returns {Flow} */
  const converted = (flow) => {
    const points = scaled(flow.points), mean = isRate(query) || !recorded ? flow.rate : flow.total;
    const recent = points.slice(recorded ? -Math.ceil(latestLength / response.step) : -1).filter((point) =>
      point !== null
    );
    const known = points.filter((point) => point !== null);
    return {
      ...flow,
      points,
      values: splitValues(flow.key, separator, query.keys.length),
      mean: mean === null ? null : scale * mean,
      latest: recent.length > 0 ? recent.reduce((sum, point) => sum + point) / recent.length : null,
      peak: known.length > 0 ? Math.max(...known) : null,
    };
  };
  const other = isRate(query) && response.other ? scaled(response.other.points) : null;
  const isUncounted = fallback ? fallback !== 'keys' : response.unknownShare >= unknownShareMin;
  const isLowerBound = isRate(query) && (isUncounted || response.lostShare >= unknownShareMin);
  return {
    ...response,
    query,
    mode,
    fallback,
    isLowerBound,
    flows: response.flows.map(converted),
    other,
    otherMean: scale * (response.other?.rate ?? 0),
    isRecorded: Boolean(recorded),
  };
}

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
export const isWholeHostKey = (key) => ['source', 'destination'].includes(shortKey(key));

/**
 * Equal for flows that differ only in which addresses of their hosts they use.
 * @param {string[]} keys
 * @param {string[]} values
 */
export const hostIdentity = (keys, values) =>
  values.map((value, index) => isWholeHostKey(keys[index]) ? `${hostOf(value).id} ${namesOf(value)}` : value).join(
    separator,
  );

/**
 * Adds up the flows of each host's addresses, as far as `loadHosts` has them.
 * @param {FlowResult} result
 * @returns {FlowResult}
 */
export function byHost(result) {
  if (!isRate(result.query)) return result;
  /** @param {(number | null | undefined)[]} values */
  const sum = (values) =>
    values.some((value) => typeof value === 'number')
      ? values.map((value) => value ?? 0).reduce((a, b) => a + b)
      : null;
  const flows = [...Map.groupBy(result.flows, (flow) => hostIdentity(result.query.keys, flow.values))].map(
    ([key, members]) => {
      if (members.length === 1) return { ...members[0], key };
      const total = (/** @type {'mean' | 'latest' | 'samples' | 'total'} */ member) =>
        sum(members.map((flow) => flow[member]));
      const points = members[0].points.map((_, index) => sum(members.map((flow) => flow.points[index]))),
        mean = total('mean');
      return {
        ...members[0],
        key,
        points,
        mean,
        latest: total('latest'),
        samples: total('samples') ?? undefined,
        total: total('total') ?? undefined,
        values: (members.find((flow) => !flow.values.some(isIPv6)) ?? members[0]).values,
        merged: members.map((flow) => flow.values),
        peak: Math.max(...points.map((point) => point ?? 0)),
        error: mean && Math.hypot(...members.map((flow) => (flow.error ?? 0) * (flow.mean ?? 0))) / mean,
      };
    },
  );
  return { ...result, flows };
}
