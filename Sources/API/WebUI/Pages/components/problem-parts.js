// @ts-check
// How a problem or an incident is shown in any list: its kind, its severity, its page and its origin.

import { jobURL, pageURL, portURL } from '../data/urls.js';
import { isOfJob } from '../data/incidents.js';
import { badge, element } from './elements.js';
import { locationLinks } from './mentions.js';

/** @typedef {import('../data/fabric.js').Problem} Problem */

/** @type {Record<string, string>} */
const levels = { critical: 'bad', warning: 'warn' };

/** `PFC pause` for `pfc_pause`. @param {string} kind */
export const kindText = (kind) => kind.replaceAll('_', ' ').replace(/\b(pfc|ecmp|lag)\b/, (word) => word.toUpperCase());

/** @param {string} severity */
export const severityBadge = (severity) => badge(severity, levels[severity] ?? '');

/** @param {{kind: string, severity: string}} problem */
export const isLostNode = ({ kind, severity }) => kind === 'collector_down' && severity === 'warning';

/** @param {Problem} problem @param {import('../data/urls.js').Range} [times] */
export function problemURL({ kind, severity, location }, times) {
  const { agent, ifindex } = location ?? {};
  if (isLostNode({ kind, severity })) return pageURL('cluster');
  const isAboutWeir = ['collector_down', 'workload_source_down', 'history_storage_failing', 'netbox_failing'].includes(
    kind,
  );
  if (isAboutWeir) return pageURL('health', {}, times);
  if (isOfJob({ kind })) return jobURL(location.node ?? '', times);
  if (kind === 'ddos_attack') return pageURL('protection');
  if (!agent && kind === 'threshold') return pageURL('incidents', { events: true }, times);
  if (!agent || kind === 'miscabling') return pageURL('topology', {}, times);
  return portURL(agent, ifindex, times);
}

/** Where PFC pauses start. @param {Problem} problem */
export const originNote = ({ origin }) =>
  origin &&
  element(
    'div',
    { class: 'origin' },
    origin.sender === 'neighbor' ? 'Origin: the device attached to ' : 'Origin: congestion at ',
    locationLinks(origin),
  );
