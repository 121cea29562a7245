// @ts-check
// The flow explorer's view of what a selection sends and receives, such as a tenant, a VNI or a subnet.

import { scaled } from '../format.js';
import { bothDirections } from '../data/directions.js';
import { keyAt } from '../data/flow-language.js';
import { isRate, symbolOf, topFlows } from '../data/flows.js';
import { hasScope } from '../data/scope.js';
import { byId, render } from './elements.js';
import { FlowPanel } from './flow-panel.js';
import { otherFlowsSwitch } from './other-flows.js';

const directions = [
  { id: 'sent', label: 'Sent', end: 'source' },
  { id: 'received', label: 'Received', end: 'destination' },
].map(({ id, label, end }) => ({
  id,
  end,
  panel: new FlowPanel({
    label,
    chart: byId(`${id}-chart`),
    table: byId(`${id}-flows`),
    omitsOther: otherFlowsSwitch(byId(`${id}-chart`)),
  }),
}));

/** Maxima at different ports have no sum. @param {import('../data/flows.js').FlowResult} result */
function totalText({ mode, flows, totalMean, isLowerBound, query }) {
  if (!['dedup', 'direction', 'sum', 'edge'].includes(mode) || flows.length === 0) return '';
  return `; mean ${isLowerBound ? 'at least ' : ''}${scaled(totalMean, symbolOf(query))}`;
}

/**
 * @param {import('../data/flows.js').FlowQuery} query without the selections
 * @param {import('../data/selections.js').Selection[]} selections
 * @param {string} level the prefix of the keys
 * @param {AbortSignal} signal
 */
export async function showDirections(query, selections, level, signal) {
  const filters = bothDirections(query.filter ?? '', selections);
  for (const [index, { id, end, panel }] of directions.entries()) {
    const result = await topFlows({
      ...query,
      keys: [keyAt(end, level)],
      unit: isRate(query) ? query.unit : 'bits',
      filter: filters[index],
      endpoint: hasScope ? end : '',
    }, signal);
    // Without the history, flows are those that the ports of the scope sample, which is what it sends.
    byId(id).hidden = hasScope && !result.isRecorded && end === 'destination';
    render(byId(`${id}-note`), `by ${end}`, totalText(result));
    await panel.show(result);
  }
}
