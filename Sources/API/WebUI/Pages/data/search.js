// @ts-check
// Finds the pages for an address, a prefix, a pair of hosts, a filter, or a name.

import { dateTime, natural } from '../format.js';
import { segment } from '../server.js';
import { addressText, isIP, isMAC, isPrefix, withoutSegment } from './addresses.js';
import { getUnscoped } from './api.js';
import { loadTranslation, narrowed, shortKeys } from './flow-language.js';
import { addressesNamed, findHosts } from './hosts.js';
import { isSelectable, labelsInUse } from './label-values.js';
import { lastPolls } from './last-polls.js';
import { agentName, hostName, loadHostNames, lookUp } from './names.js';
import { labelPrefix, literal } from './scope.js';
import { portNumber } from './services.js';
import { around, range } from './time-range.js';
import { hostURL, isPort, jobURL, pageURL, pathURL, portURL, switchURL } from './urls.js';
import { findWorkloads } from './workloads.js';

/** @typedef {{kind: string, text: string, detail?: string, url: string}} Result */
/** @typedef {{address: string, name: string, hostName: string, isSwitch: boolean, isNamed: boolean}} Agent */

const resultsMax = 12, jobsMax = 6, jobsRequestedMax = 20, namedPortsMax = 4;
const filterSyntax =
  /^(tcp|udp|icmp|arp|ip6)$|^(tcp|udp|src|dst|host|net|port|portrange|vlan|not)\s+\S|^\w+!?[=~]|\s(and|or)\s/i;
const labelSyntax = /^(?:label\.)?(\w+)=(.*)$/;
/** A server reports itself and a few interfaces. */
const serverSourcesMax = 5;

/** Exact matches first, with or without the domain. @param {string} text @param {AbortSignal} signal */
async function matchingAgents(text, signal) {
  const page = { search: text.slice(0, 60), limit: 4 * resultsMax };
  const found = await getUnscoped('agents/json', { ...page, sort: 'relevance' }, signal);
  // Only the inventory has silent switches.
  const stored = Object.keys(found).length > resultsMax ? null : await lookUp('inventory/json', page, signal);
  for (const { agent, name, hostName } of stored?.switches ?? []) {
    found[agent] ??= { name, hostName, sFlowCounterDatasources: 0 };
  }
  const agents = Object.entries(found).map(([address, agent]) => ({
    address,
    name: agentName(agent) || address,
    hostName: agent.hostName ?? '',
    isNamed: Boolean(agent.name),
    isSwitch: agent.sFlowCounterDatasources > serverSourcesMax || agent.sFlowFlowDatasources > 2 ||
      agent.sFlowCounterDatasources === 0,
  })).sort((a, b) => natural.compare(a.name, b.name));
  const wanted = text.toLowerCase();
  /** @param {Agent} agent */
  const isExact = ({ name, hostName, address }) =>
    [name, name.split('.')[0], hostName, address].some((known) => known.toLowerCase() === wanted);
  const partial = isIP(text)
    ? []
    : agents.filter(({ name, hostName, address }) =>
      [name, hostName].some((known) => known.toLowerCase().includes(wanted)) || address.startsWith(text)
    );
  return [...new Set([...agents.filter(isExact), ...partial])];
}

/** @param {Agent} agent @returns {Result} */
const agentResult = ({ address, name, isSwitch }) => ({
  kind: isSwitch ? 'Switch' : 'Host',
  text: name,
  detail: address,
  url: isSwitch ? switchURL(address) : hostURL(address),
});

/** A switch with few ports looks like a server, but names are assigned on a switch's page. @param {Agent} agent */
const agentResults = (agent) => [{ ...agent, isSwitch: agent.isSwitch || agent.isNamed }, agent].map(agentResult);

/**
 * Its flows, at its own time if it ended before the range.
 * @param {import('./workloads.js').Assignment} workload
 * @returns {Result}
 */
function workloadResult({ name, start, end }) {
  const filter = ['sourceworkload', 'destinationworkload'].map((key) => narrowed('', key, name)).join(' or ');
  const times = end && end < range.interval.from ? around(start, end) : undefined;
  return {
    kind: 'Workload',
    text: name,
    detail: end ? `until ${dateTime(end)}` : undefined,
    url: pageURL('flows', { filter }, times),
  };
}

/**
 * Ports by name or description. Metric filters are case-sensitive, so the usual spellings are tried.
 * @param {string} selector @param {string} text @param {AbortSignal} signal @returns {Promise<Result[]>}
 */
