// @ts-check
// The URL of each page. Links retain the scope, and the time range unless they have their own.

import { base } from '../server.js';
import { addressText } from './addresses.js';
import { withQuery } from './api.js';
import { withScope } from './scope.js';
import { range } from './time-range.js';

/** @typedef {{from?: string | number, to?: number}} Range */

/** @param {string} page @param {import('./api.js').Parameters} [query] @param {Range} [times] */
export const pageURL = (page, query = {}, times = range.query) =>
  new URL(withScope(withQuery(`html/${page}.html`, { ...query, ...times })), base).href;

/** Other data sources are those of a host ("2.1") or of a whole agent ("0"). @param {string | undefined} source */
export const isPort = (source) => /^[1-9]\d*$/.test(source ?? '');

/** @param {string} agent @param {Range} [times] */
export const switchURL = (agent, times) => pageURL('switch', { agent }, times);

/**
 * The page of a port, or of its switch if the data source is not a port.
 * @param {string} agent
 * @param {string} [ifindex]
 * @param {Range} [times]
 */
export const portURL = (agent, ifindex, times) =>
  isPort(ifindex) ? pageURL('port', { agent, ifindex }, times) : switchURL(agent, times);

/** @param {string} id @param {Range} [times] */
export const jobURL = (id, times) => pageURL('job', { id }, times);

/** That page chooses its own range. @param {string} id */
export const incidentURL = (id) => pageURL('incident', { id }, {});

/** @param {string} address */
export const hostURL = (address) => pageURL('host', { address: addressText(address) });

/** @param {string} source @param {string} destination @param {string} [filter] */
export const pathURL = (source, destination, filter) =>
  pageURL('path', { source: addressText(source), destination: addressText(destination), filter });

/** @param {string} agent @param {string} source @param {string} metric @param {Range} [times] */
export const metricURL = (agent, source, metric, times) =>
  pageURL('metrics', { metric: `${source}.${metric}`, statistic: 'max', agents: agent }, times);

/** A parameter of the current page. @param {string} name */
export const parameter = (name) => new URLSearchParams(location.search).get(name)?.trim() ?? '';
