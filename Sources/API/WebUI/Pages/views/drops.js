// @ts-check
// Where packets are dropped, and why.

import { scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { ServerError } from '../server.js';
import { get, withQuery } from '../data/api.js';
import { networkDrops } from '../data/flow-language.js';
import { portHistory } from '../data/history.js';
import { loadHostsOf } from '../data/hosts.js';
import { setBandScope } from '../data/incidents.js';
import { labelsInUse } from '../data/label-values.js';
import { hasScope } from '../data/scope.js';
import { range } from '../data/time-range.js';
import { dropReasonTable } from '../components/drop-reasons.js';
import { dropFlowTable, dropPortTable, showHostDrops } from '../components/drop-tables.js';
import { byId, render } from '../components/elements.js';
import { legendEntry } from '../components/heat-map.js';
import { caveats, RangeChart } from '../components/range-chart.js';
import { refresh } from '../components/refresh.js';

const metrics = ['ifindiscards', 'ifoutdiscards'], labels = ['input', 'output'];
setBandScope({}, ({ kind, symptoms = [] }) => [{ kind }, ...symptoms].some((one) => one.kind === 'discards'));
const chart = new RangeChart(byId('chart'), 'Discards', (value) => scaled(value, 'pps'));
render(byId('legend'), labels.map((label, index) => legendEntry(`c${index}`, label)));

/**
 * The server counts a LAG once if labels select the ports, and every port has a kind.
 * @param {AbortSignal} signal
 */
async function discards(signal) {
  /** @param {Record<string, string>} selector */
  const sums = async (selector) => ({
    counters: await portHistory('ALL', metrics.map((metric) => `sum:${metric}`), selector, signal),
    where: new URLSearchParams(selector).toString(),
  });
  try {
    const needsSelector = !hasScope && (await labelsInUse({ 'label.kind': 'lag', limit: 0 }, signal)).length > 0;
    if (needsSelector) return await sums({ 'label.kind': '*' });
  } catch (error) {
    // Until the labels are loaded, the response warns about LAGs instead.
    if (!(error instanceof ServerError && error.status === 503)) throw error;
  }
  return sums({});
}

refresh(byId('counters'), async (signal) => {
  const { counters, where } = await discards(signal);
  byId('counters').hidden = !counters;
  if (!counters) return;
  chart.show(
    counters,
    counters.series.map(({ points }, index) => ({
      label: labels[index],
      kind: 'area',
      colour: `--c${index}`,
      values: points,
    })),
    {
      metrics,
      where,
      statistic: 'sum',
      flows: { keys: ['reason'], filter: networkDrops, unit: 'frames', dropped: true },
    },
  );
  render(byId('counters-note'), `Sum of the counters of all ${where && 'current '}ports. `, caveats(counters));
}, { interval: 10_000 });

const reasons = dropReasonTable(byId('reasons')),
  ports = dropPortTable(byId('ports')),
  flows = dropFlowTable(byId('flows'), 15);

/** @param {{ enabled: boolean, complete: boolean, truncated?: boolean }} history */
function reasonsNote({ enabled, complete, truncated }) {
  if (!enabled) return 'not available: the history is disabled';
  const ranking = 'ranked by estimated rate, because agents limit notifications';
  if (truncated) return `${ranking}; rates are approximate with so many drops: narrow the scope or range`;
  return complete ? ranking : `${ranking}; the samples of this range are incomplete or inaccurate`;
}

refresh(byId('details'), async (signal) => {
  const path = withQuery('fabric/drops/json', range.parameters), drops = await get(path, {}, signal);
  await loadHostsOf(drops.flows);
  reasons.show(drops.reasons);
  flows.show(drops.flows);
  ports.show(drops.ports);
  render(byId('ports-note'), drops.history.enabled ? 'mean of the range' : 'counters of the latest poll');
  render(byId('reasons-note'), reasonsNote(drops.history));
  showCurl([['Drops', path]]);
}, { interval: 5_000 });

showHostDrops(byId('by-hosts'), byId('host-flows'), () => ({}));
