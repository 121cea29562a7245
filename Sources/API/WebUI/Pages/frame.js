// What all pages have in common: navigation, whether the server answers, whether answers are complete, the curl lines.

import {make, setText} from './dom.js';
import {timeZone} from './format.js';
import {base, listeners, curl, loginAddress, Poll, request, session} from './server.js';
import {withScope} from './data/scope.js';
import {attackBanner} from './components/attack-banner.js';
import {copyButton} from './components/clipboard.js';
import {findLeaderAbsence, leaderNotice, showLeaderAbsence} from './components/leader-notice.js';
import {pageMenu, taskMenu} from './components/navigation.js';
import {applyPermissions} from './components/permissions.js';
import {scopeSelector} from './components/scope-selector.js';
import {searchField} from './components/search-field.js';
import {timeControl} from './components/time-control.js';

const health = make('span', {class: 'health', role: 'status'}, 'connecting');
const account = make('span', {class: 'account', hidden: true});
const warnings = make('div', {id: 'warnings', role: 'alert'});
const partial = make('p', {class: 'notice', role: 'status', hidden: true});

const header = make('header', {class: 'site'},
  make('a', {class: 'brand', href: new URL(withScope('html/index.html'), base).href},
    make('img', {src: new URL('html/icon.svg', base).href, alt: '', width: 20, height: 20}), 'Weir'),
  taskMenu, scopeSelector(), searchField(), health, account);
const views = make('button', {type: 'button', id: 'saved-views', class: 'end', onclick: async () => (await import('./components/saved-views.js')).showViews()}, 'Saved');
const help = make('a', {id: 'help', href: document.querySelector('link[rel=help]').href}, 'Help');
// Statements are in UTC.
const zone = !('utc' in document.body.dataset) && make('span', {class: 'muted time-zone', title: 'The time zone of this page'}, timeZone);
const toolbar = make('div', {class: 'toolbar'}, pageMenu, views, help, zone, 'timed' in document.body.dataset && timeControl());

document.body.prepend(make('a', {class: 'skip', href: '#main'}, 'Skip to content'), header, leaderNotice, attackBanner(), warnings, partial, toolbar);

session.then(applyPermissions);
session.then(caller => {
  if (!caller || caller.authentication === 'owner') return;
  const logOut = async () => {
    const response = await request('logout', {method: 'POST'});
    location.assign(loginAddress() + (response.ok ? '' : '&logout=failed'));
  };
  if (caller.authentication === 'anonymous') account.append(make('button', {type: 'button', class: 'link', onclick: () => location.assign(loginAddress())}, 'Log in'));
  else account.append(make('bdi', {}, caller.user), ` (${caller.role}) `);
  if (caller.authentication === 'session') account.append(make('button', {type: 'button', class: 'link', onclick: logOut}, 'Log out'));
  account.hidden = false;
});

/** `unknown` at first, then a key of `LEADER_TEXTS`. A coordinator serves most queries without a leader, so a response proves nothing. */
let leader = 'unknown';
const LEADER_TEXTS = {present: 'connected', absent: 'no leader', unconfirmed: 'server error'};
let failureTime = 0, isCheckingLeader = false;

function showConnection() {
  if (failureTime || leader === 'unknown') return;
  setText(health, LEADER_TEXTS[leader]);
  health.className = leader === 'present' ? 'health good' : 'health bad';
}

/**
 * Shows the server's warnings about an unsafe configuration. A failed request leaves the last ones in place.
 * Only the leader has them, so this request also shows whether there is one.
 */
async function checkServer() {
  const response = await request('warnings/json', {signal: AbortSignal.timeout(15_000)});
  const cluster = response.status === 503 ? await findLeaderAbsence() : null;
  if (cluster) leader = 'absent';
  else leader = response.status >= 500 ? 'unconfirmed' : 'present';
  showLeaderAbsence(cluster);
  showConnection();
  const texts = response.ok ? await response.json() : null;
  if (texts && texts.join('') !== warnings.textContent) warnings.replaceChildren(...texts.map(text => make('p', {class: 'notice bad'}, text)));
}

const serverCheck = new Poll(5_000, async () => {
  isCheckingLeader = true;
  // The requests of the page report a server that cannot be reached.
  await checkServer().catch(() => {});
  isCheckingLeader = false;
  return leader === 'present' ? undefined : 1_000;
});

/** Whether the banner about partial results is shown. */
export const isPartial = () => !partial.hidden;

listeners.answer = ({status, shards, warming}) => {
  failureTime = 0;
  if (status === 503 && leader === 'present' && !isCheckingLeader) serverCheck.again();
  showConnection();
  document.body.classList.remove('disconnected');
  // Responses that involve no shards say nothing about them.
  if (!shards) return;
  const [held, all] = shards.split('/').map(Number);
  if (held < all) {
    setText(partial, `Partial results: ${held} of ${all} shards are available. All figures exclude the agents of the missing shards.`);
  } else if (warming > 0) {
    setText(partial, `Partial results: ${warming} of ${all} shards lost their state and are warming up. Figures exclude their agents until those report again.`);
  }
  if (isPartial() === (held < all || warming > 0)) return;
  partial.hidden = !partial.hidden;
  dispatchEvent(new Event('partialchange'));
};
listeners.failure = error => {
  failureTime ||= Date.now();
  const seconds = Math.round((Date.now() - failureTime) / 1000);
  setText(health, `${error.message}${seconds > 2 ? `, for ${seconds} s` : ''}`);
  health.className = 'health bad';
  document.body.classList.add('disconnected');
};

/** The commands that give the same data, at the end of the page. `requests`: [[what, path, options]]. */
export function showCurl(requests) {
  let details = document.querySelector('details.curl');
  if (!details) {
    details = make('details', {class: 'curl'}, make('summary', {}, 'Equivalent curl commands'));
    document.querySelector('main').append(details);
  }
  const lines = requests.map(([what, path, options]) => ({what, command: curl(path, options)}));
  const text = JSON.stringify(lines);
  if (details.dataset.shown === text) return;
  details.dataset.shown = text;
  details.replaceChildren(details.firstElementChild, ...lines.map(({what, command}) => make('div', {}, what,
    make('pre', {}, make('code', {}, command), copyButton('Copy', () => command)))));
}
