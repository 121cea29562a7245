// Numbers, shares and times as people read them. What is not there is a dash, never a zero.

export const nothing = '–';
const prefixes = [[1e15, 'P'], [1e12, 'T'], [1e9, 'G'], [1e6, 'M'], [1e3, 'k']];

export const isNumber = value => typeof value === 'number' && Number.isFinite(value);

/** The order of names: swp2 before swp10. */
export const natural = new Intl.Collator('en', {numeric: true});

/** Three significant digits with a decimal prefix: 12.3 M. */
export function scaled(value, unit = '') {
  if (!isNumber(value)) return nothing;
  const size = Math.abs(value);
  const [factor, prefix] = prefixes.find(([factor]) => size >= factor * 0.99995) ?? [1, ''];
  const digits = value / factor;
  const text = factor === 1 && Number.isInteger(value) ? String(value) : Math.abs(digits) >= 100 ? digits.toFixed(0) : short(digits);
  const tail = prefix + unit;
  return tail ? `${text} ${tail}` : text;
}

/** A whole number with separators: 1,234,567. */
export const count = value => isNumber(value) ? value.toLocaleString('en-GB', {maximumFractionDigits: 0}) : nothing;

/** A count with its noun: 1 row, 2 rows. */
export const counted = (value, noun, plural = `${noun}s`) => `${count(value)} ${value === 1 ? noun : plural}`;

/** `value` is a percentage. */
export const percent = value => value > 0 && value < 0.01 ? '< 0.01 %' : percent.exact(value);

/** For the ticks of an axis, which must differ however small they are. */
percent.exact = value => !isNumber(value) ? nothing : value === 0 ? '0 %' : `${short(value)} %`;

/** One decimal, two below ten, and of what is smaller still its first two digits: little is not nothing. */
function short(value) {
  const size = Math.abs(value);
  return size >= 10 ? value.toFixed(1) : size >= 0.1 ? value.toFixed(2) : String(Number(value.toPrecision(2)));
}

/** Any value of a metric: numbers in at most five significant digits, texts as they are. */
export function plain(value) {
  if (typeof value === 'string') return value;
  if (!isNumber(value)) return nothing;
  return Math.abs(value) >= 1e5 ? count(value) : String(Number(value.toPrecision(5)));
}

/** A length of time in milliseconds: 350 ms, 12 s, 5 min, 3 h, 2 d. */
export function duration(milliseconds) {
  if (!isNumber(milliseconds)) return nothing;
  if (milliseconds < 1000) return `${Math.round(milliseconds)} ms`;
  const seconds = milliseconds / 1000;
  if (seconds < 100) return `${Math.round(seconds)} s`;
  if (seconds < 6000) return `${Math.round(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86400)} d`;
}

/** The zone of local times, such as Europe/Berlin. */
export const timeZone = Intl.DateTimeFormat().resolvedOptions().timeZone;

/** A moment in milliseconds since the epoch, in local time. */
export function clockTime(milliseconds) {
  return new Date(milliseconds).toLocaleTimeString('en-GB');
}

/** With the date when that is not today's. */
export function dateTime(milliseconds) {
  const date = new Date(milliseconds);
  if (date.toDateString() === new Date().toDateString()) return clockTime(milliseconds);
  return `${date.toLocaleDateString('en-CA')} ${date.toLocaleTimeString('en-GB')}`;
}

/** The unit of a metric as far as its name tells: what a chart's axis is written with. */
export function unitOf(metric) {
  const bare = metric.replace(/^\w+:/, '').replace(/^[\w.]+\./, '');
  if (/utilization$|^cpu_(?!num|speed)|^part_max_used$/.test(bare)) return '%';
  if (/octets$|^bytes_(in|out)$|^bytes_/.test(bare)) return 'B/s';
  if (/pkts|^pkts_/.test(bare)) return 'p/s';
  if (/^mem_|^swap_(total|free)$|^disk_(total|free)$/.test(bare)) return 'B';
  return bare === 'ifspeed' ? 'bit/s' : '';
}
