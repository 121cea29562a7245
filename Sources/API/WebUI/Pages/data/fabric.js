// @ts-check
// Links, problems and load-sharing groups. For a fixed time range, their state comes from the recorded port counters.

import { isNumber } from '../format.js';
import { get, getPage } from './api.js';
import { portKey, portMeans } from './history.js';
import { loadHostsOf } from './hosts.js';
import { range, setServerTime } from './time-range.js';

/**
 * @typedef {{agent?: string, node?: string, ifindex?: string, port?: string, label?: string}} Location A port or a
 *   device. A LAG without a name has a `label`.
 */
/**
 * @typedef {Location & {status?: string, server?: boolean, members?: End[], inUtilization?: number | null,
 *   outUtilization?: number | null}} End
 */
/** @typedef {{name: string, ends: End[]}} Link An end that no agent monitors is missing. */
/**
 * @typedef {{id: string, kind: string, severity: string, start: number, end?: number, summary: string, location:
 *   Location, peer?: Location, link?: string, evidence?: Record<string, number>, origin?: Location & {sender: string},
 *   suspects?: string[], checked?: {switches: number, ports: number, uncheckedPorts: number, complete: boolean, kinds:
 *   string[]}}} Problem
 */
/** @typedef {{port: string, ifindex: string, peer?: Location, utilization: number | null}} Member */
/**
 * @typedef {{type: string, node: string, agent: string, group: string, imbalance: number | null, imbalanced: boolean,
 *   members: Member[], membersUp: number, membersTotal: number, flows?: {source: string, destination: string,
 *   bitsPerSecond: number}[]}} Group
 */

/** More agents than this would make a URL too long. */
const listedAgentsMax = 100;
/** These keep what a page downloads below 1 MB. */
export const linksMax = 1_200;
const problemsMax = 500;

/** @param {Location} location */
export const keyOf = ({ agent, ifindex }) => portKey(agent, ifindex);

/**
 * The links at the end of the time range, and their number on all pages.
 * @param {import('./api.js').Parameters} selection @param {AbortSignal} signal
 * @returns {Promise<{links: Link[], total: number}>}
 */
export async function linkPage(selection, signal) {
  const parameters = { brief: true, limit: linksMax, to: range.isOpen ? undefined : range.interval.to, ...selection };
  const { entries, total } = await getPage('fabric/links/json', parameters, signal);
  return { links: entries.map(([name, { ends }]) => ({ name, ends })), total };
}

/** Including the cables of servers. @param {string} agent @param {AbortSignal} signal */
export const linksOf = async (agent, signal) =>
  (await linkPage({ agent, servers: true, limit: undefined }, signal)).links;

/** @param {Location[]} ports @param {boolean} servers whether to include their cables @param {AbortSignal} signal */
export async function linksAt(ports, servers, signal) {
  const known = ports.filter(({ agent, ifindex }) => agent && /^\d+$/.test(ifindex ?? ''));
  const wanted = [...new Set(known.map(({ agent, ifindex }) => `${agent}>${ifindex}`))].slice(0, linksMax);
  /** @type {Map<string, Link>} */
  const found = new Map();
  for (let start = 0; start < wanted.length; start += listedAgentsMax) {
    const page = await linkPage({ port: wanted.slice(start, start + listedAgentsMax), servers }, signal);
    for (const link of page.links) found.set(link.name, link);
  }
  return [...found.values()];
}

/**
 * All links of a small fabric, or else those at some ports and switches.
 * @param {Location[]} ports @param {AbortSignal} signal @param {string[]} agents
 */
export async function linksAround(ports, signal, agents = []) {
  const { total } = await linkPage({ limit: 0 }, signal);
  if (total <= linksMax) return (await linkPage({}, signal)).links;
  const links = await linksAt(ports, false, signal);
  if (agents.length > 0) links.push(...(await linkPage({ agent: agents }, signal)).links);
  return [...new Map(links.map((link) => [link.name, link])).values()];
}

/**
 * The far end of a link, or a member of a group, may be outside the scope.
 * @param {string} agents @param {string[]} metrics @param {AbortSignal} signal
 */
const unscopedMeans = (agents, metrics, signal) => portMeans(agents, metrics, signal, undefined, true);

/**
 * Like `portMeans`, for single ports. The history selects one ifIndex of many agents at a time.
 * @param {Location[]} ports @param {string[]} metrics @param {AbortSignal} signal
 */
async function meansAt(ports, metrics, signal) {
  const found = new Map();
  for (const [ifindex, group] of Map.groupBy(ports, (port) => port.ifindex)) {
    const agents = [...new Set(group.map((port) => port.agent))].join(';');
    const names = metrics.map((metric) => `${ifindex}.${metric}`);
    for (const [key, { means }] of await unscopedMeans(agents, names, signal)) {
      const entries = Object.entries(means).map(([name, mean]) => [name.replace(`${ifindex}.`, ''), mean]);
      found.set(key, { means: Object.fromEntries(entries) });
    }
  }
  return found;
}

/** The other end of each link end, by `keyOf`. @param {Link[]} all @returns {Map<string, End | undefined>} */
export const peersOf = (all) =>
  new Map(all.flatMap(({ ends }) => ends.map((end, index) => [keyOf(end), ends[1 - index]])));

