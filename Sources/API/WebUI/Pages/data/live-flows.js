// @ts-check
// Stands in for a disabled history: polls a temporary flow definition and retains the results. A definition costs the
// server CPU time for every sample, so it is deleted when the page no longer uses it.

import { request, segment } from '../server.js';
import { get, send } from './api.js';
import { range } from './time-range.js';

/** @typedef {{time: number, values: Map<string, number>}} Sample */

const samplesMax = 300, flowsMax = 30;
/** Unit: milliseconds. */
const idleMax = 15_000, step = 4_000;
/** By query. @type {Map<string, {name: string, usedAt: number, samples: Sample[]}>} */
const active = new Map();

/** Deletes the definitions that were last used before a time. @param {number} time */
function release(time) {
  const unused = [...active].filter(([, entry]) => entry.usedAt < time);
  for (const [key] of unused) active.delete(key);
  for (const name of new Set(unused.map(([, entry]) => entry.name))) {
    if ([...active.values()].some((entry) => entry.name === name)) continue;
    // If this fails, the server removes it after five minutes.
    request(`temporaryflow/${segment(name)}/json`, { method: 'DELETE', keepalive: true }).catch(() => {});
  }
}

addEventListener('pagehide', () => release(Infinity));

/**
 * A result in the format of `/history/flows`.
 * @param {object} definition @param {string} agents @param {string | undefined} mode @param {AbortSignal} signal
 */
export async function liveFlows(definition, agents, mode, signal) {
  if (!range.isLive) return { ...range.interval, step, times: [], gaps: [], flows: [] };
  const key = JSON.stringify([definition, agents, mode]), now = Date.now();
  // Also renews the definition, and restores it after a restart of the server.
  const { name } = await send('temporaryflow/json', { method: 'POST', body: { ...definition, n: 20 } });
  const samples = active.get(key)?.samples ?? [];
  active.set(key, { name, usedAt: now, samples });
  release(now - idleMax);
  const parameters = { maxFlows: flowsMax, aggMode: mode === 'agent' ? 'max' : mode };
  /** @type {{key: string, value: number}[]} */
  const rows = await get(`activeflows/${segment(agents)}/${segment(name)}/json`, parameters, signal);
  samples.push({ time: now, values: new Map(rows.map((row) => [row.key, row.value])) });
  while (samples.length > samplesMax || samples[0].time < now - range.length) samples.shift();
  const flows = rows.map((row) => {
    const points = samples.map(({ values }) => values.size > 0 ? values.get(row.key) ?? 0 : null),
      known = points.filter((point) => point !== null);
    return { ...row, points, rate: known.reduce((sum, point) => sum + point, 0) / known.length };
  });
  return {
    from: Math.min(samples[0].time, now - 30_000),
    to: now,
    step,
    times: samples.map((sample) => sample.time),
    gaps: [],
    flows,
  };
}
