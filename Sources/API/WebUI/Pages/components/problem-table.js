// @ts-check
// Fabric problems. Each leads to its port or switch, and its start time to that page at that moment.

import {duration} from '../format.js';
import {around, range} from '../data/time-range.js';
import {pageURL, portURL} from '../data/urls.js';
import {currentProblems} from '../data/fabric.js';
import {exported, locationColumn, numberColumn, table, timeColumn, viewColumn, wide} from './columns.js';
import {badge, element, sentence} from './elements.js';
import {refresh} from './refresh.js';

/** @typedef {import('../data/fabric.js').Problem} Problem */

/** @type {Record<string, string>} */
const levels = {critical: 'bad', warning: 'warn'};

/** @param {string} severity */
export const severityBadge = severity => badge(severity, levels[severity] ?? '');

/** @param {Problem} problem @param {import('../data/urls.js').Range} [times] */
export function problemURL({kind, location}, times) {
  const {agent, ifindex} = location ?? {};
  if (kind === 'collector_down') return pageURL('health', {}, times);
  if (kind === 'ddos_attack') return pageURL('protection');
  if (!agent && kind === 'threshold') return pageURL('events');
  if (!agent || kind === 'miscabling') return pageURL('topology', {}, times);
  return portURL(agent, ifindex, times);
}

/**
 * @param {HTMLElement} place @param {{label: string, isPast?: boolean, empty?: () => Node | null}} options
 * @returns {import('./columns.js').Table<Problem>}
 */
export const problemTable = (place, {label, isPast = false, empty}) => table(place, {
  label, empty, limit: 5, key: (/** @type {Problem} */ problem) => problem.id,
  columns: [
    viewColumn('Severity', problem => problem.severity, problem => severityBadge(problem.severity)),
    viewColumn('Problem', problem => problem.summary, problem =>
      element('a', {href: problemURL(problem, isPast ? around(problem.start, problem.end) : undefined)}, sentence(problem.summary))),
    exported({title: 'Kind', text: problem => problem.kind}), exported(locationColumn('Location', problem => problem.location)),
    wide(locationColumn('Other end', problem => problem.peer)),
    timeColumn('Start', problem => problem.start, problem => problemURL(problem, around(problem.start, problem.end))),
    ...isPast ? [wide(numberColumn('Duration', (/** @type {Problem} */ {start, end = start}) => end - start, duration, 'ms'))] : [],
  ],
});

/**
 * Fills a section with the current problems at some locations, and hides it while there are none or the range is in the past.
 * @param {HTMLElement} section @param {(location: import('../data/fabric.js').Location) => boolean} isRelevant
 */
export function showProblemsAt(section, isRelevant) {
  const problems = problemTable(section.appendChild(element('div')), {label: 'Problems'});
  return refresh(section, async signal => {
    const all = range.isOpen ? (await currentProblems(signal)).problems : [];
    const relevant = all.filter(({location, peer}) => isRelevant(location) || peer && isRelevant(peer));
    section.hidden = relevant.length === 0;
    problems.show(relevant);
  });
}