async function matchingPorts(selector, text, signal) {
  const word = literal(text), lower = word.toLowerCase();
  const spellings = [...new Set([word, lower, word.toUpperCase(), lower[0].toUpperCase() + lower.slice(1)])];
  const partial = spellings.map((spelling) => `*${spelling}*`);
  const path = `table/${segment(selector)}/sort:ifindex:${resultsMax},null:ifname,null:ifalias/json`;
  /** @type {any[][][]} */
  const tables = await Promise.all(
    [{ ifname: spellings }, { ifname: partial }, { ifalias: partial }].map((filter) =>
      getUnscoped(path, filter, signal)
    ),
  );
  await loadHostNames(tables.flat().map(([cell]) => cell.agent));
  return tables.flat().map(([{ agent, dataSource }, name, alias]) => ({
    kind: 'Port',
    text: `${hostName(agent) || agent} ${name?.metricValue ?? dataSource}`,
    detail: alias?.metricValue,
    url: portURL(agent, dataSource),
  }));
}

/**
 * Loaded once, and not for each character.
 * @type {Promise<Record<string, {name?: string, ports?: object}>> | undefined}
 */
let assignedNames;

/**
 * Ports by their assigned names, in any case, and also those of silent switches.
 * @param {string} text @param {AbortSignal} signal @returns {Promise<Result[]>}
 */
async function namedPorts(text, signal) {
  assignedNames ??= lookUp('name/json', {});
  const switches = await assignedNames.catch(() => null), wanted = text.toLowerCase();
  if (!switches) assignedNames = undefined;
  const named = Object.entries(switches ?? {})
    .flatMap(([agent, { ports = {} }]) => Object.entries(ports).map(([key, name]) => ({ agent, key, name })))
    .filter(({ name }) => name.toLowerCase().includes(wanted))
    .slice(0, namedPortsMax);
  await loadHostNames(named.map(({ agent }) => agent));
  const found = await Promise.all(named.map(async ({ agent, key, name }) => {
    const ifindex = isPort(key) ? key : await ifindexOf(agent, name, signal);
    const node = switches?.[agent].name ?? (hostName(agent) || agent);
    return ifindex ? [{ kind: 'Port', text: `${node} ${name}`, url: portURL(agent, ifindex) }] : [];
  }));
  return found.flat();
}

/** @param {string} agent @param {string} name @param {AbortSignal} signal @returns {Promise<string | undefined>} */
async function ifindexOf(agent, name, signal) {
  const filter = { ifname: literal(name) };
  const [row] = await getUnscoped(`table/${segment(agent)}/ifindex/json`, filter, signal);
  const [port] = row ?? (await lastPolls(agent, filter, signal)).ports;
  return port?.dataSource;
}

/** For `leaf1 swp2` or `leaf1:swp2`. @param {string} text @param {AbortSignal} signal */
async function portsOfSwitch(text, signal) {
  // Either name may have spaces.
  for (const split of [/^([^\s:]+)[\s:]+(.+)$/, /^(\S+\s.*\S)[\s:]+([^\s:]+)$/]) {
    const [, device, port] = text.match(split) ?? [];
    const [owner] = device ? await matchingAgents(device, signal) : [];
    const ports = owner ? await matchingPorts(owner.address, port, signal) : [];
    if (ports.length > 0) return ports;
  }
  return [];
}

/** @param {string} text @param {AbortSignal} signal @returns {Promise<Result[]>} */
async function findPorts(text, signal) {
  const [ofSwitch, ofAll, named] = await Promise.all([
    portsOfSwitch(text, signal),
    matchingPorts('ALL', text, signal),
    namedPorts(text, signal),
  ]);
  // These also have a description.
  const described = [...ofSwitch, ...ofAll];
  const urls = new Set(described.map(({ url }) => url));
  return [...described, ...named.filter(({ url }) => !urls.has(url))];
}

/**
 * For `ams`, `site=ams` or `label.site=ams`.
 * @param {string} text @param {AbortSignal} signal @param {string} page that the label is to limit
 * @returns {Promise<Result[]>}
 */
async function matchingLabels(text, signal, page = 'index') {
  const [, name, value = text] = text.match(labelSyntax) ?? [];
  const labels = await labelsInUse({ name, search: value.slice(0, 60), limit: resultsMax }, signal);
  return labels.flatMap((label) =>
    label.values.filter(isSelectable).map((one) => ({
      kind: page === 'flows' ? 'Flows' : 'Label',
      text: one.value,
      detail: label.name,
      url: pageURL(page, { [labelPrefix + label.name]: literal(one.value) }),
    }))
  );
}

/** @param {string} name @param {AbortSignal} signal */
const isFlowKey = async (name, signal) =>
  shortKeys.has(name) || Object.hasOwn(await getUnscoped('flowkeys/json', {}, signal), name);

