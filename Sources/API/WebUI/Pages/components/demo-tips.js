// @ts-check
// Five things to try in the demo, until the visitor dismisses them.

import { base } from '../server.js';
import { pageURL } from '../data/urls.js';
import { button, element, render } from './elements.js';

const storageKey = `${base} dismissed the demo tips`;

/** If the browser denies its storage, the tips stay dismissed until the page is left. */
let isDismissed = false;
try {
  isDismissed = localStorage.getItem(storageKey) !== null;
} catch {
  // The tips are shown.
}

function storeDismissal() {
  isDismissed = true;
  try {
    localStorage.setItem(storageKey, 'true');
  } catch {
    // They return with the next visit.
  }
}

const tips = () => [
  ['Find the cause of an incident', 'and the flows that it affects', pageURL('incidents', {}, {})],
  [
    'See what customers would be billed',
    'and which link is filling up',
    pageURL('capacity', { period: '30d', by: 'customer' }, {}),
  ],
  ['Compare this hour with yesterday', 'and see what changed', pageURL('flows', { previous: 'day' }, { from: '-1h' })],
  [
    'See which workloads talk to each other',
    'by name instead of by address',
    pageURL('flows', { keys: 'sourceworkload,destinationworkload' }, {}),
  ],
  ['Review a DDoS attack', 'which ended before the demo started', pageURL('protection', {}, {})],
];

/**
 * @param {HTMLElement} section
 * @param {{jobs?: Record<string, {runs: number}>}} analyzer the response of `/analyzer/json`
 */
export function showDemoTips(section, analyzer) {
  const history = analyzer.jobs?.['demo-history'];
  section.hidden = !history || isDismissed;
  if (!history || section.hidden) return;
  function dismiss() {
    storeDismissal();
    section.hidden = true;
  }
  const state = history.runs > 0 ? 'this network is simulated' : 'five weeks of history will be ready within a minute';
  render(
    section,
    element('h2', {}, 'Five things to try', element('small', {}, state), button('Dismiss', dismiss, { class: 'link' })),
    element(
      'ol',
      {},
      tips().map(([title, rest, url]) => element('li', {}, element('a', { href: url }, title), `, ${rest}.`)),
    ),
  );
}
