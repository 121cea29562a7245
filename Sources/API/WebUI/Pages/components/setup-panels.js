// @ts-check
// The panels of Health that say where to send sFlow, why none arrives, and how far the numbers can be trusted.

import { count, counted, percent } from '../format.js';
import { addressText } from '../data/addresses.js';
import { get } from '../data/api.js';
import { switchCommands } from '../data/switch-commands.js';
import { pageURL } from '../data/urls.js';
import { copyButton } from './clipboard.js';
import { nameColumn, numberColumn, sentenceColumn, table } from './columns.js';
import { button, byId, element, formById, render, sentence, verdict } from './elements.js';
import { problemTable } from './problem-table.js';
import { refresh } from './refresh.js';

/**
 * @typedef {{transitPorts: number, linkedPorts: number, unknownPorts: number, linkedShare?: number | null}} Coverage
 */

const [form, fields] = formById('target');
let platform = 'Arista EOS', isEdited = false;

function showCommands() {
  const all = switchCommands(fields.address.value.trim() || 'COLLECTOR_ADDRESS', Number(fields.port.value) || 6343);
  render(
    byId('platforms'),
    Object.keys(all).map((title) =>
      button(title, () => {
        platform = title;
        showCommands();
      }, { 'aria-pressed': String(title === platform) })
    ),
  );
  render(byId('commands'), all[platform].lines.join('\n'));
  render(byId('platform-note'), all[platform].note);
}

form.addEventListener('input', () => {
  isEdited = true;
  showCommands();
});
byId('copy').append(copyButton('Copy', () => byId('commands').textContent ?? ''));
showCommands();

/**
 * Behind address translation, the listeners' own addresses are of no use to a switch.
 * @param {string} address empty if unknown
 * @param {number} port 0 if unknown
 */
function showExternalTarget(address, port) {
  const where = address ? `at ${address}` : 'behind NAT or a Kubernetes service';
  render(byId('listening'), `Weir receives sFlow ${where}${port ? `, UDP port ${port}` : ''}.`);
  render(byId('target-note'), address && port ? '' : 'Enter the address and port that the switches reach.');
  if (isEdited) return;
  [fields.address.value, fields.port.value] = [address, port ? String(port) : ''];
  showCommands();
}

/**
 * @param {{source: string, listeners: {port?: number, addresses: string[]}[], external?: {address?: string, port?:
 *   number}}} setup
 */
function showListeners({ source, listeners, external }) {
  if (external && listeners.length > 0) {
    return showExternalTarget(external.address ?? '', external.port ?? listeners[0].port ?? 0);
  }
  const targets = listeners.flatMap(({ port, addresses }) =>
    port ? addresses.map((address) => ({ address: addressText(address), port })) : []
  );
  const reachable = targets.filter(({ address }) => !/^(127\.|::1$|fe80:)/.test(address));
  // The address by which the browser reaches Weir is known to be routed.
  const best = reachable.find(({ address }) => address === location.hostname.replace(/[[\]]/g, '')) ?? reachable[0] ??
    targets[0];
  const origin = source === 'demo'
    ? 'The traffic is simulated. '
    : source === 'replay'
    ? 'The traffic is replayed from a capture. '
    : '';
  render(
    byId('listening'),
    origin,
    best ? `Weir receives sFlow at ${best.address}, UDP port ${best.port}.` : 'No sFlow listener is known.',
  );
  render(byId('addresses'), targets.map(({ address }) => element('option', { value: address })));
  render(
    byId('target-note'),
    best && reachable.length === 0
      ? 'Other devices cannot reach this address.'
      : 'Behind NAT or a load balancer, enter the address that the switches reach.',
  );
  if (isEdited || !best) return;
  [fields.address.value, fields.port.value] = [best.address, String(best.port)];
  showCommands();
}

