// @ts-check
// The status of a GPU job, and whether the network is a suspect.

import { counted, dateTime, scaled } from '../format.js';
import { isOfJob } from '../data/incidents.js';
import { pathProblems } from '../data/jobs.js';
import { range } from '../data/time-range.js';
import { pageURL } from '../data/urls.js';
import { badge, element, muted, sentence, verdict } from './elements.js';
import { kindText } from './problem-parts.js';
import { problemItems } from './problem-table.js';
import { caveats } from './range-chart.js';

/** @typedef {import('../data/jobs.js').Job} Job */
/** @typedef {import('../data/jobs.js').JobDetails} JobDetails */
/** @typedef {import('../data/fabric.js').Problem} Problem */

/** The most urgent first. @type {Record<string, string>} */
const levels = { stalled: 'bad', slowed: 'warn', unknown: '', running: 'good', ended: '' };
export const statuses = Object.keys(levels);
/** Unit: milliseconds. */
const lengthMax = 3_600_000;

/** @param {Job} job */
export const jobBadge = ({ status }) => badge(status, levels[status] ?? '');

/** @param {number | null} seconds */
export const stepText = (seconds) => scaled(seconds, 's');

/** What limits the accuracy of a report; null if nothing does. @param {import('../data/jobs.js').Coverage} report */
export const jobCaveats = (report) =>
  [
    range.length > lengthMax && 'Only the last hour of this range was analyzed.',
    caveats({ ...report, step: 0, times: [], truncated: false }),
  ].filter(Boolean).join(' ') || null;

/** @param {JobDetails} job */
function headline({ status, reason, stepSeconds: step, baselineSeconds: baseline, current, to }) {
  const title = `${status[0].toUpperCase()}${status.slice(1)}${current ? '' : ` as of ${dateTime(to)}`}`;
  if (status === 'stalled') return `${title}: it has stopped exchanging data, and ${reason}.`;
  if (reason) return `${title}: ${reason}.`;
  if (!step) {
    return `${title}: ${
      status === 'slowed'
        ? `it has not returned to its step of ${stepText(baseline)}`
        : 'no step was measured, so a slowdown would not be detected'
    }.`;
  }
  const change = status === 'slowed' && baseline
    ? ` instead of ${stepText(baseline)} (+${Math.round(100 * (step / baseline - 1))} %)`
    : '';
  return `${title}: a step takes ${stepText(step)}${change}.`;
}

/** @param {NonNullable<Problem['checked']>} checked */
const checkedView = ({ ports, switches, uncheckedPorts, complete, kinds }) => [
  element(
    'div',
    {},
    complete
      ? 'sFlow shows no cause in the network: check the hosts and the application.'
      : `No network problem was found, but the check is partial${
        uncheckedPorts > 0 ? `: counters are missing for ${counted(uncheckedPorts, 'port')}` : ''
      }.`,
  ),
  muted(
    `Checked ${counted(ports, 'port')} of ${counted(switches, 'switch', 'switches')} for: ${
      kinds.map(kindText).join(', ')
    }. `,
    'sFlow cannot show microbursts or a NIC’s retransmissions.',
  ),
];

/** @param {JobDetails} job @param {Problem[]} problems @returns {import('./elements.js').Content} */
function networkView(job, problems) {
  if (!job.current) {
    return [
      'Paths are checked only for the present. The ',
      element('a', { href: pageURL('incidents') }, 'incidents'),
      ' has the network’s incidents of that time.',
    ];
  }
  if (job.status === 'ended') return null;
  const ids = pathProblems(job), checked = problems.find(isOfJob)?.checked;
  if (ids.length > 0) {
    return [
      sentence(
        `${counted(ids.length, ids.length < job.problems.length ? 'suspect' : 'network problem')} on its paths:`,
      ),
      problemItems(ids, problems),
    ];
  }
  return checked ? checkedView(checked) : 'No network problem is reported on its paths.';
}

/** @param {JobDetails} job @param {Problem[]} problems its own, and those on its paths */
export function jobVerdict(job, problems) {
  const isInconclusive = job.status === 'running' && (job.reason || !job.stepSeconds || job.problems.length > 0);
  return verdict(
    isInconclusive ? '' : levels[job.status] ?? '',
    headline(job),
    job.reason && element('div', {}, `Its last data was sampled at ${dateTime(job.lastSeen)}.`),
    networkView(job, problems),
  );
}
