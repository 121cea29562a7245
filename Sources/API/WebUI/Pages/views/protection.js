// @ts-check
// Current and past DDoS attacks, their mitigations, and what is protected.

import { TimeChart } from '../chart.js';
import { name } from '../dom.js';
import { count, dateTime, duration, percent, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { segment } from '../server.js';
import { isIP, isPrefix } from '../data/addresses.js';
import { get, send } from '../data/api.js';
import { attackTitle, isMitigated, stateOf, targetText } from '../data/attacks.js';
import { addressCondition } from '../data/flow-language.js';
import { bandsWithin, onBands } from '../data/incidents.js';
import { around, range } from '../data/time-range.js';
import { pageURL, parameter } from '../data/urls.js';
import { change, confirmed } from '../components/actions.js';
import {
  nameColumn,
  numberColumn,
  sentenceColumn,
  table,
  timeColumn,
  viewColumn,
  wide,
} from '../components/columns.js';
import { badge, button, byId, element, figure, notice, render } from '../components/elements.js';
import { hostLink } from '../components/mentions.js';
import { modeNames, protectionForm } from '../components/protection-form.js';
import { refresh } from '../components/refresh.js';

/** @typedef {import('../data/attacks.js').Attack} Attack */
/** @typedef {import('../data/attacks.js').PastAttack} PastAttack */

/** A wide attack can have dozens of rules. */
const listedMax = 3;
const tunnelsListedMax = 10;
const notableError = 0.3;
/** An attack that was seen only once has no duration. Unit: milliseconds. */
const shortestAttack = 1_000;
let selected = parameter('attack'), isDetecting = false;
/** @type {import('../components/protection-form.js').Settings} */
let settings = {};

/** @param {object} [members] */
const pairs = (members = {}) => Object.entries(members).map((pair) => pair.join(' ')).join(', ');

/** @param {Attack} attack */
const rulesText = ({ mitigations }) =>
  [
    ...mitigations.slice(0, listedMax).map(({ route, match, then }) =>
      route ? `route ${pairs(route)}` : `${pairs(then)} for ${pairs(match)}`
    ),
    mitigations.length > listedMax && `${mitigations.length - listedMax} more`,
  ].filter(Boolean).join('; ');

/** @param {Attack} attack */
const mitigationText = (attack) =>
  [
    rulesText(attack),
    attack.actions.at(-1)?.action === 'hook' && 'delegated to the web hook',
    attack.routers.length > 0 && `sent to ${attack.routers.join(', ')}`,
    attack.reason,
    attack.warning,
  ].filter(Boolean).join('; ');

/** @param {import('../data/attacks.js').Load} load */
const packetsText = ({ packets, error = 0 }) =>
  scaled(packets) + (error >= notableError ? ` ±${Math.round(100 * error)} %` : '');

/** The actions in order, with their delay and the routers that were sent them. @param {PastAttack} attack */
const actionsText = ({ actions, began }) =>
  actions.filter((step) => step.action !== 'none').map(({ action, time, routers }) =>
    (time - began < 1_000 ? action : `${action} after ${duration(time - began)}`) +
    (action === 'hook' ? '' : ` (${routers.join(', ') || 'sent to no router'})`)
  ).join(', ') || 'alert only';

/** The attack's traffic at its moment. @param {PastAttack} attack */
const trafficURL = ({ target, scope, began, seen }) =>
  pageURL('flows', {
    keys: 'destination,transport,sourceport',
    filter: isIP(target) || isPrefix(target) ? `${scope === 'outgoing' ? 'src' : 'dst'} ${target}` : '',
  }, around(began, seen));

/** @param {Attack} attack */
function decisions(attack) {
  /** @param {string} action @param {string} method @param {string} question @param {string} consequence */
  const choice = (action, method, question, consequence) =>
    button(action, async () => {
      if (await confirmed(action, question, consequence)) {
        await change(
          () => send(`protection/attacks/${segment(attack.name)}/json`, { method }),
          reload,
          byId('action-refusal'),
        );
      }
    }, { class: action === 'Mitigate' ? 'main' : '', 'data-action': action, 'data-needs': 'protect' });
  const title = attackTitle(attack), learning = settings.learn ? ' Its traffic then counts towards the baseline.' : '';
  const canMitigate = attack.needsApproval || attack.ignored && (settings.mode ?? 'watch') !== 'watch';
  const isPending = ['waiting', 'active', 'failed'].includes(attack.state),
    isApplied = isPending && !attack.needsApproval;
  return element(
    'span',
    { class: 'buttons' },
    canMitigate &&
      choice(
        'Mitigate',
        'POST',
        `Mitigate ${title}?`,
        `Routers will be sent: ${rulesText(attack) || 'the first configured action'}.` +
          (attack.warning ? ` Warning: ${attack.warning}.` : ''),
      ),
    isApplied &&
      choice(
        'Withdraw',
        'DELETE',
        `Withdraw the mitigation of ${title}?`,
        `The attack will reach its target again, and will be ignored.${learning}`,
      ),
    !attack.ignored && !isApplied && Boolean(isPending || settings.learn && attack.state === 'watching') &&
      choice('Ignore', 'DELETE', `Ignore ${title}?`, `It will not be mitigated.${learning}`),
  );
}

/** @type {import('../components/columns.js').Table<Attack>} */
const attacks = table(byId('attacks'), {
  label: 'Ongoing attacks',
  key: (attack) => attack.name,
  columns: [
    viewColumn('Attack', attackTitle, (attack) =>
      button(name(attackTitle(attack)), () => {
        selected = attack.name;
        reload();
      }, { class: 'link' })),
    viewColumn('State', (attack) => stateOf(attack)[0], (attack) => badge(...stateOf(attack))),
    viewColumn('', undefined, decisions),
    { ...numberColumn('Packets/s', (attack) => attack.now.packets), text: (attack) => packetsText(attack.now) },
    numberColumn('Bits/s', (attack) => attack.now.bits),
    numberColumn('Sources, estimated', (attack) => attack.now.sources),
    timeColumn('Start', (attack) => attack.began, trafficURL),
    sentenceColumn('Mitigation', mitigationText),
    numberColumn('Collateral, bits/s', (attack) => attack.usual?.bits),
  ],
  empty: () =>
    isDetecting
      ? notice('No attack.', 'No threshold is exceeded for the protected addresses.')
      : notice('Detection is not running.'),
});

/** @type {import('../components/columns.js').Table<PastAttack>} */
const past = table(byId('past'), {
  label: 'Past attacks',
  key: (attack) => `${attack.name} ${attack.began}`,
  columns: [
    timeColumn('Start', (attack) => attack.began, trafficURL),
    viewColumn('Target', targetText, (attack) => hostLink(targetText(attack))),
    nameColumn('Kind', (attack) => attack.scope === 'outgoing' ? `${attack.kind}, outgoing` : attack.kind),
    wide(numberColumn('Duration', (attack) => attack.seen - attack.began, duration, 'ms')),
    wide({ ...numberColumn('Peak packets/s', ({ peak }) => peak.packets), text: ({ peak }) => packetsText(peak) }),
    numberColumn('Peak bits/s', (attack) => attack.peak.bits),
    sentenceColumn('Actions', actionsText),
  ],
  empty: () => notice('None yet.', 'The last 200 attacks are listed here.'),
});

const chart = new TimeChart(byId('chart'), {
  label: 'Attack traffic',
  window: Infinity,
  format: (/** @type {number} */ value) => scaled(value, 'bit/s'),
});
/** @type {import('../components/columns.js').Table<Attack['senders'][number]>} */
const sources = table(byId('sources'), {
  label: 'Sources',
  key: (row) => row.address,
  columns: [
    viewColumn('Address', (row) => row.address, (row) => hostLink(row.address)),
    numberColumn('Share', (row) => 100 * row.share, percent, '%'),
    nameColumn('Country', (row) => row.country ?? ''),
  ],
  empty: () => notice('Not known yet.'),
});

/** The attack whose details are shown. @type {PastAttack | undefined} */
let detailed;
/** @type {ReturnType<typeof import('../components/attack-origins.js').attackOrigins> | undefined} */
let showOrigins;

/** The target of an attack on a group is only its first prefix. @param {PastAttack} attack */
function targetsOf({ scope, group, target }) {
  const prefixes = scope === 'group' ? settings.groups?.[group]?.prefixes : undefined;
  return [prefixes ?? target].flat().flatMap((list) => list.split(/[\s,]+/)).filter(Boolean);
}

const reloadOrigins = refresh(byId('origins'), async (signal) => {
  if (!detailed) return;
  const { scope, kind, began, seen } = detailed, isOutgoing = scope === 'outgoing';
  const filter = addressCondition(isOutgoing ? 'source' : 'destination', ...targetsOf(detailed));
  const { attackOrigins } = await import('../components/attack-origins.js');
  showOrigins ??= attackOrigins(byId('origins'));
  await showOrigins({ filter, isOutgoing, kind, from: began, to: Math.max(seen, began + shortestAttack) }, signal);
}, { interval: 5_000, isTimed: false });

/**
 * Shows the selected attack; the link of an alert selects by time.
 * @param {Attack[]} current
 * @param {PastAttack[]} ended
 */
function showDetails(current, ended) {
  const { from, to } = range.interval;
  /** @type {(PastAttack & Partial<Attack>) | undefined} */
  const attack = current.find((one) => one.name === selected) ??
    (range.isLive ? undefined : [...current, ...ended].find((one) => one.began >= from && one.began < to)) ??
    current[0];
  const isAnother = attack?.name !== detailed?.name || attack?.began !== detailed?.began;
  detailed = attack;
  if (isAnother) reloadOrigins();
  byId('one').hidden = byId('origins').hidden = !attack;
  if (!attack) return;
  render(
    byId('what'),
    name(attackTitle(attack)),
    element(
      'small',
      {},
      `began ${dateTime(attack.began)} · `,
      element('a', { href: trafficURL(attack) }, 'Explore its traffic'),
    ),
  );
  chart.show({
    times: attack.moments.map(([time]) => time),
    end: attack.moments.at(-1)?.[0],
    events: bandsWithin(attack.moments[0]?.[0] ?? attack.began, attack.seen),
    series: [{ label: attack.kind, colour: '--c3', kind: 'area', values: attack.moments.map(([, , bits]) => bits) }],
  });
  byId('source-panel').hidden = !attack.senders;
  sources.show(attack.senders ?? []);
}

/** @param {Attack[]} current */
function showFigures(current) {
  const isOff = Object.keys(settings.groups ?? {}).length === 0 && !settings.group, mode = settings.mode ?? 'watch';
  render(
    byId('stage'),
    isOff && notice('Nothing is protected.', 'Enter prefixes below, or start the server with --protect 192.0.2.0/24.'),
  );
  const mitigated = current.filter(isMitigated).length,
    waiting = current.filter((attack) => attack.needsApproval).length;
  render(
    byId('figures'),
    figure('Ongoing attacks', count(current.length), current.length > 0 ? 'bad' : ''),
    figure('Bits/s', scaled(current.reduce((sum, attack) => sum + attack.now.bits, 0))),
    figure('Mitigated', count(mitigated)),
    figure('Not mitigated', count(current.length - mitigated), current.length > mitigated ? 'bad' : ''),
    figure('Awaiting approval', count(waiting), waiting > 0 ? 'warn' : ''),
    figure('Mode', modeNames[mode], 'long'),
  );
  byId('withdraw').hidden = mode === 'watch';
}

/**
 * @param {{warning?: string, perAgent?: boolean, stale: {name: string, neighbors: string[], until: number, reason:
 *   string}[]}} report
 */
function showWarnings({ warning, perAgent, stale }) {
  const texts = [
    warning && `Detection is partial: ${warning}.`,
    perAgent && 'Without a topology or the history, an attack that is spread over several agents can be missed.',
    ...stale.slice(0, listedMax).map((one) =>
      `${one.neighbors.join(', ')} may apply ${one.name} until ${dateTime(one.until)}: ${one.reason}.`
    ),
    stale.length > listedMax && `${stale.length - listedMax} more withdrawn mitigations may still be applied.`,
  ].filter(Boolean);
  render(byId('mitigation-warnings'), texts.join(' '));
  byId('mitigation-warnings').hidden = texts.length === 0;
}

/** @param {{source: string, destination: string, state: string}[]} tunnels */
function showTunnels(tunnels = []) {
  const texts = tunnels.slice(0, tunnelsListedMax).map((one) => `${one.source} to ${one.destination} (${one.state})`);
  if (tunnels.length > texts.length) texts.push(`${tunnels.length - texts.length} more`);
  render(byId('tunnels'), `Tunnels that mitigations never cut off: ${texts.join(', ')}.`);
  byId('tunnels').hidden = tunnels.length === 0;
}

const reload = refresh(byId('state'), async (signal) => {
  const [known, report] = await Promise.all(
    ['protection/json', 'protection/attacks/json'].map((path) => get(path, {}, signal)),
  );
  [settings, isDetecting] = [known, report.detecting];
  showSettings(settings);
  showWarnings(report);
  showTunnels(report.tunnels);
  attacks.show(report.attacks);
  past.show(report.past);
  showDetails(report.attacks, report.past);
  showFigures(report.attacks);
}, { interval: 1_000, isTimed: false });
const showSettings = protectionForm(reload);

byId('withdraw').addEventListener('click', async () => {
  if (
    !await confirmed(
      'Withdraw all',
      'Withdraw all mitigations?',
      'Attacks will reach their targets again, and the mode is set to alert only.',
    )
  ) return;
  await change(() => send('protection/mitigations/json', { method: 'DELETE' }), reload, byId('action-refusal'));
});

onBands(() => reload());
showCurl([
  ['Attacks', 'protection/attacks/json'],
  ['Settings', 'protection/json'],
  ['Protect', 'protection/json', {
    method: 'PUT',
    body: { groups: { protect: { prefixes: ['192.0.2.0/24'] } }, mode: 'ask' },
  }],
  ['Withdraw all mitigations', 'protection/mitigations/json', { method: 'DELETE' }],
]);
