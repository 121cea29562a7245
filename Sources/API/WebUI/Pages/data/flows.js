// @ts-check
// Top flows over the current time range: from the history, or measured from now on if that is disabled.

import {segment} from '../server.js';
import {allOf, expandFilter, expandKey, splitValues, unitOf} from './flow-language.js';
import {historyPath, queryHistory} from './history.js';
import {liveFlows} from './live-flows.js';

/** @typedef {import('./history.js').Points} Points */
/** @typedef {{keys: string[], agents?: string, filter?: string, unit?: string, mode?: string, dropped?: boolean, count?: number}} FlowQuery */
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
 * @property {string} [agent]
 * @property {string} [dataSource]
 */
/** @typedef {import('./history.js').Timeline & {query: FlowQuery, flows: Flow[], other: Points | null, isRecorded: boolean}} FlowResult */

/** It occurs in no address or number. */
const separator = '\t';
/** `latest` is the mean of the steps in this many milliseconds. */
const latestLength = 30_000;

/** The flow definition of a query. @param {FlowQuery} query */
export function definitionOf({keys, filter, unit, dropped}) {
  return {
    keys: keys.map(expandKey).join(',') || undefined, value: unitOf(unit).value, filter: expandFilter(filter ?? '') || undefined,
    dropped: dropped || undefined,
  };
}

/** @param {FlowQuery} query @returns {[string, import('./api.js').Parameters]} */
const request = query => [`flows/${segment(query.agents ?? 'ALL')}`, {...definitionOf(query), aggMode: query.mode, n: query.count ?? 30}];

/** @param {FlowQuery} query */
export const flowsPath = query => historyPath(...request(query));

/** @param {FlowQuery} query @param {AbortSignal} signal @returns {Promise<FlowResult>} */
export async function topFlows(query, signal) {
  const [path, parameters] = request(query);
  const recorded = await queryHistory(path, {...parameters, fs: separator}, signal);
  const response = recorded ?? await liveFlows({...definitionOf(query), fs: separator}, query.agents ?? 'ALL', query.mode, signal);
  const {scale, value} = unitOf(query.unit);
  // A function such as `avg:bytes` has a result instead of a rate.
  const isRate = !/^(avg|min|max|last|count):/.test(value);
  /** @param {Points} points */
  const scaled = points => points.slice(0, response.times.length).map(point => point === null ? null : scale * point);
  /** @param {any} flow @returns {Flow} */
  const converted = flow => {
    const points = scaled(flow.points), mean = isRate || !recorded ? flow.rate : flow.total;
    const recent = points.slice(recorded ? -Math.ceil(latestLength / response.step) : -1).filter(point => point !== null);
    const known = points.filter(point => point !== null);
    return {
      ...flow, points, values: splitValues(flow.key, separator, query.keys.length), mean: mean === null ? null : scale * mean,
      latest: recent.length > 0 ? recent.reduce((sum, point) => sum + point) / recent.length : null,
      peak: known.length > 0 ? Math.max(...known) : null,
    };
  };
  const other = isRate && response.other ? scaled(response.other.points) : null;
  return {...response, query, flows: response.flows.map(converted), other, isRecorded: Boolean(recorded)};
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
 * The flows through switches of which each packet passes one. Reading only their samples is exact where a query of all agents would
 * be downsampled. Ingress and egress samples are alternatives, because a switch that takes both sees each packet twice.
 * @param {string[]} agents @param {FlowQuery} query @param {AbortSignal} signal
 */
export const flowsThrough = (agents, query, signal) => firstWithSamples(['null:direction:ingress=ingress', 'direction=egress']
  .map(direction => ({...query, agents: [...new Set(agents)].join(';'), mode: 'sum', filter: allOf(query.filter, direction)})), signal);