/** @param {{ports: number, agreeing: number, mismatched: number}} sampling */
function samplingVerdict({ ports, agreeing, mismatched }) {
  const rest = ports > agreeing + mismatched &&
    `Not compared: ${counted(ports - agreeing - mismatched, 'port')} with too few samples.`;
  if (mismatched > 0) {
    return verdict(
      'warn',
      `Flow rates are wrong at ${counted(mismatched, 'port')}.`,
      `Samples and counters agree at ${counted(agreeing, 'other port')}. `,
      rest,
    );
  }
  if (agreeing > 0) return verdict('good', `Samples and counters agree at ${counted(agreeing, 'port')}.`, rest);
  return verdict(
    '',
    'No port has been compared yet.',
    'This needs six minutes of samples and counters in the history.',
  );
}

/**
 * @param {{links?: {topology: string, links: number, linksCheckedForLoss: number}, configured?: Coverage, discovered?:
 *   Coverage}} topology
 */
function coverageVerdict({ links, configured, discovered }) {
  const { transitPorts = 0, linkedPorts = 0, unknownPorts = 0, linkedShare } =
    (links?.topology === 'configured' ? configured : discovered) ?? {};
  const details = [
    links && `Silent loss is checked on ${count(links.linksCheckedForLoss)} of ${counted(links.links, 'known link')}. `,
    unknownPorts > 0 && `The role of ${counted(unknownPorts, 'port')} is unknown. `,
    element('a', { href: pageURL('topology') }, 'Topology'),
  ];
  if (transitPorts === 0) return verdict('', 'No traffic between switches has been recognized.', details);
  return verdict(
    linkedPorts < transitPorts ? 'warn' : unknownPorts > 0 ? '' : 'good',
    `Links are known at ${count(linkedPorts)} of ${counted(transitPorts, 'transit port')}.`,
    linkedPorts < transitPorts &&
      `They carry ${
        percent(100 * (linkedShare ?? NaN))
      } of the transit packets. Enable LLDP or import a topology to add the rest. `,
    details,
  );
}

/**
 * @type {import('./columns.js').Table<{source: string, agent?: string, reason: string, datagrams: number}>}
 */
const rejections = table(byId('rejected'), {
  label: 'Rejected datagrams',
  key: (row) => `${row.source} ${row.agent} ${row.reason}`,
  limit: 10,
  columns: [
    nameColumn('Rejected source', (row) => addressText(row.source)),
    nameColumn('Agent', (row) => addressText(row.agent ?? '')),
    sentenceColumn('Reason', (row) => row.reason.replaceAll('_', ' ')),
    numberColumn('Datagrams', (row) => row.datagrams, count),
  ],
});
const mismatches = problemTable(byId('mismatches'), { label: 'Sampling mismatches' });

/** Advice is written for a terminal, with commands in backticks. @param {string} text */
const withCode = (text) => text.split('`').map((part, index) => index % 2 ? element('code', {}, part) : sentence(part));

refresh(byId('setup'), async (signal) => {
  const setup = await get('setup/json', {}, signal),
    { datagrams, agents = {}, sampling = {}, findings, rejected } = setup;
  showListeners(setup);
  render(
    byId('diagnosis'),
    findings.map((/** @type {Record<string, string>} */ { severity, summary, advice }) =>
      verdict(severity === 'fault' ? 'bad' : 'warn', summary.replaceAll('`', ''), withCode(advice ?? ''))
    ),
    findings.length === 0 &&
      (setup.agents ? verdict('good', 'No faults found.') : verdict('', 'The diagnosis is not available yet.')),
  );
  render(
    byId('received'),
    `${counted(datagrams.received, 'datagram')} received, ${count(datagrams.rejected)} rejected`,
    agents.count > 0 &&
      `; ${counted(agents.withFlowSamples, 'agent')} with flow samples, ${count(agents.withCounters)} with counters`,
  );
  byId('rejected').hidden = rejected.length === 0;
  rejections.show(rejected);
  render(byId('sampling'), samplingVerdict(sampling));
  byId('mismatches').hidden = !sampling.problems?.length;
  mismatches.show(sampling.problems ?? []);
  render(byId('coverage'), coverageVerdict(setup.topology ?? {}));
}, { interval: 5_000, isTimed: false });
