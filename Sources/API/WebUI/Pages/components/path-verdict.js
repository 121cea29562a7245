// @ts-check
// Whether the network is at fault between two hosts, from `/fabric/verdict/json`.

import { dateTime, duration, scaled } from '../format.js';
import { loadHostsOf } from '../data/hosts.js';
import { around } from '../data/time-range.js';
import { incidentURL } from '../data/urls.js';
import { element, muted, render, sentence, verdict } from './elements.js';
import { hostLink, tunnelText, valueText } from './mentions.js';
import { problemURL } from './problem-table.js';

/**
 * @typedef {{source?: string, destination?: string, protocol?: number, destinationPort?: number, bitsPerSecond:
 *   number, tunnel?: import('./mentions.js').Tunnel}} Flow
 */
/**
 * @typedef {import('../data/fabric.js').Problem & {incident?: string, packetsPerSecond?: number, flows?: Flow[],
 *   from?: number, to?: number}} Finding
 */
/** @typedef {{status: string, summary: string, findings: Finding[], unchecked: string[]}} Direction */

/** @type {Record<string, string>} */
const levels = { ok: 'good', problem: 'warn' };
const findingsMax = 8, flowsMax = 5;

/** @param {Flow} flow */
const flowItem = ({ source = '', destination = '', protocol, destinationPort, bitsPerSecond, tunnel }) =>
  element(
    'li',
    {},
    hostLink(source),
    ' → ',
    hostLink(destination),
    `, ${valueText('transport', String(protocol ?? ''))} ${valueText('service', String(destinationPort ?? ''))}: ${
      scaled(bitsPerSecond, 'bit/s')
    }`,
    tunnel && muted(` (tunnel ${tunnelText(tunnel)})`),
  );

/** @param {Finding} finding @param {number} from @param {number} to */
const timeLink = (finding, from, to) =>
  element('a', { href: problemURL(finding, around(from, to)) }, `${dateTime(from)}, ${duration(to - from)}`);

/** @param {Finding} finding */
const findingItem = (finding) =>
  element(
    'li',
    {},
    element('a', { href: problemURL(finding) }, sentence(finding.summary)),
    finding.packetsPerSecond && !finding.summary.includes(' per second')
      ? ` (${scaled(finding.packetsPerSecond, 'pps')})`
      : null,
    finding.from ? [' · ', timeLink(finding, finding.from, Number(finding.to))] : null,
    finding.incident && [' · ', element('a', { href: incidentURL(finding.incident) }, 'incident')],
    finding.flows?.length
      ? [
        element('div', {}, `Filled by these flows (means of ${finding.from ? 'that time' : 'the time range'}):`),
        element('ul', {}, finding.flows.slice(0, flowsMax).map(flowItem)),
      ]
      : null,
  );

/** @param {Finding[]} findings */
export const findingList = (findings) =>
  findings.length > 0 &&
  element(
    'ul',
    {},
    findings.slice(0, findingsMax).map(findingItem),
    findings.length > findingsMax && element('li', {}, `and ${findings.length - findingsMax} more`),
  );

/** @param {string} title @param {Direction} direction */
const directionView = (title, { status, summary, findings, unchecked }) =>
  element(
    'div',
    { id: title.toLowerCase() },
    verdict(
      findings.some((finding) => finding.severity === 'critical') ? 'bad' : levels[status] ?? '',
      `${title}: ${summary}`,
      findingList(findings),
      unchecked.length > 0 &&
        element(
          'div',
          { class: 'more' },
          muted('Limits of this check:'),
          element('ul', { class: 'muted' }, unchecked.map((text) => element('li', {}, sentence(text)))),
        ),
    ),
  );

/** @param {HTMLElement} place @param {{forward: Direction, reverse: Direction}} response */
export async function showVerdict(place, { forward, reverse }) {
  await loadHostsOf([...forward.findings, ...reverse.findings].flatMap((finding) => finding.flows ?? []));
  render(place, directionView('Forward', forward), directionView('Return', reverse));
}
