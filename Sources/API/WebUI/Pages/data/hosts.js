// @ts-check
// The names of hosts, and which addresses belong to one host.

import { ServerError } from '../server.js';
import { addressText } from './addresses.js';
import { AddressCache, hostName, lookUp } from './names.js';
import { loadOwners, ownerText } from './workloads.js';

/**
 * @typedef {{id: string, name?: string, source?: string, addresses: string[], sampledAddresses?: string[],
 * groupedAddresses?: string[], agent?: string}} Host
 */

/** Reverse DNS names arrive with a later request. Unit: milliseconds. */
const lifetime = 15_000;

/** @type {AddressCache<Host>} */
const hosts = new AddressCache(
  async (address) => new Map(Object.entries((await lookUp('fabric/names/json', { address }))?.hosts ?? {})),
  lifetime,
);

/** @param {(string | undefined)[]} addresses */
export async function loadHosts(addresses) {
  const keys = addresses.map((address) => address?.toUpperCase());
  await Promise.all([hosts.load(keys), loadOwners(keys)]);
}

/** @param {string} address @returns {Host} */
export const hostOf = (address) =>
  hosts.get(address.toUpperCase()) ?? { id: address, name: hostName(address), addresses: [address] };

/** The addresses that a value of `hostaddress:` stands for, beginning with itself. @param {string} value */
export function groupedAddresses(value) {
  const host = hostOf(value);
  const grouped = host.groupedAddresses ?? host.sampledAddresses ?? [];
  return grouped[0] === value.toUpperCase() ? grouped : [value];
}

/** The source or destination of a path. A name stands for all addresses of its host. @param {string[]} addresses */
export const pathEnd = (addresses) =>
  addresses.length > 1 && hostOf(addresses[0]).name || addresses.map(addressText).join(',');

/** Of its host and its workload; empty if it has none. @param {string} address */
export const namesOf = (address) =>
  [hostOf(address).name, ownerText(address.toUpperCase())].filter(Boolean).join(' · ');

/** `10.1.1.1 (host1)`. @param {string} address */
export const hostText = (address) =>
  namesOf(address) ? `${addressText(address)} (${namesOf(address)})` : addressText(address);

/**
 * The hosts whose name contains a text, the best first.
 * @param {string} search
 * @param {AbortSignal} [signal]
 * @returns {Promise<Host[]>}
 */
export const findHosts = async (search, signal) =>
  Object.values((await lookUp('fabric/names/json', { search }, signal))?.hosts ?? {});

/**
 * The addresses of the host with this name, with or without its domain.
 * @param {string} text
 * @param {AbortSignal} [signal]
 */
export async function addressesNamed(text, signal) {
  const wanted = text.toLowerCase(), isExact = (/** @type {Host} */ host) => host.name?.toLowerCase() === wanted;
  const all = (await findHosts(text, signal)).filter((host) =>
    isExact(host) || host.name?.toLowerCase().split('.')[0] === wanted
  );
  // Outsiders choose their own reverse DNS names.
  const trusted = all.some((host) => host.source !== 'dns') ? all.filter((host) => host.source !== 'dns') : all;
  const found = trusted.some(isExact) ? trusted.filter(isExact) : trusted,
    names = [...new Set(found.map((host) => host.name))];
  if (names.length > 1) {
    throw new ServerError(400, `'${text}' is ambiguous; write one of ${names.join(', ').slice(0, 300)}`);
  }
  return found.flatMap((host) => host.addresses);
}

/** Loads the names at both ends of flows. @param {{source?: string, destination?: string}[]} flows */
export const loadHostsOf = (flows) => loadHosts(flows.flatMap((flow) => [flow.source, flow.destination]));
