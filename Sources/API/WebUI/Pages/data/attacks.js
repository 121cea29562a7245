// @ts-check
// DDoS attacks as `/protection/attacks/json` reports them, in words.

import { addressText } from './addresses.js';

/** @typedef {{packets: number, bits: number, sources: number, error?: number}} Load */
/** @typedef {{route?: object, match?: object, then?: object}} Mitigation */
/**
 * @typedef {{name: string, target: string, kind: string, group: string, scope: string, began: number, seen: number,
 *   peak: Load, usual?: Load, actions: {time: number, action: string, routers: string[]}[], moments: number[][]}}
 *   PastAttack
 */
/**
 * @typedef {PastAttack & {now: Load, state: string, reason?: string, needsApproval: boolean, ignored: boolean, routers:
 *   string[], mitigations: Mitigation[], senders: {address: string, share: number, country?: string, network?:
 *   string}[], warning?: string}} Attack
 */

/** @param {PastAttack} attack */
export const targetText = ({ scope, target, group }) => scope === 'group' ? `group ${group}` : addressText(target);

/** @param {PastAttack} attack */
export const attackTitle = (attack) =>
  `${attack.kind} ${attack.scope === 'outgoing' ? 'from' : 'to'} ${targetText(attack)}`;

/** A mitigation is active only if a router has it. @param {Attack} attack */
export const isMitigated = ({ state, routers }) => state === 'active' && routers.length > 0;

/** @param {Attack} attack @returns {[text: string, level: string]} */
export function stateOf(attack) {
  if (isMitigated(attack)) return ['active', attack.reason ? 'warn' : 'good'];
  if (attack.needsApproval) return ['awaiting approval', 'warn'];
  if (attack.ignored) return ['ignored', ''];
  /** @type {Record<string, [string, string]>} */
  const states = {
    watching: ['alert only', 'warn'],
    waiting: ['advertising', 'warn'],
    active: ['delegated', 'warn'],
    impossible: ['not possible', 'bad'],
  };
  return states[attack.state] ?? ['not active', 'bad'];
}
