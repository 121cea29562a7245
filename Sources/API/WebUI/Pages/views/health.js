// @ts-check
// The health of the collector itself, and its setup.

import { count, dateTime, percent, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { lossPercent } from '../data/agents.js';
import { get, send, unlessMissing } from '../data/api.js';
import { topFlows } from '../data/flows.js';
import { undecodable } from '../components/collector-notice.js';
import { table, timeColumn } from '../components/columns.js';
import { byId, element, figure, notice, render } from '../components/elements.js';
import { caveats, RangeChart } from '../components/range-chart.js';
import { refresh } from '../components/refresh.js';
import '../components/setup-panels.js';

/** @type {{datagrams?: number | null, samples?: number | null}} */
let rates = {};
/** @type {{analyzer: any, shards: string | null} | null} */
let previous = null;
/** @type {Record<string, number>} */
let totals = {};

/** @param {any} analyzer @param {string | null} shards the header that says how many shards its counters cover */
function updateRates(analyzer, shards) {
  const last = previous;
  previous = { analyzer, shards };
  rates = {};
  // After a restart, the counters begin again.
  if (!last || analyzer.uptime <= last.analyzer.uptime) return;
  /** @param {(analyzer: any) => number} counter */
  const rate = (counter) => {
    const increase = counter(analyzer) - counter(last.analyzer);
    return increase >= 0 ? 1_000 * increase / (analyzer.uptime - last.analyzer.uptime) : null;
  };
  // The counters are sums over the nodes that respond. When those change, the difference is not a rate.
  const samples = shards === last.shards
    ? rate(({ stages: { samples: { flow, counter, notification } } }) => flow + counter + notification)
    : null;
  rates = { datagrams: rate((all) => all.sFlowDatagramsReceived), samples };
}

/** @param {any} cluster */
function shardFigure(cluster) {
  /** @param {string} text @param {string} note @param {string} [level] */
  const shards = (text, note, level) => figure('Shards available', [text, element('small', {}, ` ${note}`)], level);
  if (cluster.role === 'serve') return shards('all', 'single process');
  const { missingShards: missing, warmingShards: warming, shards: all } = cluster;
  if (missing === 0 && warming > 0) {
    return shards(`${count(all - warming)}/${count(all)}`, `${count(warming)} warming up`, 'warn');
  }
  return shards(`${count(all - missing)}/${count(all)}`, cluster.frozen ? 'frozen' : '', missing > 0 ? 'bad' : '');
}

refresh(byId('collector'), async (signal) => {
  /** @type {string | null} */
  let shards = null;
  const [analyzer, cluster] = await Promise.all([
    send('analyzer/json', {
      signal,
      onHeaders: (headers) => {
        shards = headers.get('weir-shards');
      },
    }),
    get('cluster/json', {}, signal),
  ]);
  updateRates(analyzer, shards);
  const loss = lossPercent(totals);
  render(
    byId('figures'),
    figure('Agents', count(analyzer.sFlowAgents)),
    figure('Data sources', count(totals.dataSources)),
    figure('Datagrams/s', scaled(rates.datagrams)),
    figure('Samples/s', scaled(rates.samples)),
    figure('Lost in transit', percent(loss), Number(loss) > 0.1 ? 'warn' : ''),
    figure('Kernel drops', count(analyzer.sFlowDatagramsDiscarded), analyzer.sFlowDatagramsDiscarded > 0 ? 'bad' : ''),
    figure('Decode errors', count(undecodable(analyzer)), undecodable(analyzer) > 0 ? 'warn' : ''),
    shardFigure(cluster),
  );
}, { interval: 1_000, isTimed: false });

refresh(byId('collector'), async (signal) => {
  totals = await get('agents/totals/json', {}, signal);
}, { interval: 10_000, isTimed: false });

const chart = new RangeChart(byId('chart'), 'Flow samples per second', (value) => scaled(value));

refresh(byId('samples'), async (signal) => {
  const result = await topFlows({ keys: ['samplingrate'], unit: 'frames', mode: 'sum', count: 200 }, signal);
  const values = result.times.map((_, index) =>
    result.other?.[index] === null
      ? null
      : result.flows.reduce((sum, flow) => sum + (flow.points[index] ?? 0) / Math.max(1, Number(flow.key)), 0)
  );
  chart.show(result, [{ label: 'samples', kind: 'line', colour: '--accent', values }]);
  render(byId('samples-note'), caveats(result));
}, { interval: 10_000 });

/** @type {import('../components/columns.js').Table<{data: string, resolution: string, from: number, to: number}>} */
const tiers = table(byId('tiers'), {
  label: 'History',
  key: (row) => `${row.data} ${row.resolution} ${row.from}`,
  limit: 20,
  columns: [
    { title: 'Data', text: (row) => row.data },
    { title: 'Resolution', text: (row) => row.resolution },
    timeColumn('From', (row) => row.from),
    timeColumn('To', (row) => row.to),
  ],
  empty: () => notice('Nothing is recorded.'),
});

refresh(byId('history'), async (signal) => {
  const status = await unlessMissing(get('history/json', {}, signal));
  /** @param {string} data @param {any[] | undefined} spans @param {(span: any) => string} resolution */
  const rows = (data, spans = [], resolution) => spans.map((span) => ({ ...span, data, resolution: resolution(span) }));
  tiers.show([
    ...rows('Datagrams', status?.tiers, ({ oneIn }) => oneIn === 1 ? 'complete' : `1 in ${count(oneIn)}`),
    ...rows('Summaries', status?.summaryTiers, ({ step }) => `${step / 3_600_000} h`),
    ...rows('Port counters', status?.portTiers, ({ step }) => step ? `${step / 60_000} min` : 'every poll'),
    ...rows('Gap', status?.gaps, ({ missingShards, shards }) => `${missingShards} of ${shards} shards missing`),
  ]);
  render(
    byId('history-note'),
    !status ? 'disabled' : [
      status.from && `since ${dateTime(status.from)}; `,
      `${scaled(status.bytes, 'B')} of ${scaled(status.bytesMax, 'B')} in memory`,
      status.diskBytesMax && `, ${scaled(status.diskBytes, 'B')} of ${scaled(status.diskBytesMax, 'B')} on disk`,
      status.diskError && element('span', { class: 'bad-text' }, ` Disk error: ${status.diskError}`),
      status.bucketError && element('span', { class: 'bad-text' }, ` Bucket error: ${status.bucketError}`),
      status.bucketWarning && element('span', { class: 'bad-text' }, ` Warning: ${status.bucketWarning}`),
    ],
  );
}, { interval: 10_000, isTimed: false });

showCurl([['Diagnosis', 'setup/json'], ['Counters', 'analyzer/json'], ['Agents', 'agents/json'], [
  'History',
  'history/json',
]]);
