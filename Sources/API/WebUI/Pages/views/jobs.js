// @ts-check
// The GPU jobs of the time range, the stalled and slowed ones first.

import { count, dateTime, percent, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { get, unlessMissing } from '../data/api.js';
import { currentProblems, withIncidentSeverity } from '../data/fabric.js';
import { jobsPath, pathProblems, stepOf } from '../data/jobs.js';
import { hasScope } from '../data/scope.js';
import { jobURL, pageURL, parameter } from '../data/urls.js';
import { exported, numberColumn, table, viewColumn, wide } from '../components/columns.js';
import { byId, element, notice, render, sentence } from '../components/elements.js';
import { jobBadge, jobCaveats, statuses, stepText } from '../components/job-verdict.js';
import { pager } from '../components/pager.js';
import { problemTable } from '../components/problem-table.js';
import { refresh } from '../components/refresh.js';
import { textFilter } from '../components/text-filter.js';

/** @typedef {import('../data/jobs.js').Job} Job */

const pageSize = 100;

/**
 * null without the history.
 * @type {import('../data/jobs.js').Coverage & {jobs: Job[], count: number, statuses?: Record<string, number>} | null}
 */
let report = null;
/** @type {import('../data/fabric.js').Problem[]} */
let problems = [];

function emptyState() {
  if (!report) {
    return notice('Jobs are not available.', 'They require the history.');
  }
  if (hasScope || parameter('find')) return notice('Nothing matches the filter or the scope.');
  return notice(
    'No GPU jobs were found in this time range.',
    'Weir finds jobs in the RoCEv2 or Ultra Ethernet packets that switches sample.',
    element(
      'ul',
      {},
      element(
        'li',
        {},
        'Enable packet sampling on the leaves, because host agents cannot sample RDMA. See ',
        element('a', { href: pageURL('health') }, 'Health'),
        '.',
      ),
      element(
        'li',
        {},
        'Run hsflowd with ',
        element('code', {}, 'nvml {}'),
        ' on the hosts, to join the rails of a job and to detect stalls.',
      ),
      element('li', {}, 'To try it without GPUs, run ', element('code', {}, 'weir serve --demo gpu'), '.'),
    ),
  );
}

const urgency = (/** @type {Job} */ job) => statuses.indexOf(job.status);
/** @type {import('../components/columns.js').Table<Job>} */
const jobs = table(byId('jobs'), {
  label: 'Jobs',
  key: (job) => job.id,
  limit: pageSize,
  empty: emptyState,
  columns: [
    viewColumn('Job', (job) => job.id, (job) => element('a', { href: jobURL(job.id) }, sentence(job.id))),
    { ...viewColumn('Status', (job) => job.status, jobBadge), value: urgency },
    exported({ title: 'Reason', text: (job) => job.reason ?? '' }),
    exported({ title: 'Source', text: (job) => job.source }),
    numberColumn('Step', stepOf, stepText, 's'),
    wide(numberColumn('Baseline', (job) => job.baselineSeconds, stepText, 's')),
    numberColumn(
      'Network problems',
      (job) => report?.current && job.status !== 'ended' ? pathProblems(job).length : null,
      count,
    ),
    wide(numberColumn('Hosts', (job) => job.hostCount || null, count)),
    wide(numberColumn('NICs', (job) => job.addressCount, count)),
    wide(numberColumn('Traffic', (job) => job.bitsPerSecond, (rate) => scaled(rate, 'bit/s'), 'bit/s')),
    wide(numberColumn('ECN marks', (job) => job.ecnPercent, percent, '%')),
    wide(numberColumn('GPU load', (job) => job.gpuUtilization, percent, '%')),
    wide(numberColumn('GPU power', (job) => job.gpuWatts, (watts) => scaled(watts, 'W'), 'W')),
  ],
});
const problemList = problemTable(byId('problem-table'), { label: 'Problems' });
const pages = pager(byId('jobs'), () => reload());
textFilter(byId('find'), pages.restart);

function show() {
  const shown = report?.jobs ?? [];
  const ids = new Set(shown.flatMap((job) => job.problems)),
    relevant = problems.filter((problem) => ids.has(problem.id));
  jobs.show(shown);
  pages.show(pageSize, report?.count ?? 0);
  problemList.show(relevant);
  byId('problems').hidden = relevant.length === 0;
}

const reload = refresh(byId('list'), async (signal) => {
  const selection = { search: parameter('find'), ranked: true, brief: true, offset: pages.offset, limit: pageSize };
  report = await unlessMissing(get(jobsPath(undefined, selection), {}, signal));
  problems = await withIncidentSeverity((await currentProblems(signal)).problems, signal);
  show();
  const counts = report?.statuses ?? {};
  render(
    byId('summary'),
    statuses.flatMap((status) => counts[status] ? `${count(counts[status])} ${status}` : []).join(', '),
    report?.current === false && ` as of ${dateTime(report.to)}`,
  );
  render(
    byId('caveats'),
    report?.truncated && 'Only the jobs with the most samples are listed. ',
    report && report.jobs.length > 0 && jobCaveats(report),
  );
  showCurl([['Jobs', jobsPath()]]);
}, { interval: 5_000 });
