// @ts-check
// Names the first stage of the pipeline that has no data or loses it, and the next step.

import { count, counted, percent } from '../format.js';
import { withAddressText } from '../data/addresses.js';
import { pageURL } from '../data/urls.js';
import { element, notice, verdict } from './elements.js';

/** @param {string} text */
const code = (text) => element('code', {}, text);
const healthLink = () => element('a', { href: pageURL('health') }, 'Health');

/** @param {{rejected?: {datagrams: number}[]}} analyzer */
const rejectedCount = ({ rejected = [] }) => rejected.reduce((sum, row) => sum + row.datagrams, 0);

/** @param {any} analyzer the response of `/analyzer/json` */
export const undecodable = (analyzer) => analyzer.sFlowParseErrors + analyzer.sFlowUnsupportedVersion;

/**
 * @param {any} analyzer the response of `/analyzer/json`
 * @param {any} [earlier] a response from about a minute before, if there is one
 * @returns {HTMLElement | null}
 */
export function collectorNotice(analyzer, earlier) {
  const received = analyzer.sFlowDatagramsReceived, { samples, ingest } = analyzer.stages;
  const rejected = rejectedCount(analyzer),
    isRejecting = rejected > 0 && samples.counter + samples.flow === 0 || earlier && rejected > rejectedCount(earlier);
  if (isRejecting) {
    const [{ source, agent, reason }] = analyzer.rejected;
    return verdict(
      'bad',
      reason === 'forwarding_loop'
        ? 'Datagrams are rejected because of a forwarding loop.'
        : 'The allow list is rejecting datagrams.',
      withAddressText(
        `${counted(rejected, 'datagram')} so far, such as from ${source}${agent ? ` (agent ${agent})` : ''}. `,
      ),
      healthLink(),
      ' says what to change.',
    );
  }
  if (received === 0 && ingest.frames_read > 0) {
    return notice(
      'The capture contains no sFlow.',
      `None of its ${count(ingest.frames_read)} packets is a UDP datagram. `,
      'Agents send sFlow to UDP port 6343. Capture it on all interfaces with ',
      code('tcpdump -ni any -w sflow.pcap udp port 6343'),
      '.',
    );
  }
  if (received === 0) {
    return notice(
      'No datagrams received yet.',
      healthLink(),
      ' has the address to send sFlow to, and the commands for your switches. ',
      'To try Weir with simulated traffic, run ',
      code('weir serve --demo'),
      '.',
    );
  }
  if (undecodable(analyzer) === received) {
    return notice(
      'Datagrams are arriving, but none can be decoded.',
      `${count(received)} were rejected: `,
      analyzer.sFlowUnsupportedVersion > 0
        ? 'they are not sFlow version 5. NetFlow, IPFIX and sFlow versions 2 and 4 are not supported.'
        : 'see stages.shards in /analyzer/json for the reasons.',
    );
  }
  if (samples.counter === 0 && samples.flow === 0) {
    return notice(
      'Datagrams are arriving, but contain no samples.',
      'Enable packet sampling and counter polling on the agents.',
    );
  }
  if (samples.flow === 0) {
    return notice(
      'No flow samples: packet sampling is disabled.',
      'Set a sampling rate on the agents, such as 1 in 1,000 packets at 1 Gbit/s or 1 in 10,000 at 10 Gbit/s and above.',
    );
  }
  if (samples.counter === 0) {
    return notice(
      'No counter samples: counter polling is disabled.',
      'Set a polling interval on the agents, such as 20 seconds.',
    );
  }
  if (analyzer.uptime - earlier?.uptime >= 60_000 && received === earlier.sFlowDatagramsReceived) {
    return notice(
      'No agent is reporting.',
      'No datagram was received in the last minute. Check the network path from the agents to this host.',
    );
  }
  const dropped = analyzer.sFlowDatagramsDiscarded - earlier?.sFlowDatagramsDiscarded;
  if (!(dropped > 0)) return null;
  return notice(
    'The collector is dropping datagrams.',
    `${percent(100 * dropped / (dropped + received - earlier.sFlowDatagramsReceived))} `,
    'were lost recently, so flow rates are too low. See ',
    healthLink(),
    '.',
  );
}

/** Retains responses of `/analyzer/json` for `collectorNotice`. @returns {(analyzer: any) => HTMLElement | null} */
export function collectorWatcher() {
  /** @type {any[]} */
  let recent = [];
  return (analyzer) => {
    // After a restart, the counters begin again.
    recent = recent.filter((earlier) => earlier.uptime < analyzer.uptime && analyzer.uptime - earlier.uptime < 75_000);
    const result = collectorNotice(analyzer, recent[0]);
    recent.push(analyzer);
    return result;
  };
}
