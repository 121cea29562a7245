// @ts-check
// Five things to try in the demo, until the visitor dismisses them.

import { base } from '../server.js';
import { localItems } from '../data/storage.js';
import { serverTime } from '../data/time-range.js';
import { pageURL } from '../data/urls.js';
import { button, element, render } from './elements.js';

const storageKey = `${base} dismissed the demo tips`;
const betweenWorkloads = 'sourceworkload!=-&destinationworkload!=-';

/** "What changed" needs a fixed range. Whole minutes keep the link from changing with each refresh. */
function lastHour() {
  const minute = 60_000, to = Math.floor(serverTime() / minute) * minute;
  return { from: to - 60 * minute, to };
}

/** Those about the past have no link until it is recorded. @param {boolean} hasPast */
const tips = (hasPast) => [
  ['Find the cause of an incident', 'and the flows that it affects', pageURL('incidents', {}, {})],
  [
    'See what customers would be billed',
    'and which link is filling up',
    hasPast && pageURL('capacity', { period: '30d', by: 'customer' }, {}),
  ],
  [
    'Compare this hour with yesterday',
    'and see what changed',
    hasPast && pageURL('flows', { previous: 'day', explain: 'chart' }, lastHour()),
  ],
  [
    'See which workloads talk to each other',
    'by name instead of by address',
    pageURL('flows', { keys: 'sourceworkload,destinationworkload', filter: betweenWorkloads }, {}),
  ],
  ['Review a DDoS attack', 'which ended before the demo started', pageURL('protection', {}, {})],
];

/**
 * @param {HTMLElement} section
 * @param {{jobs?: Record<string, {runs: number}>}} analyzer the response of `/analyzer/json`
 */
export function showDemoTips(section, analyzer) {
  const history = analyzer.jobs?.['demo-history'];
  section.hidden = !history || localItems.getItem(storageKey) !== null;
  if (!history || section.hidden) return;
  function dismiss() {
    localItems.setItem(storageKey, 'true');
    section.hidden = true;
  }
  const hasPast = history.runs > 0;
  const state = hasPast ? 'this network is simulated' : 'five weeks of history will be ready within a minute';
  render(
    section,
    element('h2', {}, 'Five things to try', element('small', {}, state), button('Dismiss', dismiss, { class: 'link' })),
    element(
      'ol',
      {},
      tips(hasPast).map(([title, rest, url]) =>
        element('li', {}, url ? element('a', { href: url }, title) : title, `, ${rest}.`)
      ),
    ),
  );
}
