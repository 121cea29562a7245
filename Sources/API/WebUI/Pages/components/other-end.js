// @ts-check
// What a port leads to: the port of a link, or else the hosts that were located there.

import { count } from '../format.js';
import { keyOf } from '../data/fabric.js';
import { hostText, loadHosts } from '../data/hosts.js';
import { lookUp } from '../data/names.js';
import { range } from '../data/time-range.js';
import { isPort } from '../data/urls.js';
import { viewColumn } from './columns.js';
import { muted } from './elements.js';
import { hostLink, locationLinks, locationText } from './mentions.js';

/** @typedef {import('../data/fabric.js').Location} Location */

/** More would make a URL too long. */
const portsMax = 128;
/** The server searches all hosts for each request. Unit: milliseconds. */
const lifetime = 15_000;
/** By `keyOf`. @type {Map<string, {time: number, address?: string, hostCount: number}>} */
const attached = new Map();

/**
 * The server knows only today's hosts, so a past range has none.
 * @param {Location[]} ports @param {AbortSignal} signal
 * @param {boolean} [isCurrent] for a page without the time control
 */
export async function loadAttachedHosts(ports, signal, isCurrent = range.isOpen) {
  const time = performance.now();
  for (const [key, entry] of attached) if (!isCurrent || time - entry.time > lifetime) attached.delete(key);
  const unknown = ports.filter((port) => port.agent && isPort(port.ifindex) && !attached.has(keyOf(port)));
  const wanted = unknown.slice(0, portsMax), port = wanted.map(({ agent, ifindex }) => `${agent}>${ifindex}`);
  if (!isCurrent || wanted.length === 0) return;
  /** @type {(Location & {address: string, hostCount: number})[]} */
  const found = (await lookUp('fabric/names/json', { port }, signal))?.ports ?? [];
  await loadHosts(found.map(({ address }) => address));
  for (const one of [...wanted, ...found]) attached.set(keyOf(one), { time, hostCount: 0, ...one });
}

/**
 * Call `loadAttachedHosts` first.
 * @template Row
 * @param {string} title @param {(row: Row) => {port?: Location, peer?: Location}} ends
 */
export function otherEndColumn(title, ends) {
  /** @param {Row} row */
  const parts = (row) => {
    const { port, peer } = ends(row), host = port && !peer ? attached.get(keyOf(port)) : undefined;
    return {
      peer,
      address: host?.address,
      more: host && host.hostCount > 1 ? ` and ${count(host.hostCount - 1)} more` : '',
    };
  };
  /** @param {Row} row */
  const text = (row) => {
    const { peer, address, more } = parts(row);
    return address ? hostText(address) + more : locationText(peer);
  };
  return viewColumn(title, text, (row) => {
    const { peer, address, more } = parts(row);
    return address ? [hostLink(address), muted(more)] : locationLinks(peer);
  });
}
