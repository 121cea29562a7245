// @ts-check
// Links, problems and load-sharing groups. For a fixed time range, their state comes from the recorded port counters.

import { isNumber } from '../format.js';
import { get } from './api.js';
import { portKey, portMeans } from './history.js';
import { loadHostsOf } from './hosts.js';
import { range, setServerTime } from './time-range.js';

/**
 * @typedef {{agent?: string, node?: string, ifindex?: string, port?: string, label?: string}} Location A port or a
 *   device. A LAG without a name has a `label`.
 */
/**
 * @typedef {Location & {status?: string, server?: boolean, members?: Location[], inUtilization?: number | null,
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

/** @param {Location} location */
export const keyOf = ({ agent, ifindex }) => portKey(agent, ifindex);

/**
 * The current links. With `agents`, those at these agents, including the cables of servers.
 * @param {string[] | null} agents @param {AbortSignal} signal @returns {Promise<Link[]>}
 */
export async function links(agents, signal) {
  if (agents?.length === 0) return [];
  const listed = [...new Set(agents)];
  const parameters = {
    brief: true,
    servers: agents ? true : undefined,
    agent: listed.length <= listedAgentsMax ? listed : undefined,
  };
  return Object.entries(await get('fabric/links/json', parameters, signal)).map(([name, { ends }]) => ({ name, ends }));
}

/** The other end of each link end, by `keyOf`. @param {Link[]} all @returns {Map<string, End | undefined>} */
export const peersOf = (all) =>
  new Map(all.flatMap(({ ends }) => ends.map((end, index) => [keyOf(end), ends[1 - index]])));

/**
 * All links between switches, with their state in the time range.
 * @param {AbortSignal} signal
 * @returns {Promise<Link[]>}
 */
export async function linksInRange(signal) {
  const all = await links(null, signal);
  if (range.isLive) return all;
  const ports = await portMeans('ALL', ['ifoperstatus', 'ifinutilization', 'ifoututilization'], signal);
  return all.map(({ name, ends }) => ({
    name,
    ends: ends.map((end) => {
      // A LAG may have no counters of its own.
      const members = (ports.has(keyOf(end)) ? [end] : end.members ?? []).map((member) =>
        ports.get(keyOf(member))?.means ?? {}
      );
      const [statuses, ...loads] = ['ifoperstatus', 'ifinutilization', 'ifoututilization'].map((metric) =>
        members.flatMap((means) => means[metric] ?? [])
      );
      const up = Math.max(...statuses),
        [ifinutilization, ifoututilization] = loads.map((all) =>
          all.length > 0 ? all.reduce((a, b) => a + b) / all.length : null
        );
      return {
        ...end,
        status: !isNumber(up) ? 'unknown' : up === 1 ? 'up' : 'down',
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

/** Of the busier direction, in percent. @param {Link} link */
export function utilizationOf(link) {
  const values = link.ends.flatMap((end) => [end.inUtilization ?? [], end.outUtilization ?? []].flat());
  return statusOf(link) === 'up' && values.length > 0 ? Math.max(...values) : null;
}

/**
 * @param {AbortSignal} signal
 * @returns {Promise<{complete: boolean, count: number, coverage: {topology: string, ports: number, links: number},
 *   problems: Problem[]}>}
 */
export async function currentProblems(signal) {
  const report = await get('fabric/problems/json', {}, signal);
  setServerTime(report.time);
  return report;
}

/** Counters remain for a while after an agent has stopped. @param {string} agent @param {AbortSignal} signal */
export const isSilent = async (agent, signal) =>
  (await get('fabric/problems/json', { kind: 'switch_silent' }, signal)).problems
    .some((/** @type {Problem} */ problem) => problem.location.agent === agent);

/**
 * The ECMP groups and LAGs of one agent, or of all.
 * @param {string | undefined} agent
 * @param {AbortSignal} signal
 * @returns {Promise<Group[]>}
 */
export async function loadSharingGroups(agent, signal) {
  /** @type {{groups: Group[], history?: {to?: number}}} */
  const { groups, history } = await get('fabric/ecmp/json', { node: agent, maxGroups: 10_000 }, signal);
  if (history?.to) setServerTime(history.to);
  if (range.isLive) return loadHostsOf(groups.slice(0, 100).flatMap((group) => group.flows ?? [])).then(() => groups);
  const ports = await portMeans(agent ?? 'ALL', ['ifoututilization'], signal);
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
