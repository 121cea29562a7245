// @ts-check
// The findings of a path or a link, the worst first.

import { dateTime, duration, scaled } from '../format.js';
import { around } from '../data/time-range.js';
import { incidentURL } from '../data/urls.js';
import { element, muted, sentence } from './elements.js';
import { hostLink, tunnelText, valueText } from './mentions.js';
import { problemURL } from './problem-parts.js';

/**
 * @typedef {{source?: string, destination?: string, protocol?: number, destinationPort?: number, sourceMac?: string,
 *   destinationMac?: string, etherType?: number, bitsPerSecond: number, packetsPerSecond?: number,
 *   tunnel?: import('./mentions.js').Tunnel}} Flow
 */
/**
 * @typedef {import('../data/fabric.js').Problem & {incident?: string, link?: string, flows?: Flow[], from: number,
 *   to: number, occurrenceCount?: number, occurrences?: {incident?: string}[],
 *   harm?: {lostPackets?: number}}} Finding
 */
/** @typedef {{status: string, summary: string, findings: Finding[], unchecked: string[]}} Direction */

const findingsMax = 8, arp = 0x806;

/** @param {Flow} flow */
const flowItem = ({ source, destination, protocol, destinationPort, etherType = 0, tunnel, ...flow }) =>
  element(
    'li',
    {},
    hostLink(source ?? flow.sourceMac ?? ''),
    ' → ',
    hostLink(destination ?? flow.destinationMac ?? ''),
    source
      ? `, ${valueText('transport', String(protocol ?? ''))} ${valueText('service', String(destinationPort ?? ''))}: `
      : `, ${etherType === arp ? 'ARP' : `EtherType 0x${etherType.toString(16)}`}: `,
    flow.packetsPerSecond ? scaled(flow.packetsPerSecond, 'pps') : scaled(flow.bitsPerSecond, 'bit/s'),
    tunnel && muted(` (tunnel ${tunnelText(tunnel)})`),
  );

/** @param {Finding} finding */
function findingItem(finding) {
  const { from, to, occurrenceCount = 1, harm, incident, flows } = finding;
  const time = `${dateTime(from)}, ${occurrenceCount > 1 ? `${occurrenceCount} times in ` : ''}${duration(to - from)}`;
  return element(
    'li',
    {},
    element('a', { href: problemURL(finding) }, sentence(finding.summary)),
    harm?.lostPackets ? ` · ${scaled(harm.lostPackets)} packets lost` : null,
    from ? [' · ', element('a', { href: problemURL(finding, around(from, to)) }, time)] : null,
    incident && [' · ', element('a', { href: incidentURL(incident) }, 'incident')],
    flows?.length
      ? [element('div', {}, 'Filled by these flows at its worst:'), element('ul', {}, flows.map(flowItem))]
      : null,
  );
}

/** @param {Finding[]} findings */
export const findingList = (findings) =>
  findings.length > 0 &&
  element(
    'ul',
    {},
    findings.slice(0, findingsMax).map(findingItem),
    findings.length > findingsMax && element('li', {}, `and ${findings.length - findingsMax} more`),
  );
