// Functions that need no answer of the server: baselines, numbers and dates as text, and calls to others.
((weir) => {
  'use strict';
  const { functions, native, number, isAbsent, parse, stringify } = weir;

  // MARK: Baselines

  const baselines = new Map();

  /** Mean, deviation and extremes of what a baseline has learned so far; null before its first value. */
  const statistics = ({ values }) => {
    if (!values.length) return null;
    const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
    const variance = values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length;
    return { mean, variance, sdev: Math.sqrt(variance), min: Math.min(...values), max: Math.max(...values) };
  };

  Object.assign(functions, {
    baselineCreate: (name, window, sensitivity, repeat) => {
      baselines.set(String(name), {
        window: Math.max(1, number(window) || 180),
        sensitivity: number(sensitivity) || 2,
        repeat: Math.max(1, number(repeat) || 3),
        values: [],
        outliers: 0,
      });
    },
    baselineCheck: (name, value) => {
      const baseline = baselines.get(String(name));
      if (!baseline) throw new Error(`unknown baseline ${name}`);
      const known = baseline.values.length < baseline.window ? null : statistics(baseline),
        current = number(value) || 0;
      baseline.values.push(current);
      if (baseline.values.length > baseline.window) baseline.values.shift();
      if (!known) return 'learning';
      const distance = current - known.mean;
      if (Math.abs(distance) <= baseline.sensitivity * known.sdev) {
        baseline.outliers = 0;
        return 'normal';
      }
      // Outliers on different sides are noise: only those in a row on the same side count.
      baseline.outliers = Math.sign(distance) === Math.sign(baseline.outliers)
        ? baseline.outliers + Math.sign(distance)
        : Math.sign(distance);
      return Math.abs(baseline.outliers) < baseline.repeat ? 'normal' : distance > 0 ? 'high' : 'low';
    },
    baselineStatistics: (name) => {
      const baseline = baselines.get(String(name));
      return baseline ? statistics(baseline) : null;
    },
    baselineReset: (name) => {
      const baseline = baselines.get(String(name));
      if (baseline) Object.assign(baseline, { values: [], outliers: 0 });
    },
    baselineDelete: (name) => {
      baselines.delete(String(name));
    },
  });

  // MARK: Texts

  /** The text around the digits of a pattern, in which apostrophes quote. */
  const literal = (text) => text.replace(/'([^']*)'/g, (_, quoted) => quoted || "'");

  const grouped = (digits, size) =>
    size ? digits.replace(new RegExp(`(?<=\\d)(?=(\\d{${size}})+$)`, 'g'), ',') : digits;

  const day = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];
  const month = [
    'January',
    'February',
    'March',
    'April',
    'May',
    'June',
    'July',
    'August',
    'September',
    'October',
    'November',
    'December',
  ];

  Object.assign(functions, {
    /** By a pattern of Java's DecimalFormat: `#,##0.00 seconds`. */
    formatNumber: (value, pattern) => {
      const current = Number(value);
      const parts = /^((?:'[^']*'|[^#0,.'])*)([#0,]*)(?:\.([#0]*))?((?:'[^']*'|[^'])*)$/.exec(
        String(pattern).split(';')[0],
      );
      if (!parts || !Number.isFinite(current)) return String(current);
      const [, before, whole, fraction = '', after] = parts;
      const scaled = /%/.test(after.replace(/'[^']*'/g, '')) ? current * 100 : current;
      const least = whole.replace(/[^0]/g, '').length, leastFraction = fraction.replace(/[^0]/g, '').length;
      // DecimalFormat rounds halves to the even neighbour.
      const factor = 10 ** fraction.length, exact = Math.abs(scaled) * factor, floor = Math.floor(exact);
      const rounded = exact - floor === 0.5 ? floor + floor % 2 : Math.round(exact);
      let [digits, rest = ''] = (rounded / factor).toFixed(fraction.length).split('.');
      while (rest.length > leastFraction && rest.endsWith('0')) rest = rest.slice(0, -1);
      digits = digits === '0' && !least ? '' : digits.padStart(least, '0');
      const size = whole.includes(',') ? whole.length - whole.lastIndexOf(',') - 1 : 0;
      const text = grouped(digits, size) + (rest ? '.' + rest : '');
      return (scaled < 0 && rounded > 0 ? '-' : '') + literal(before) + (text || '0') + literal(after);
    },
    /** By a pattern of Java's SimpleDateFormat: `yyyy-MM-dd HH:mm:ss`. */
    formatDate: (value, pattern) => {
      const date = new Date(value), two = (number) => String(number).padStart(2, '0');
      const offset = -date.getTimezoneOffset(),
        zone = two(Math.floor(Math.abs(offset) / 60)) + two(Math.abs(offset) % 60);
      const pieces = {
        y: (size) => size === 2 ? two(date.getFullYear() % 100) : String(date.getFullYear()),
        M: (size) =>
          size > 3
            ? month[date.getMonth()]
            : size > 2
            ? month[date.getMonth()].slice(0, 3)
            : String(date.getMonth() + 1).padStart(size, '0'),
        E: (size) => size > 3 ? day[date.getDay()] : day[date.getDay()].slice(0, 3),
        d: (size) => String(date.getDate()).padStart(size, '0'),
        H: (size) => String(date.getHours()).padStart(size, '0'),
        h: (size) => String(date.getHours() % 12 || 12).padStart(size, '0'),
        m: (size) => String(date.getMinutes()).padStart(size, '0'),
        s: (size) => String(date.getSeconds()).padStart(size, '0'),
        S: (size) => String(date.getMilliseconds()).padStart(size, '0'),
        a: () => date.getHours() < 12 ? 'AM' : 'PM',
        Z: () => (offset < 0 ? '-' : '+') + zone,
      };
      return String(pattern || 'yyyy-MM-dd HH:mm:ss').replace(
        /'([^']*)'|([a-zA-Z])\2*/g,
        (text, quoted, letter) =>
          quoted !== undefined ? quoted || "'" : pieces[letter] ? pieces[letter](text.length) : text,
      );
    },
  });

  // MARK: Calls to others

  const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
  const base64 = (text) => {
    const bytes = encodeURIComponent(text).replace(/%(..)/g, (_, code) => String.fromCharCode(parseInt(code, 16)));
    let result = '';
    for (let index = 0; index < bytes.length; index += 3) {
      const [a, b, c] = [0, 1, 2].map((offset) => bytes.charCodeAt(index + offset) || 0), rest = bytes.length - index;
      const group = a << 16 | b << 8 | c;
      result += [18, 12, 6, 0].map((shift, place) => place <= rest ? letters[group >> shift & 63] : '=').join('');
    }
    return result;
  };
  const basic = (user, password) =>
    isAbsent(user) ? undefined : 'Basic ' + base64(`${user}:${isAbsent(password) ? '' : password}`);

  /** The request that the process sends, from the options of `http2` and `httpAsync`. */
  const requestOf = (options) => {
    const headers = Object.assign({}, options.headers), authorization = basic(options.user, options.password);
    if (authorization) headers.authorization = authorization;
    const body = isAbsent(options.body)
      ? undefined
      : typeof options.body === 'string'
      ? options.body
      : stringify(options.body);
    return {
      url: String(options.url),
      method: String(options.operation || 'get').toUpperCase(),
      headers,
      body,
      timeout: number(options.timeout) && number(options.timeout) / 1000,
    };
  };
  const toResponse = (result) => ({
    url: result.url,
    status: result.status,
    headers: result.headers,
    body: result.text,
  });

  /** What the server answers at one of its own paths. */
  const localResponse = (request, { status, text }) => ({ url: request.url, status, headers: {}, text });
  const isOwn = (request) => request.url.startsWith('/');

  /** A redirect that was not followed means that the request was not processed. */
  const isFailure = ({ status }) => status >= 400 || [301, 302, 307, 308].includes(status);

  const fetch = (options) => {
    const request = requestOf(options);
    const result = isOwn(request)
      ? localResponse(request, weir.request(request.method, request.url, request.body))
      : weir.fetch(request);
    if (result.error) throw new Error(result.error);
    return result;
  };

  Object.assign(functions, {
    http: (url, operation, contentType, body, user, password, accept) => {
      const headers = {};
      if (!isAbsent(contentType)) headers['content-type'] = String(contentType);
      if (!isAbsent(accept)) headers.accept = String(accept);
      const result = fetch({ url, operation, headers, body, user, password });
      // The error may be logged, and the path of a web hook is a secret.
      const server = String(url).replace(/^(https?:\/\/)(?:[^/?#]*@)?([^/?#]*).*/is, '$1$2');
      if (isFailure(result)) throw new Error(`${server} returned status ${result.status}`);
      return result.text;
    },
    http2: (options) => toResponse(fetch(options)),
    httpAsync: (options) => {
      const finish = (result) => {
        const isSuccess = !result.error && !isFailure(result);
        const handler = isSuccess ? options.success : options.error;
        if (handler) {
          handler(result.error ? { url: String(options.url), status: 0, body: result.error } : toResponse(result));
        }
      };
      const request = requestOf(options);
      if (isOwn(request)) {
        weir.send(request.method, request.url, request.body, (answer) => finish(localResponse(request, answer)));
      } else weir.fetch(request, finish);
    },
    syslog: (host, port, facility, severity, message) => {
      const priority = (number(facility) === undefined ? 16 : number(facility)) * 8 +
        (number(severity) === undefined ? 5 : number(severity));
      const text = message && typeof message === 'object' ? stringify(message) : String(message);
      // Collectors write messages to files line by line. The escapes are JSON's, so that an object remains valid JSON.
      const line = text.replace(
        /[\0-\x1f\x7f-\x9f\u2028\u2029]/g,
        (character) => character === '\n' ? '\\n' : `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
      );
      native(
        'datagram',
        String(host),
        String(number(port) || 514),
        `<${priority}>1 ${new Date().toISOString()} - weir - - - ${line}`,
      );
    },
    dnsGetAllByName: (name) => parse(native('resolve', String(name))),
  });
})(weir);
