// @ts-check
// Whether anything is wrong with a cluster, and what to do: the worst first.

import { count, counted, duration } from '../format.js';
import { element, notice, sentence, verdict } from './elements.js';
import { leaderlessCause, leaderlessEffects, leaderlessHeadline } from './leader-notice.js';

/** @typedef {{name: string, role?: string, state: string, error?: string, lagMs?: number, aheadMs?: number}} Node */
/** @typedef {{id: string, severity: string, summary: string}} Problem */
/** @typedef {HTMLElement | false} Verdict */

/** A leader and a standby. */
const redundantCount = 2;
/** Unit: milliseconds. */
const lagMax = 1_000;
const namesMax = 5;

/** @param {Node[] | undefined} nodes @param {string} state */
const inState = (nodes, state) => (nodes ?? []).filter((node) => node.state === state);

/** @param {string[]} names */
function listed(names) {
  const others = names.length > namesMax ? ` and ${names.length - namesMax} more` : '';
  return names.slice(0, namesMax).join(', ') + others;
}

/** Such as "worker-1 is". @param {Node[]} nodes */
const subject = (nodes) => `${listed(nodes.map((node) => node.name))} ${nodes.length === 1 ? 'is' : 'are'}`;

/** @param {any} cluster @returns {Verdict[]} */
function outages(cluster) {
  const hasIngest = cluster.members.some((/** @type {Node} */ node) => node.role === 'ingest' && node.state !== 'gone');
  return [
    cluster.missingShards > 0 && verdict(
      'bad',
      `${count(cluster.missingShards)} of ${count(cluster.shards)} shards are missing.`,
      'Results exclude their agents until a worker takes them over. Start a worker, or check why it cannot join.',
    ),
    cluster.shards === 0 && verdict(
      'bad',
      'The shards are not assigned yet.',
      'Queries fail until enough workers (--min-workers) have joined. Start them, or check their logs.',
    ),
    cluster.frozen && verdict(
      'bad',
      'The shard map is frozen.',
      sentence(`Too many workers became unresponsive at once: ${listed(cluster.awaitedWorkers)}. `),
      'Restart failed workers under the same names. ',
      `Otherwise their shards fail over in ${count(cluster.awaitedSeconds)} seconds.`,
    ),
    !hasIngest && verdict(
      'bad',
      'No ingest node is running, so no sFlow is received.',
      'Start weir ingest, or check why it cannot join.',
    ),
  ];
}

/** @param {any} cluster @returns {Verdict} */
function failedCoordinators(cluster) {
  const gone = inState(cluster.coordinators, 'gone');
  if (gone.length === 0) return false;
  const hasStandby = inState(cluster.coordinators, 'up').length >= redundantCount;
  return verdict(
    hasStandby ? 'warn' : 'bad',
    `${subject(gone)} down${hasStandby ? '' : ', and the leader has no standby'}.`,
    hasStandby ? 'The leader still has a standby. ' : 'If the leader fails too, alerts and DDoS protection stop. ',
    'Restart or replace each failed coordinator. If it is running, check its connectivity to the leader and the store.',
  );
}

/** @param {any} cluster @returns {Verdict[]} */
function failedMembers(cluster) {
  const gone = inState(cluster.members, 'gone'), late = inState(cluster.members, 'late');
  const hasLostWorker = gone.some((node) => node.role === 'worker');
  const hasLostIngest = gone.some((node) => node.role === 'ingest');
  return [
    gone.length > 0 && verdict(
      hasLostIngest ? 'bad' : 'warn',
      `${subject(gone)} down.`,
      hasLostWorker && cluster.missingShards === 0 && 'All shards are available on other workers. ',
      hasLostIngest && 'Datagrams that are sent to a failed ingest node are lost. ',
      'Restart or replace each failed node. If it is running, check its log and its connectivity to the leader.',
    ),
    late.length > 0 &&
    verdict('warn', `${subject(late)} late with heartbeats.`, 'If this persists, check the CPU load and the network.'),
  ];
}

/** @param {any} cluster @returns {Verdict[]} */
function impairedMembers(cluster) {
  const up = inState(cluster.members, 'up');
  const lagging = up.filter((node) => (node.lagMs ?? 0) > lagMax);
  const skewed = up.filter((node) => node.aheadMs);
  return [
    ...up.filter((node) => node.error).slice(0, namesMax).map((node) =>
      verdict('warn', `${node.name} reports an error.`, sentence(`${node.error}. See its log.`))
    ),
    lagging.length > 0 &&
    verdict('warn', `${subject(lagging)} lagging.`, 'If this persists, add workers or give them more CPUs.'),
    skewed.length > 0 &&
    verdict('warn', `${subject(skewed)} using a wrong clock.`, 'Synchronize the clocks of all nodes with NTP.'),
  ];
}