/** @param {number | null | undefined} up the share of the time */
const recordedStatus = (up) => !isNumber(up) ? 'unknown' : up === 1 ? 'up' : 'down';

/**
 * Links with their state in the time range.
 * @param {Link[]} all @param {boolean} isPart whether the fabric has many more @param {AbortSignal} signal
 * @returns {Promise<Link[]>}
 */
export async function linksInRange(all, isPart, signal) {
  if (range.isLive) return all;
  const metrics = ['ifoperstatus', 'ifinutilization', 'ifoututilization'];
  const ends = all.flatMap((link) => link.ends).flatMap((end) => end.members ?? [end]);
  const ports = await (isPart ? meansAt(ends, metrics, signal) : unscopedMeans('ALL', metrics, signal));
  return all.map(({ name, ends }) => ({
    name,
    ends: ends.map((end) => {
      // A LAG may have no counters of its own.
      const members = (ports.has(keyOf(end)) ? [end] : end.members ?? []).map((member) =>
        ports.get(keyOf(member))?.means ?? {}
      );
      const [statuses, ...loads] = metrics.map((metric) => members.flatMap((means) => means[metric] ?? []));
      const up = Math.max(...statuses),
        [ifinutilization, ifoututilization] = loads.map((all) =>
          all.length > 0 ? all.reduce((a, b) => a + b) / all.length : null
        );
      return {
        ...end,
        members: end.members?.map((member) => ({
          ...member,
          status: recordedStatus(ports.get(keyOf(member))?.means.ifoperstatus),
        })),
        status: recordedStatus(up),
        inUtilization: ifinutilization,
        outUtilization: ifoututilization,
      };
    }),
  }));
}

/** A link is up only if all its monitored ends say so. @param {Link} link */
export function statusOf({ ends }) {
  const statuses = ends.map((end) => end.status).filter(Boolean);
  return ['disabled', 'down', 'unknown', 'up'].find((status) => statuses.includes(status)) ?? 'unknown';
}

/** Like `statusOf`, but `degraded` for a LAG that is up without some of its members. @param {Link} link */
export function conditionOf(link) {
  const members = link.ends.flatMap((end) => end.members ?? []);
  const lacksMember = members.some(({ status }) => status === 'down' || status === 'disabled');
  return statusOf(link) === 'up' && lacksMember ? 'degraded' : statusOf(link);
}

/** Of the busier direction, in percent. @param {Link} link */
export function utilizationOf(link) {
  const values = link.ends.flatMap((end) => [end.inUtilization ?? [], end.outUtilization ?? []].flat());
  return statusOf(link) === 'up' && values.length > 0 ? Math.max(...values) : null;
}

/**
 * @param {AbortSignal} signal @param {string[]} [agents] the problems of others may be left out
 * @returns {Promise<{complete: boolean, count: number, coverage: {topology: string, ports: number, links: number,
 *   linksMonitored: number}, problems: Problem[], skippedBurstChecks?: number}>}
 */
export async function currentProblems(signal, agents = []) {
  const agent = agents.length <= listedAgentsMax ? agents : undefined;
  const report = await get('fabric/problems/json', { agent, maxProblems: problemsMax }, signal);
  setServerTime(report.time);
  return report;
}

/** Counters remain for a while after an agent has stopped. @param {string} agent @param {AbortSignal} signal */
export const isSilent = async (agent, signal) =>
  (await get('fabric/problems/json', { kind: 'switch_silent', agent }, signal)).problems
    .some((/** @type {Problem} */ problem) => problem.location.agent === agent);

/**
 * A page of the ECMP groups and LAGs. The counts are those of all pages, and of the present.
 * @param {import('./api.js').Parameters} selection
 * @param {AbortSignal} signal
 * @returns {Promise<{groups: Group[], count: number, imbalancedCount: number}>}
 */
export async function loadSharingGroups(selection, signal) {
  const page = await get('fabric/ecmp/json', selection, signal);
  if (page.history?.to) setServerTime(page.history.to);
  return { ...page, groups: await groupsInRange(page.groups, signal) };
}

/** @param {Group[]} groups @param {AbortSignal} signal */
async function groupsInRange(groups, signal) {
  if (range.isLive) return loadHostsOf(groups.flatMap((group) => group.flows ?? [])).then(() => groups);
  if (groups.length === 0) return groups;
  const agents = [...new Set(groups.map((group) => group.agent))];
  const ports = await unscopedMeans(agents.join(';'), ['ifoututilization'], signal);
  return groups.map((group) => {
    const members = group.members.map((member) => ({
      ...member,
      utilization: ports.get(portKey(group.agent, member.ifindex))?.means.ifoututilization ?? null,
    }));
    const loads = members.flatMap((member) => member.utilization ?? []), busiest = Math.max(0, ...loads);
    const mean = loads.reduce((sum, load) => sum + load, 0) / loads.length;
    // The same rule as for the server's problems.
    const imbalanced = busiest >= 10 && Math.min(...loads) < busiest / 2;
    return {
      ...group,
      members,
      flows: undefined,
      imbalanced,
      imbalance: loads.length < 2 ? null : mean > 0 ? busiest / mean : 1,
    };
  }).sort((a, b) => Number(b.imbalanced) - Number(a.imbalanced));
}
