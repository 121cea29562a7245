// @ts-check
// Typed requests to the REST API.

import { ask, ServerError } from '../server.js';

/** @typedef {Record<string, string | number | boolean | string[] | undefined>} Parameters */
/**
 * @typedef {{method?: string, body?: unknown, signal?: AbortSignal, patience?: number, onHeaders?: (headers: Headers)
 *   => void, isUnscoped?: boolean, headers?: Record<string, string>}} Options
 */

/** @type {(path: string, options?: Options) => Promise<any>} */
export const send = /** @type {any} */ (ask);

/**
 * Appends a query string. Empty parameters are omitted, and a list repeats its parameter.
 * @param {string} path @param {Parameters} parameters
 */
export function withQuery(path, parameters) {
  const pairs = Object.entries(parameters).flatMap(([name, value]) =>
    [value ?? ''].flat().map((item) => [name, String(item)])
  );
  const query = new URLSearchParams(pairs.filter(([, value]) => value !== '')).toString();
  return query ? `${path}?${query}` : path;
}

/** A scan of a large history can take this long. Unit: milliseconds. */
const scanTimeout = 90_000;
/** Lets the server refresh a large chart by scanning only its newest steps. */
const refreshable = { 'cache-control': 'max-age=60' };

/** @param {string} path @param {Parameters} [parameters] @param {AbortSignal} [signal] */
export const get = (path, parameters = {}, signal = undefined, isUnscoped = false) =>
  send(withQuery(path, parameters), {
    signal,
    isUnscoped,
    headers: path.startsWith('history/flows/') ? refreshable : undefined,
    patience: /^(history|fabric|setup|jobs?)\//.test(path) ? scanTimeout : undefined,
  });

/**
 * For what must be found outside the scope too.
 * @param {string} path @param {Parameters} [parameters] @param {AbortSignal} [signal]
 */
export const getUnscoped = (path, parameters = {}, signal = undefined) => get(path, parameters, signal, true);

/**
 * One page of an object that is keyed by name, and the number of its members on all pages.
 * @param {string} path @param {Parameters} parameters @param {AbortSignal} signal
 * @returns {Promise<{entries: [string, any][], total: number}>}
 */
export async function getPage(path, parameters, signal) {
  let total = 0;
  const onHeaders = (/** @type {Headers} */ headers) => {
    total = Number(headers.get('weir-count'));
  };
  const entries = Object.entries(await send(withQuery(path, parameters), { signal, onHeaders }));
  return { entries, total: Math.max(total, entries.length) };
}

/**
 * The result of a request, or null if the server responds with 404.
 * @template T @param {Promise<T>} request @returns {Promise<T | null>}
 */
export const unlessMissing = (request) =>
  request.catch((error) => {
    if (error instanceof ServerError && error.status === 404) return null;
    throw error;
  });

/**
 * The members of an object that is keyed by name, as rows.
 * @param {Record<string, object>} object @returns {any[]}
 */
export const namedRows = (object) => Object.entries(object).map(([name, body]) => ({ ...body, name }));
