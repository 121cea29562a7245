// @ts-check
// The menu: tasks in the header, and the pages of the current task below it.

import { base, Poll, request, session } from '../server.js';
import { sessionItems } from '../data/storage.js';
import { range } from '../data/time-range.js';
import { pageURL } from '../data/urls.js';
import { element, render } from './elements.js';

/**
 * Titles by page. `details` are the pages that are reached by links only.
 * @type {{title: string, pages: Record<string, string>, details?: string[]}[]}
 */
const tasks = [
  { title: 'Overview', pages: { index: 'Overview' } },
  { title: 'Incidents', pages: { incidents: 'Incidents' }, details: ['incident'] },
  {
    title: 'Traffic',
    pages: { flows: 'Flows', matrix: 'Matrix', path: 'Path', metrics: 'Metrics' },
    details: ['host'],
  },
  {
    title: 'Fabric',
    pages: { topology: 'Topology', agents: 'Devices', ecmp: 'ECMP', drops: 'Drops', capacity: 'Capacity' },
    details: ['switch', 'port', 'statement'],
  },
  { title: 'Jobs', pages: { jobs: 'Jobs' }, details: ['job'] },
  { title: 'DDoS', pages: { protection: 'Protection', routing: 'Routing' } },
  { title: 'Settings', pages: { settings: 'Settings' } },
  {
    title: 'System',
    pages: {
      health: 'Health',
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

/** Pages that apply to some installations or users only. */
const optionalPages = ['jobs', 'cluster', 'audit'];
/** The next page begins with this one's findings, so that its menu does not jump. @param {string} page */
const storageKey = (page) => `${base} has ${page}`;
/** @param {string} page */
const applies = (page) =>
  !optionalPages.includes(page) || page === currentPage || sessionItems.getItem(storageKey(page)) === 'true';

export const taskMenu = element('nav', { 'aria-label': 'Tasks' }), pageMenu = element('nav', { 'aria-label': 'Pages' });

/** @param {string} page @param {string} title @param {string | false} current */
const entry = (page, title, current) =>
  element('a', {
    href: page === 'api' ? new URL('api/', base).href : pageURL(page),
    'aria-current': current,
  }, title);

function show() {
  const offered = tasks.filter((task) => task === currentTask || Object.keys(task.pages).some(applies));
  render(
    taskMenu,
    offered.map((task) => entry(Object.keys(task.pages)[0], task.title, task === currentTask && 'true')),
  );
  render(
    pageMenu,
    Object.entries(currentTask?.pages ?? {}).filter(([page]) => applies(page))
      .map(([page, title]) => entry(page, title, page === currentPage && 'page')),
  );
}

/** @param {string} page @param {boolean} isOffered */
function offer(page, isOffered) {
  sessionItems.setItem(storageKey(page), String(isOffered));
  show();
}

/** null after a failure. @param {string} route */
const probe = (route) => request(route, {}).then((response) => response.ok ? response.json() : null).catch(() => null);

show();
range.onChange(show);
session.then((caller) => offer('audit', ['protect', 'admin'].includes(caller?.role)));
// A cluster that cannot respond needs its page most.
probe('cluster/json').then((cluster) => offer('cluster', cluster?.role !== 'serve'));
new Poll(30_000, async () => {
  // Jobs are found in RoCE and Ultra Ethernet packets. Listing them would scan the history.
  const keys = await probe('flowkeys/json');
  if (keys) offer('jobs', Object.keys(keys).some((key) => /^(ibbt|uet)/.test(key)));
});
