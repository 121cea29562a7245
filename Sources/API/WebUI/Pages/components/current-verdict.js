// @ts-check
// What the checks find now, beyond a list of incidents. An empty list alone does not mean a healthy network.

import { counted } from '../format.js';
import { isPartial } from '../frame.js';
import { range } from '../data/time-range.js';
import { notice, verdict } from './elements.js';
import { problemItems } from './problem-table.js';

/**
 * An incident opens up to 30 seconds after its problem, and may be later than the time range.
 * @param {import('../data/fabric.js').Problem} problem
 * @param {import('../data/incidents.js').Incident[]} open
 */
function isListed(problem, open) {
  if (!range.isLive && problem.start > range.interval.to) return false;
  const nodes = [problem.location?.node, problem.peer?.node ?? problem.location?.node];
  // Lists omit the symptoms, so an incident with several may include any problem.
  return open.some((incident) => incident.count > 1 || nodes.includes(incident.location?.node));
}

/**
 * @param {Awaited<ReturnType<typeof import('../data/fabric.js').currentProblems>>} report
 * @param {import('../data/incidents.js').Incident[]} incidents those that are listed
 */
export function currentVerdict({ complete, coverage, problems, skippedBurstChecks }, incidents) {
  const open = incidents.filter(({ state, severity }) => state !== 'resolved' && severity !== 'info');
  const faults = problems.filter((problem) => problem.severity !== 'info' && !isListed(problem, open));
  const unlisted = faults.length > 0 && problemItems(faults.map((fault) => fault.id), faults);
  if (!complete || isPartial()) {
    const reason = 'Some shards are missing or warming up, so their switches were not checked.';
    return verdict('warn', 'The check is partial.', reason, unlisted);
  }
  if (unlisted) return verdict('warn', 'Failing now', unlisted);
  if (open.length > 0) return null;
  if (coverage.ports === 0) return notice('Nothing to check.', 'No agent reports port counters.');
  const checked = `Checked ${counted(coverage.ports, 'port')} and ${counted(coverage.links, 'known link')}.`;
  const skipped = skippedBurstChecks ? ` Short bursts were not checked at ${counted(skippedBurstChecks, 'port')}.` : '';
  return verdict('good', 'No problems found now.', checked + skipped);
}
