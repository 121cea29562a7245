// @ts-check
// The banner of a coordinator that has no leader: why, and what that affects.

import { duration } from '../format.js';
import { request } from '../server.js';
import { pageURL } from '../data/urls.js';
import { element, render, sentence } from './elements.js';
import { currentPage } from './navigation.js';

/** @typedef {{message: string, advice: string, sinceMs: number, monitoredBy?: string}} LeaderAbsence */
/** @typedef {{name: string, noLeader: LeaderAbsence}} LeaderlessCluster */

export const leaderNotice = element('div', { id: 'no-leader', class: 'notice bad', role: 'status', hidden: true });

/** @param {LeaderlessCluster} cluster */
export const leaderlessEffects = ({ noLeader: { monitoredBy } }) =>
  monitoredBy
    ? `${monitoredBy} still sends alerts and detects attacks, but no changes are accepted here.`
    : 'Without a leader, Weir sends no alerts, detects no attacks and accepts no changes.';

/** @param {LeaderlessCluster} cluster */
export const leaderlessHeadline = ({ name, noLeader }) =>
  `${name} has had no leader for ${duration(noLeader.sinceMs)}.`;

/** @param {LeaderlessCluster} cluster */
export const leaderlessCause = ({ noLeader: { message } }) =>
  sentence(`${message[0].toUpperCase()}${message.slice(1)}. `);

/** @returns {Promise<LeaderlessCluster | null>} what the coordinator knows, if it has no leader */
export async function findLeaderAbsence() {
  const response = await request('cluster/json', { signal: AbortSignal.timeout(15_000) });
  return response.status === 503 ? (await response.json()).cluster ?? null : null;
}

/** @param {LeaderlessCluster | null} cluster */
export function showLeaderAbsence(cluster) {
  // That page begins with the same text.
  leaderNotice.hidden = !cluster || currentPage === 'cluster';
  if (!cluster) return;
  render(
    leaderNotice,
    element('strong', {}, sentence(leaderlessHeadline(cluster))),
    ' ',
    leaderlessCause(cluster),
    `${leaderlessEffects(cluster)} `,
    element('a', { href: pageURL('cluster') }, 'Details'),
  );
}
