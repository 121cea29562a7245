// @ts-check
// Where packets are dropped, and why.

import {scaled} from '../format.js';
import {showCurl} from '../frame.js';
import {get, withQuery} from '../data/api.js';
import {keyOf} from '../data/fabric.js';
import {portHistory, portMeans} from '../data/history.js';
import {loadHostNames} from '../data/names.js';
import {range} from '../data/time-range.js';
import {dropFlowTable, dropPortTable, dropReasonTable} from '../components/drop-tables.js';
import {byId, render} from '../components/elements.js';
import {legendEntry} from '../components/heat-map.js';
import {caveats, RangeChart} from '../components/range-chart.js';
import {refresh} from '../components/refresh.js';

/** @typedef {import('../components/drop-tables.js').DropPort} DropPort */

const metrics = ['ifindiscards', 'ifoutdiscards'], labels = ['input', 'output'];
const chart = new RangeChart(byId('chart'), 'Discards', value => scaled(value, 'pps'));
render(byId('legend'), labels.map((label, index) => legendEntry(`c${index}`, label)));

refresh(byId('counters'), async signal => {
  const counters = await portHistory('ALL', metrics.map(metric => `sum:${metric}`), {}, signal);
  byId('counters').hidden = !counters;
  if (!counters) return;
  chart.show(counters, counters.series.map(({points}, index) => ({label: labels[index], kind: 'area', colour: `--c${index}`, values: points})));
  render(byId('counters-note'), 'Sum of all port counters. ', caveats(counters));
}, {interval: 10_000});

/** Adds the recorded counters, which the server reports only for the present. @param {DropPort[]} ports @param {AbortSignal} signal */
async function withRecordedCounters(ports, signal) {
  const rows = new Map(ports.map(port => [keyOf(port.location), port]));
  for (const [key, {means, ...location}] of await portMeans('ALL', metrics, signal, 100)) {
    if (!means.ifindiscards && !means.ifoutdiscards) continue;
    rows.set(key, {location, reasons: [], ...rows.get(key), inputDiscardsPerSecond: means.ifindiscards, outputDiscardsPerSecond: means.ifoutdiscards});
  }
  const total = (/** @type {DropPort} */ row) => (row.inputDiscardsPerSecond ?? 0) + (row.outputDiscardsPerSecond ?? 0);
  await loadHostNames([...rows.values()].map(row => row.location.agent));
  return [...rows.values()].sort((a, b) => total(b) - total(a));
}

const reasons = dropReasonTable(byId('reasons')), ports = dropPortTable(byId('ports')), flows = dropFlowTable(byId('flows'), 15);

refresh(byId('details'), async signal => {
  const path = withQuery('fabric/drops/json', range.parameters), drops = await get(path, {}, signal);
  reasons.show(drops.reasons);
  flows.show(drops.flows);
  ports.show(range.isLive ? drops.ports : await withRecordedCounters(drops.ports, signal));
  render(byId('ports-note'), range.isLive ? 'counters of the latest poll' : 'mean of the range');
  render(byId('reasons-note'), !drops.history.enabled ? 'not available: the history is disabled'
    : `agents limit the rate of notifications${drops.history.complete ? '' : '; part of this range was not recorded'}`);
  showCurl([['Drops', path]]);
}, {interval: 5_000});
