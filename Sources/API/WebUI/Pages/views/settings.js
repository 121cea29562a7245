// @ts-check
// Everything that users configure: destinations, alerts, mutes, labels and network names, and the state of NetBox.

import { showCurl } from '../frame.js';
import { lookUp } from '../data/names.js';
import { showAlerts } from '../components/alert-form.js';
import { showDestinations } from '../components/destination-form.js';
import { byId, notice, render } from '../components/elements.js';
import { showMutes } from '../components/mute-form.js';
import { showAddressGroups } from '../components/naming-forms.js';

showDestinations();
showAlerts();
showMutes();
showAddressGroups();

lookUp('incidents/json', { from: '-1s', brief: true, maxIncidents: 1 }).then((incidents) => {
  if (incidents?.durable !== false) return;
  render(
    byId('durability'),
    notice('Nothing survives a restart.', 'Start Weir with --data-dir to store settings and incidents.'),
  );
});

showCurl([
  ['Label rules', 'label/json'],
  ['Destinations', 'notification/json'],
  ['Mute a switch', 'mute/maintenance/json', { method: 'PUT', body: { switches: ['leaf1'], comment: 'upgrade' } }],
  ['Notify a destination', 'threshold/busy/json', {
    method: 'PUT',
    body: { metric: 'ifoututilization', value: 80, notify: ['noc'] },
  }],
]);
