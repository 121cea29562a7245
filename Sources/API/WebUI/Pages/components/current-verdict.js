// @ts-check
// What the checks find now, for a list without open incidents. An empty list alone does not mean a healthy network.

import { counted } from '../format.js';
import { isPartial } from '../frame.js';
import { notice, verdict } from './elements.js';
import { problemItems } from './problem-table.js';

/**
 * @param {Awaited<ReturnType<typeof import('../data/fabric.js').currentProblems>>} report
 * @param {import('../data/incidents.js').Incident[]} incidents those that are listed
 */
export function currentVerdict({ complete, coverage, problems }, incidents) {
  const hasOpen = incidents.some(({ state, severity }) => state !== 'resolved' && severity !== 'info');
  const faults = problems.filter((problem) => problem.severity !== 'info');
  // An incident opens up to 30 seconds after its problem, or may be later than the time range.
  const unlisted = !hasOpen && faults.length > 0 && problemItems(faults.map((fault) => fault.id), faults);
  if (!complete || isPartial()) {
    const reason = 'Some shards are missing or warming up, so their switches were not checked.';
    return verdict('warn', 'The check is partial.', reason, unlisted);
  }
  if (unlisted) return verdict('warn', 'Failing now', unlisted);
  if (hasOpen) return null;
  if (coverage.ports === 0) return notice('Nothing to check.', 'No agent reports port counters.');
  const checked = `Checked ${counted(coverage.ports, 'port')} and ${counted(coverage.links, 'known link')}.`;
  return verdict('good', 'No problems found now.', checked);
}
