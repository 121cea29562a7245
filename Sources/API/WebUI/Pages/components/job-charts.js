// @ts-check
// The charts of a GPU job. One without values says what it needs.

import { isNumber, percent, scaled } from '../format.js';
import { addressCondition, allOf } from '../data/flow-language.js';
import { byId, element } from './elements.js';
import { legendEntry } from './heat-map.js';
import { stepText } from './job-verdict.js';
import { RangeChart } from './range-chart.js';

/** @typedef {import('../data/jobs.js').JobDetails} JobDetails */
/** @typedef {import('../data/jobs.js').Series} Series */
/**
 * @typedef {{name: string, label: string, kind?: string, isRule?: boolean, subject?: (job: JobDetails) => Subject}}
 *   Line `name` is that of its series.
 */
/** @typedef {import('../data/alert-url.js').Subject} Subject */

const stepPoints = 120;
/** The addresses must fit into a URL. */
const addressesMax = 128;

/**
 * The packets that a job's NICs send.
 * @param {string} unit
 * @param {string} [filter]
 * @returns {(job: JobDetails) => Subject}
 */
const sent = (unit, filter) => ({ nics, addressCount }) =>
  addressCount === 0 || addressCount > addressesMax || nics.length < addressCount ? {} : {
    flows: { keys: [], unit, filter: allOf(filter, addressCondition('source', ...nics.map((nic) => nic.address))) },
  };

/**
 * Steps are measured in windows that may overlap or lie up to two steps apart: each point has the nearest one.
 * @param {JobDetails} job
 * @returns {Record<string, Series>}
 */
function stepSeries({ from, to, steps, baselineSeconds }) {
  const step = (to - from) / stepPoints;
  const points = Array.from({ length: stepPoints }, (_, index) => {
    const time = from + (index + 0.5) * step,
      distance = (/** @type {JobDetails['steps'][number]} */ one) => Math.abs(one.from + one.to - 2 * time);
    return steps.filter((one) => one.from - 2_000 * one.seconds <= time && time <= one.to).sort((a, b) =>
      distance(a) - distance(b)
    )[0]?.seconds ?? null;
  });
  return { step: { from, step, points }, baseline: { from, step, points: points.map(() => baselineSeconds) } };
}

/**
 * @param {string} id of its section @param {(value: number) => string} format @param {string} missing why there may be
 *   no values
 * @param {Line[]} lines which have the same times @returns {(job: JobDetails) => void}
 */
function chartIn(id, format, missing, ...lines) {
  const place = element('div', { id: `${id}-chart`, class: 'chart medium' }),
    note = element('p', { class: 'muted' }, `Unknown: ${missing}.`);
  const legend = element(
    'small',
    { class: 'legend' },
    lines.length > 1 && lines.map(({ label }, index) => legendEntry(`c${index}`, label)),
  );
  byId(id).append(place, note);
  byId(id).querySelector('h2')?.append(legend);
  const chart = new RangeChart(place, lines[0].label, format);
  return (job) => {
    const { from, step, points } = job.series[lines[0].name];
    note.hidden = points.some(isNumber);
    place.hidden = legend.hidden = !note.hidden;
    chart.show(
      { ...job, step, times: points.map((_, index) => from + (index + 0.5) * step) },
      lines.map((line, index) => ({
        kind: 'line',
        ...line,
        colour: `--c${index}`,
        values: job.series[line.name].points,
      })),
      lines[0].subject?.(job),
    );
  };
}

/** Adds the charts to the sections of the page. @returns {(job: JobDetails) => void} */
export function jobCharts() {
  const unit = (/** @type {string} */ text) => (/** @type {number} */ value) => scaled(value, text);
  const noSamples = 'the job has no samples in this range',
    noCounters = 'this needs the GPU counters of hsflowd (nvml), which are retained for an hour';
  const showBursts = chartIn('bursts', unit('bit/s'), noSamples, { name: 'bursts', label: 'Traffic', kind: 'area' });
  const others = [
    chartIn('steps', stepText, 'the traffic has no period, or too few samples per step', {
      name: 'step',
      label: 'Step',
    }, { name: 'baseline', label: 'Baseline', isRule: true }),
    chartIn('traffic', unit('bit/s'), noSamples, {
      name: 'bitsPerSecond',
      label: 'Within the job',
      subject: sent('bits'),
    }, { name: 'storageBitsPerSecond', label: 'Storage and others' }),
    chartIn('ecn', percent, noSamples, {
      name: 'ecnPercent',
      label: 'ECN marks',
      subject: sent('frames', 'or:ipecn:ip6ecn=11'),
    }),
    chartIn('cnp', unit('pps'), noSamples, {
      name: 'cnpPerSecond',
      label: 'CNPs',
      subject: sent('frames', 'ibbtopcode=129'),
    }),
    chartIn('load', percent, noCounters, { name: 'gpuUtilization', label: 'GPU load' }),
    chartIn('power', unit('W'), noCounters, { name: 'gpuWatts', label: 'GPU power' }),
  ];
  return (job) => {
    const { from, step, points } = job.series.bursts, series = { ...job.series, ...stepSeries(job) };
    showBursts({ ...job, from, to: from + points.length * step });
    for (const show of others) show({ ...job, series });
  };
}