/** Why the server rejects a filter, if it does. @param {string} text @param {AbortSignal} signal */
const filterError = (text, signal) =>
  loadTranslation(text, signal).catch((error) => error.status === 400 ? error : undefined);

/**
 * The hosts that use one address in different VLANs.
 * @param {string} address @param {AbortSignal} signal @returns {Promise<Result[]>}
 */
async function sharingHosts(address, signal) {
  /** @type {string[]} */
  const shared = (await lookUp('fabric/names/json', { address }, signal))?.shared ?? [];
  return shared.slice(0, resultsMax).map((one) => ({
    kind: 'Host',
    text: address,
    detail: one.replace(/.*@vlan/, 'VLAN '),
    url: hostURL(one),
  }));
}

/**
 * The current jobs with this text in their ID, or with this host or address.
 * @param {string} text @param {AbortSignal} signal
 */
async function findJobs(text, signal) {
  /** @type {{id: string, status: string, hosts: string[], addresses: string[]}[]} */
  const jobs = (await lookUp('jobs/json', { search: text, limit: jobsRequestedMax }, signal))?.jobs ?? [];
  const wanted = text.toLowerCase(), address = addressText(text);
  return jobs.filter(({ id, hosts, addresses }) =>
    id.toLowerCase().includes(wanted) || hosts.some((host) => host.toLowerCase() === wanted) ||
    addresses.some((own) => addressText(own) === address)
  );
}

/** The best result first. @param {string} text @param {AbortSignal} signal @returns {Promise<Result[]>} */
export async function search(text, signal) {
  const words = text.split(/\s*(?:->|→|>|,)\s*|\s+(?:to\s+)?/).filter(Boolean), [first, second] = words;
  if (words.length === 0) return [];
  const isEnd = async (/** @type {string} */ word) =>
    isIP(withoutSegment(word)) || isPrefix(word) || (await addressesNamed(word, signal)).length > 0;
  if (words.length === 2 && await isEnd(second) && await isEnd(first)) {
    return [{ kind: 'Path', text: `${first} → ${second}`, url: pathURL(first, second) }];
  }
  const flows = { kind: 'Flows', text, url: pageURL('flows', { filter: text }) };
  const host = { kind: 'Host', text, url: hostURL(text) };
  const selected = text.includes('=') ? await matchingLabels(text, signal) : [];
  const looksLikeFilter = selected.length > 0
    ? await isFlowKey(text.split('=')[0], signal)
    : isPrefix(text) || filterSyntax.test(text);
  const rejection = looksLikeFilter && await filterError(text, signal);
  if (looksLikeFilter && !rejection) return [...selected, flows];
  if (selected.length > 0) return [...selected, ...(await matchingLabels(text, signal, 'flows')).slice(0, 1)];
  if (isMAC(text)) return [host, flows];
  if (!isIP(text) && isIP(withoutSegment(text))) return [host];
  const named = await matchingAgents(text, signal);
  const jobs = (await findJobs(text, signal)).slice(0, jobsMax).map(({ id, status }) => ({
    kind: 'Job',
    text: id,
    detail: status,
    url: jobURL(id, {}),
  }));
  if (isIP(text)) {
    const exported = named.map((agent) => ({
      ...agentResult(agent),
      kind: agent.isSwitch ? 'Switch' : 'Agent',
      url: switchURL(agent.address),
    }));
    const sharing = await sharingHosts(text, signal), hosts = sharing.length > 0 ? sharing : [host];
    return named[0]?.isSwitch ? [...exported, host, flows] : [...hosts, flows, ...exported, ...jobs];
  }
  const [ports, hosts, workloads, labels] = await Promise.all([
    findPorts(text, signal),
    findHosts(text, signal),
    findWorkloads({ search: text }, signal),
    matchingLabels(text, signal),
  ]);
  const results = [
    ...named.slice(0, resultsMax).flatMap(agentResults),
    ...hosts.filter(({ agent }) => !named.some(({ address }) => address === agent)).map(({ id, name = id }) => ({
      kind: 'Host',
      text: name,
      detail: addressText(id),
      url: hostURL(id),
    })),
    ...jobs,
    ...workloads.map(workloadResult),
    ...portNumber(text) ? [{ ...flows, detail: `port ${portNumber(text)}` }] : [],
    ...ports,
    ...labels,
  ];
  if (rejection && results.length === 0) throw rejection;
  const isExact = (/** @type {Result} */ result) =>
    Number([result.text, result.text.split('.')[0]].some((name) => name.toLowerCase() === text.toLowerCase()));
  return [...new Map(results.map((result) => [result.url, result])).values()].sort((a, b) => isExact(b) - isExact(a))
    .slice(0, resultsMax);
}
