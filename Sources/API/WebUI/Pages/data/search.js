// @ts-check
// Finds the pages for an address, a prefix, a pair of addresses, or the name of a host, switch or port.

import {natural} from '../format.js';
import {segment} from '../server.js';
import {isIP, isMAC, isPrefix} from './addresses.js';
import {get} from './api.js';
import {hostURL, pageURL, pathURL, portURL, switchURL} from './urls.js';

/** @typedef {{kind: string, text: string, detail?: string, url: string}} Result */
/** @typedef {{address: string, name: string, isSwitch: boolean}} Agent */

const resultsMax = 12;
/** A server reports itself and a few interfaces. */
const serverSourcesMax = 5;
/** Unit: milliseconds. */
const lifetime = 60_000;
/** @type {{time: number, agents: Agent[]} | null} */
let directory = null;

/** @param {AbortSignal} signal */
async function allAgents(signal) {
  if (!directory || performance.now() - directory.time > lifetime) {
    const agents = Object.entries(await get('agents/json', {}, signal)).map(([address, agent]) => ({
      address, name: agent.hostName || address,
      isSwitch: agent.sFlowCounterDatasources > serverSourcesMax || agent.sFlowFlowDatasources > 2 || agent.sFlowCounterDatasources === 0,
    }));
    directory = {time: performance.now(), agents: agents.sort((a, b) => natural.compare(a.name, b.name))};
  }
  return directory.agents;
}

/** Exact matches first, with or without the domain. @param {Agent[]} agents @param {string} text */
function matchingAgents(agents, text) {
  const wanted = text.toLowerCase();
  /** @param {Agent} agent */
  const isExact = ({name, address}) => [name, name.split('.')[0], address].some(known => known.toLowerCase() === wanted);
  const partial = isIP(text) ? [] : agents.filter(agent => agent.name.toLowerCase().includes(wanted) || agent.address.startsWith(text));
  return [...new Set([...agents.filter(isExact), ...partial])];
}

/** @param {Agent} agent @returns {Result} */
const agentResult = ({address, name, isSwitch}) =>
  ({kind: isSwitch ? 'Switch' : 'Host', text: name, detail: address, url: isSwitch ? switchURL(address) : hostURL(address)});

/**
 * Ports by name or description. Metric filters are case-sensitive, so the usual spellings are tried.
 * @param {string} selector @param {string} text @param {Agent[]} agents @param {AbortSignal} signal @returns {Promise<Result[]>}
 */
async function matchingPorts(selector, text, agents, signal) {
  const word = text.replace(/[*?[\]\\,;]/g, '?'), lower = word.toLowerCase();
  const spellings = [...new Set([word, lower, word.toUpperCase(), lower[0].toUpperCase() + lower.slice(1)])];
  const partial = spellings.map(spelling => `*${spelling}*`);
  const path = `table/${segment(selector)}/sort:ifindex:${resultsMax},null:ifname,null:ifalias/json`;
  /** @type {any[][][]} */
  const tables = await Promise.all([{ifname: spellings}, {ifname: partial}, {ifalias: partial}].map(filter => get(path, filter, signal)));
  return tables.flat().map(([{agent, dataSource}, name, alias]) => ({
    kind: 'Port', text: `${agents.find(({address}) => address === agent)?.name ?? agent} ${name?.metricValue ?? dataSource}`,
    detail: alias?.metricValue, url: portURL(agent, dataSource),
  }));
}

/** The best result first. @param {string} text @param {AbortSignal} signal @returns {Promise<Result[]>} */
export async function search(text, signal) {
  const words = text.split(/\s*(?:->|→|>|,)\s*|\s+(?:to\s+)?/).filter(Boolean), [first, second] = words;
  if (words.length === 0) return [];
  if (words.length === 2 && words.every(word => isIP(word) || isPrefix(word))) {
    return [{kind: 'Path', text: `${first} → ${second}`, url: pathURL(first, second)}];
  }
  const flows = {kind: 'Flows', text, url: pageURL('flows', {keys: 'source,destination', filter: text})};
  const host = {kind: 'Host', text, url: hostURL(text)};
  if (isPrefix(text)) return [flows];
  if (isMAC(text)) return [host, flows];
  const agents = await allAgents(signal), named = matchingAgents(agents, text);
  if (isIP(text)) {
    const exported = named.map(agent => ({...agentResult(agent), kind: agent.isSwitch ? 'Switch' : 'Agent', url: switchURL(agent.address)}));
    return named[0]?.isSwitch ? [...exported, host, flows] : [host, flows, ...exported];
  }
  const [, device, port] = text.match(/^([^\s:]+)[\s:]+(.+)$/) ?? [], owner = device ? matchingAgents(agents, device)[0] : undefined;
  const ports = await matchingPorts(owner?.address ?? 'ALL', owner ? port : text, agents, signal);
  return [...new Map([...named.slice(0, resultsMax).map(agentResult), ...ports].map(result => [result.url, result])).values()].slice(0, resultsMax);
}