/** @param {any} cluster @returns {Verdict[]} */
function refusals(cluster) {
  /** @type {{name: string, message: string, firstSeenMs: number, persistent: boolean}[]} */
  const nodes = cluster.refusedNodes ?? [];
  return nodes.filter((node) => node.persistent).slice(0, namesMax).map(({ name, message, firstSeenMs }) =>
    verdict('bad', `The node ${name} has been refused for ${duration(firstSeenMs)}.`, element('bdi', {}, message))
  );
}

/** Those that the lists of nodes do not explain. @param {any} cluster @param {Problem[]} problems */
function furtherProblems(cluster, problems) {
  /** @type {Record<string, boolean>} */
  const isExplained = {
    'collector_down:coordinators': inState(cluster.coordinators, 'gone').length > 0,
    'collector_down:placement': cluster.colocatedShards > 0,
    'collector_down:workers': inState(cluster.members, 'gone').length > 0,
  };
  return problems.filter(({ id }) => !isExplained[id]).map(({ id, severity, summary }) =>
    verdict(
      severity === 'critical' ? 'bad' : 'warn',
      `${summary}.`,
      severity === 'critical' || id === 'collector_down:links'
        ? 'Run weir doctor for a diagnosis.'
        : 'Restart or replace each failed node. If you have removed it on purpose, close the incident.',
    )
  );
}

/** @param {any} cluster */
function lostRedundancy({ unreplicatedShards, colocatedShards, shardMap }) {
  if (colocatedShards > 0 && shardMap.every((/** @type {string[]} */ owners) => owners.length > 1)) {
    return verdict(
      'warn',
      `${count(colocatedShards)} shards have both replicas on one machine.`,
      'Its failure would lose their state. Replicas move as soon as a worker runs on another machine.',
    );
  }
  return verdict(
    'warn',
    `${count(unreplicatedShards)} shards have no replica.`,
    'Another worker failure would lose their state. Replicas are rebuilt as soon as two workers are up.',
  );
}

/** States that usually end by themselves. @param {any} cluster @param {Problem[] | null} problems */
function transitions(cluster, problems) {
  const unknown = inState(cluster.coordinators, 'unknown');
  return [
    cluster.warmingShards > 0 && notice(
      `${count(cluster.warmingShards)} shards are warming up.`,
      'They started without state; rates are available after the second counter sample from each agent.',
    ),
    cluster.unreplicatedShards > 0 && lostRedundancy(cluster),
    unknown.length > 0 &&
    verdict(
      '',
      `${subject(unknown)} not connected to the leader.`,
      'This is normal for a few seconds after a start or a failover.',
    ),
    !problems && notice('The checks of Weir itself are unavailable.', 'If this persists, run weir doctor.'),
  ];
}

/** @param {any} cluster */
function healthy(cluster) {
  const coordinatorCount = inState(cluster.coordinators, 'up').length;
  const workerCount = inState(cluster.members, 'up').filter((member) => member.role === 'worker').length;
  return verdict(
    'good',
    'The cluster is healthy.',
    `All ${counted(cluster.shards, 'shard')} are available. `,
    coordinatorCount === 1 && 'It has a single coordinator; start a second one for high availability. ',
    cluster.replicas === 1 && 'Shards have no replicas; with --replicas 2, a worker failure loses no state.',
    cluster.replicas > 1 && workerCount === 1 && 'It has a single worker; start a second one for replicas.',
    cluster.colocatedShards > 0 &&
      'It runs on a single machine, so its replicas protect only against process failures.',
  );
}

/**
 * @param {any} cluster the response of `/cluster/json`
 * @param {Problem[] | null} problems those of the kind `collector_down`; null if they are unknown
 */
export function clusterVerdicts(cluster, problems) {
  if (cluster.role === 'serve') {
    return notice(
      'This server is not part of a cluster.',
      'weir serve runs all shards in a single process. To scale out, run weir coordinator, weir worker and weir ingest.',
    );
  }
  const found = [
    ...outages(cluster),
    failedCoordinators(cluster),
    ...refusals(cluster),
    ...failedMembers(cluster),
    ...furtherProblems(cluster, problems ?? []),
    ...impairedMembers(cluster),
    ...transitions(cluster, problems),
  ].filter(Boolean);
  return found.length > 0 ? found : healthy(cluster);
}

/** @param {any} cluster the member `cluster` of the status 503 of `/cluster/json` */
export const leaderlessVerdicts = (cluster) => [
  verdict(
    'bad',
    leaderlessHeadline(cluster),
    element('p', {}, leaderlessCause(cluster), cluster.noLeader.advice),
    cluster.noLeader.error && element('p', {}, 'Error: ', sentence(cluster.noLeader.error)),
    element('p', {}, leaderlessEffects(cluster), ' Running workers continue to receive sFlow and to serve queries.'),
  ),
  ...refusals(cluster),
];
