// @ts-check
// The menu: tasks in the header, and the pages of the current task below it.

import { base, session } from '../server.js';
import { range } from '../data/time-range.js';
import { pageURL, timelineURL } from '../data/urls.js';
import { element, render } from './elements.js';

/**
 * Titles by page. `details` are the pages that are reached by links only.
 * @type {{title: string, pages: Record<string, string>, details?: string[]}[]}
 */
const tasks = [
  { title: 'Overview', pages: { index: 'Overview', timeline: 'Timeline' }, details: ['incident'] },
  { title: 'Traffic', pages: { flows: 'Flows', path: 'Path', metrics: 'Metrics' }, details: ['host'] },
  {
    title: 'Fabric',
    pages: { topology: 'Topology', agents: 'Devices', ecmp: 'ECMP', drops: 'Drops' },
    details: ['switch', 'port', 'link'],
  },
  { title: 'Jobs', pages: { jobs: 'Jobs' }, details: ['job'] },
  { title: 'Alerts', pages: { alerts: 'Alerts', events: 'Events' } },
  { title: 'DDoS', pages: { protection: 'Protection', routing: 'Routing' } },
  {
    title: 'System',
    pages: {
      health: 'Health',
      setup: 'Setup',
      cluster: 'Cluster',
      applications: 'Applications',
      audit: 'Audit log',
      api: 'API',
    },
  },
];

const path = location.pathname.slice(base.pathname.length);
export const currentPage = path.startsWith('api/') ? 'api' : path.match(/(\w+)\.html$/)?.[1] ?? 'index';
const currentTask = tasks.find(({ pages, details }) => currentPage in pages || details?.includes(currentPage));
let canAudit = false;

export const taskMenu = element('nav', { 'aria-label': 'Tasks' }), pageMenu = element('nav', { 'aria-label': 'Pages' });

/** @param {string} page @param {string} title @param {string | false} current */
const entry = (page, title, current) =>
  element('a', {
    href: page === 'api' ? new URL('api/', base).href : page === 'timeline' ? timelineURL() : pageURL(page),
    'aria-current': current,
  }, title);

function show() {
  render(taskMenu, tasks.map((task) => entry(Object.keys(task.pages)[0], task.title, task === currentTask && 'true')));
  render(
    pageMenu,
    Object.entries(currentTask?.pages ?? {}).filter(([page]) => page !== 'audit' || canAudit)
      .map(([page, title]) => entry(page, title, page === currentPage && 'page')),
  );
}

show();
range.onChange(show);
session.then((caller) => {
  canAudit = ['protect', 'admin'].includes(caller?.role);
  show();
});
