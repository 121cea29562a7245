// @ts-check
// Whether uplinks and LAGs are balanced.

import { count } from '../format.js';
import { showCurl } from '../frame.js';
import { loadSharingGroups } from '../data/fabric.js';
import { range } from '../data/time-range.js';
import { pageURL } from '../data/urls.js';
import { byId, element, notice, render } from '../components/elements.js';
import { heatMap, shadeLegend } from '../components/heat-map.js';
import { refresh } from '../components/refresh.js';

const groups = heatMap(
  byId('groups-table'),
  () =>
    notice(
      'No ECMP groups or LAGs are known.',
      'ECMP groups follow from the ',
      element('a', { href: pageURL('topology') }, 'topology'),
      ', and LAGs from LAG counters.',
    ),
);
render(byId('legend'), shadeLegend());

refresh(byId('balance'), async (signal) => {
  const all = await loadSharingGroups(undefined, signal);
  groups.show(all);
  render(
    byId('summary'),
    all.length > 0 &&
      `${count(all.filter((group) => group.imbalanced).length)} of ${count(all.length)} groups imbalanced; ${
        range.isLive ? 'latest poll' : 'mean of the range'
      }`,
  );
}, { interval: 5_000 });
showCurl([['ECMP groups and LAGs', 'fabric/ecmp/json']]);
