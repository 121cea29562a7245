// What joins a script to its process: questions to the server, handlers and their turns, files, messages and errors.
// `native` takes and returns texts only.
((weir) => {
  'use strict';
  const { native } = weir, { parse, stringify } = JSON, { assign, keys } = Object;
  const isArray = Array.isArray, now = Date.now, encode = encodeURIComponent, decode = decodeURIComponent;

  // MARK: Questions to the server

  /** A path from its parts; a list counts as its elements with commas between them, as a text. */
  weir.path = (...parts) => '/' + parts.map((part) => encode(String(part))).join('/');

  /** `?name=value&…` of an object; lists repeat the name, and what is undefined or null is left out. */
  weir.query = (parameters) => {
    const pairs = [];
    for (const name of keys(parameters || {})) {
      for (const value of isArray(parameters[name]) ? parameters[name] : [parameters[name]]) {
        if (value !== undefined && value !== null) pairs.push(`${encode(name)}=${encode(String(value))}`);
      }
    }
    return pairs.length ? '?' + pairs.join('&') : '';
  };

  /** Answers are `STATUS TEXT`. */
  const toResponse = (text) => ({ status: Number(text.slice(0, 3)), text: text.slice(4) });

  /** Asks and waits. `text` is the body as it is sent. */
  weir.request = (method, target, text) => {
    weir.flush();
    return toResponse(native('call', method, target, text || ''));
  };
  weir.call = (method, target, body) => weir.request(method, target, body === undefined ? '' : stringify(body));

  /** Why the server refused a request. */
  weir.reason = (answer) => {
    try {
      return parse(answer.text).error.message;
    } catch (error) {
      return answer.text || `status ${answer.status}`;
    }
  };

  const waiting = new Map();

  /** Asks without waiting: `then` gets the answer when the script has its next turn. */
  weir.send = (method, target, text, then) => {
    weir.flush();
    waiting.set(native('send', method, target, text || ''), (answer) => then(toResponse(answer)));
  };

  weir.later = (seconds, then) => {
    waiting.set(native('later', String(seconds)), then);
  };

  /** A request to any server; `then` gets `{status, headers, text}` or `{error}`. */
  weir.fetch = (request, then) => {
    weir.flush();
    if (then === undefined) return parse(native('fetch', stringify(request)));
    waiting.set(native('fetchLater', stringify(request)), (answer) => then(parse(toResponse(answer).text)));
    return undefined;
  };

  // MARK: Messages

  const describe = (value) => {
    if (typeof value === 'string') return value;
    if (value instanceof Error) return place(value) + String(value);
    try {
      const text = stringify(value);
      return text === undefined ? String(value) : text;
    } catch (error) {
      return String(value);
    }
  };
  const place = (error) =>
    error && error.sourceURL ? `${error.sourceURL.replace(/^.*\/(?=scripts\/)/, '')}:${error.line}: ` : '';

  weir.log = (level, ...values) => {
    native('log', level, values.map(describe).join(' '));
  };

  const reported = new Set();
  /** A warning that is worth one line, not one a second. */
  weir.warnOnce = (text) => {
    if (reported.has(text) || reported.size > 200) return;
    reported.add(text);
    weir.log('warning', text);
  };

  // MARK: Handlers

  /** Runs a function of the script. An exception ends this call, not the script. */
  const guarded = (what, handler, ...values) => {
    try {
      handler(...values);
    } catch (error) {
      native('fault', `${what}: ${describe(error)}`);
    }
  };
  weir.guarded = guarded;
  weir.reportRejection = (promise, reason) => {
    native('fault', `unhandled promise rejection: ${describe(reason)}`);
  };

  const handlers = {};
  const setHandler = (name, handler) => {
    if (handler !== undefined && handler !== null && typeof handler !== 'function') {
      throw new TypeError(`${name}: expected a function`);
    }
    handlers[name] = handler || undefined;
    native('alive', keys(handlers).some((name) => handlers[name]) ? 'yes' : '');
  };
  weir.setHandler = setHandler;

  weir.setTimer = (handler, seconds) => {
    setHandler('interval', handler);
    const period = Number(seconds);
    native('timer', String(handler ? Math.max(0.01, period > 0 ? period : 1) : 0));
  };

  /**
   * Has a handler called with each new record of a long poll, the oldest first. Returns the ID of the last record
   * before them.
   */
  weir.follow = (kind, { path, id, max, named }, handler, names) => {
    setHandler(kind, handler);
    if (!handler) return undefined;
    const wanted = names === undefined || names === null ? undefined : new Set([].concat(names).map(String));
    const first = weir.call('GET', `${path}?${max}=1`);
    let last = first.status === 200 && parse(first.text).length ? parse(first.text)[0][id] : -1;
    const take = (answer) => {
      if (handlers[kind] !== handler) return;
      const records = answer.status === 200 ? parse(answer.text).reverse() : [];
      let received = 0, lost = 0;
      for (const record of records) {
        lost += Math.max(0, record[id] - last - 1);
        last = record[id];
        if (wanted && !wanted.has(record[named])) continue;
        received += 1;
        guarded(kind, handler, record);
      }
      if (received || lost) native('count', kind, String(received), String(lost));
      if (answer.status === 200) poll();
      // Records were discarded or lost. The next ID shows how many, or counts each loss as one.
      else if (answer.status === 410) poll(/continue with \w+=(-?\d+)/.exec(answer.text)[1]);
      else weir.later(1, () => poll());
    };
    const poll = (after = last) => {
      if (handlers[kind] === handler) weir.send('GET', `${path}?${id}=${after}&${max}=1000&timeout=60`, '', take);
    };
    poll();
    return last;
  };
  weir.hasHandler = (kind, handler) => handlers[kind] === handler;

  // MARK: Requests for the script

  const statuses = {
    __proto__: null,
    bad_request: 400,
    bad_value: 400,
    unauthorized: 401,
    payment_required: 402,
    forbidden: 403,
    not_found: 404,
    method_not_allowed: 405,
    not_acceptable: 406,
    request_timeout: 408,
    conflict: 409,
    gone: 410,
    precondition_failed: 412,
    unsupported_media_type: 415,
    unprocessable_entity: 422,
    too_many_requests: 429,
    internal_server_error: 500,
    not_implemented: 501,
    bad_gateway: 502,
    service_unavailable: 503,
    gateway_timeout: 504,
  };
  const decoded = (text) => {
    try {
      return decode(text);
    } catch (error) {
      return text;
    }
  };

  /** What a handler sees of `METHOD a/b/json?x=y`. */
  const requestOf = (method, target, body) => {
    const mark = target.indexOf('?'), path = (mark < 0 ? target : target.slice(0, mark)).split('/').map(decoded);
    const request = { method, path, format: path.pop(), query: {} };
    for (const pair of mark < 0 ? [] : target.slice(mark + 1).split('&')) {
      if (pair === '') continue;
      const [name, ...value] = pair.replace(/\+/g, ' ').split('=');
      const known = decoded(name);
      if (!Object.prototype.hasOwnProperty.call(request.query, known)) request.query[known] = [];
      request.query[known].push(decoded(value.join('=')));
    }
    if (body !== '') {
      try {
        request.body = parse(body);
      } catch (error) {
        request.error = String(error);
      }
    }
    return request;
  };

  const types = { json: 'application/json', html: 'text/html; charset=utf-8' };

  /** Answers as `STATUS TYPE\nBODY`, errors without a type. */
  const serve = (method, target, body) => {
    if (!handlers.http) return '404 \nthis script has no HTTP handler';
    const request = requestOf(method, target, body);
    try {
      const result = handlers.http(request);
      if (result === undefined) return '204 \n';
      const type = types[request.format] || 'text/plain; charset=utf-8';
      return `200 ${type}\n${request.format === 'json' ? stringify(result) : result === null ? '' : describe(result)}`;
    } catch (error) {
      const status = typeof error === 'string' && statuses[error.split(': ')[0]] || 500;
      if (typeof error !== 'string' || status === 500) native('fault', `http: ${describe(error)}`);
      return `${status} \n${
        typeof error === 'string' ? error : 'the script failed; see the Applications page for details'
      }`;
    }
  };

  /** The process calls this for everything that happens to the script. */
  weir.receive = (what, ...values) => {
    if (what === 'tick') return guarded('interval', handlers.interval || (() => {}), now());
    if (what === 'request') return serve(...values);
    if (what !== 'answer') return undefined;
    const then = waiting.get(values[0]);
    waiting.delete(values[0]);
    if (then) guarded('callback', then, values[1]);
    return undefined;
  };

  // MARK: Files

  /** Runs a file in the global scope. */
  weir.run = (path) => {
    const source = native('read', path);
    if (!/\bfor\s+each\b|\bfunction\s*\([^)]*\)\s*[^\s{]/.test(source)) return native('evaluate', source, path);
    return native('evaluate', weir.modernised(source), path);
  };

  assign(weir, { parse, stringify, isArray, now });
})(weir);
