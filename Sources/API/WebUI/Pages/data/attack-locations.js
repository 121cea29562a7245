// @ts-check
// Unlike other incidents, an attack has only the agent and the ifIndex of the port where it arrives.

import { loadNames } from './names.js';

/** Without the names, a page shows those numbers. @param {import('./incidents.js').Incident[]} incidents */
export const loadAttackLocations = (incidents) =>
  loadNames(incidents.filter(({ kind }) => kind === 'ddos_attack').map(({ location }) => location?.agent))
    .catch(() => {});
