// The REST API as the pages use it: relative to the folder above the page, so that any path prefix in front of it works.

import {scopedRequest} from './data/scope.js';
import {recordWarnings} from './data/warnings.js';

/** Where the server's paths begin: pages lie in one folder below it (html/ or api/). */
export const base = new URL('..', location.href);

const patienceMilliseconds = 15_000;

export class ServerError extends Error {
  /** `body`: the JSON of the error response, if it has any. `details`: the error's `code` and its parameters. */
  constructor(status, message, body, details = /** @type {Record<string, unknown>} */ ({})) {
    super(message);
    this.status = status;
    this.body = body;
    this.details = details;
  }
}

/** Told about every answer: `{status, shards: 'held/all' or null, warming: number}`; and about every failure: the error. */
export const listeners = {answer: () => {}, failure: () => {}};

/** Encoded for one segment of a path; `,`, `;` and `:` have a meaning there and stay. */
export const segment = text => encodeURIComponent(text).replace(/%2C/g, ',').replace(/%3B/g, ';').replace(/%3A/g, ':');

/** Who is logged in, as /session/json reports it; null if that is unknown. */
export const session = fetch(new URL('session/json', base), {cache: 'no-store', headers: {'x-requested-with': 'weir'}})
  .then(response => response.ok ? response.json() : null).catch(() => null);

/** The login page, which leads back to this one. */
export const loginAddress = () => new URL(`html/login.html?${new URLSearchParams({next: location.href.slice(base.href.length)})}`, base).href;

/** `fetch` of a path. */
export async function request(path, options) {
  const response = await fetch(new URL(path, base),
    {...options, cache: 'no-store', headers: {...options.headers, 'x-requested-with': 'weir'}});
  // The session has ended, or an anonymous reader tries to change something.
  if (response.status === 401) location.assign(loginAddress());
  return response;
}

/** An answer's JSON, or null for an answer without content. `path` has no leading slash. `onHeaders` gets the response headers. */
export async function ask(path, {method = 'GET', body, signal, patience = patienceMilliseconds, headers, onHeaders, isUnscoped} = {}) {
  const limit = AbortSignal.timeout(patience);
  let response, text;
  try {
    response = await request(isUnscoped ? path : scopedRequest(path), {
      method, body: body === undefined ? undefined : JSON.stringify(body),
      headers: body === undefined ? headers : {...headers, 'content-type': 'application/json'},
      signal: signal ? AbortSignal.any([signal, limit]) : limit,
    });
    text = await response.text();
  } catch (error) {
    if (signal?.aborted) throw error;
    const failure = new ServerError(0, limit.aborted ? 'the request timed out' : 'the server cannot be reached');
    listeners.failure(failure);
    throw failure;
  }
  // For a recorded interval the header describes that time, not the present; the page marks such results itself.
  const isRecorded = /^(history\/|fabric\/(drops|path|host)\/)/.test(path);
  listeners.answer({status: response.status, shards: isRecorded ? null : response.headers.get('weir-shards'), warming: Number(response.headers.get('weir-warming'))});
  onHeaders?.(response.headers);
  if (signal) recordWarnings(signal, response.headers);
  if (!response.ok) throw refusal(text, response);
  try {
    return response.status === 204 ? null : JSON.parse(text);
  } catch {
    throw new ServerError(response.status, 'the response is not JSON');
  }
}

function refusal(text, {status, headers}) {
  try {
    const body = JSON.parse(text);
    return new ServerError(status, body.error.message, body, JSON.parse(headers.get('weir-error') ?? '{}'));
  } catch {
    return new ServerError(status, `status ${status}`);
  }
}

/** The command that asks the same on a terminal. */
export function curl(path, {method = 'GET', body} = {}) {
  const quoted = text => `'${text.replaceAll("'", `'\\''`)}'`;
  const parts = ['curl'];
  if (method !== 'GET') parts.push('-X', method);
  if (body !== undefined) parts.push('-d', quoted(typeof body === 'string' ? body : JSON.stringify(body)));
  parts.push(quoted(new URL(scopedRequest(path), base).href));
  return parts.join(' ');
}

/**
 * Asks again and again, never twice at a time, not while nobody looks at the page.
 * `task(signal)` may return the milliseconds until the next time instead of `interval`.
 */
export class Poll {
  #task; #interval; #timer = 0; #abort = null; #isStopped = false; #isPaused = false;

  constructor(interval, task) {
    this.#task = task;
    this.#interval = interval;
    document.addEventListener('visibilitychange', this.#onVisible);
    this.again();
  }

  #onVisible = () => { if (!document.hidden && !this.#abort) this.again(); };

  /** Asks now; what is under way is given up. */
  async again() {
    clearTimeout(this.#timer);
    this.#abort?.abort();
    if (this.#isStopped || this.#isPaused || document.hidden) { this.#abort = null; return; }
    const abort = this.#abort = new AbortController();
    let next;
    try {
      next = await this.#task(abort.signal);
    } catch (error) {
      if (!abort.signal.aborted && !(error instanceof ServerError)) { this.#abort = null; throw error; }
    }
    if (this.#abort !== abort) return;
    this.#abort = null;
    if (!this.#isStopped) this.#timer = setTimeout(() => this.again(), next ?? this.#interval);
  }

  get isPaused() { return this.#isPaused; }
  set isPaused(value) { this.#isPaused = value; this.again(); }

  stop() {
    this.#isStopped = true;
    clearTimeout(this.#timer);
    this.#abort?.abort();
    document.removeEventListener('visibilitychange', this.#onVisible);
  }
}
