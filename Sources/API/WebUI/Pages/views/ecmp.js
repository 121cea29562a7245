// @ts-check
// Whether uplinks and LAGs are balanced.

import { count } from '../format.js';
import { showCurl } from '../frame.js';
import { loadSharingGroups } from '../data/fabric-in-range.js';
import { range } from '../data/time-range.js';
import { pageURL, parameter } from '../data/urls.js';
import { byId, element, notice, render } from '../components/elements.js';
import { heatMap, shadeLegend } from '../components/heat-map.js';
import { pager } from '../components/pager.js';
import { refresh } from '../components/refresh.js';
import { textFilter } from '../components/text-filter.js';

const groups = heatMap(
  byId('groups-table'),
  () =>
    parameter('find') ? notice('No group matches the filter.') : notice(
      'No ECMP groups or LAGs are known.',
      'ECMP groups follow from the ',
      element('a', { href: pageURL('topology') }, 'topology'),
      ', and LAGs from LAG counters.',
    ),
);
render(byId('legend'), shadeLegend());

const pages = pager(byId('groups-table'), () => reload());
textFilter(byId('find'), pages.restart);

const reload = refresh(byId('balance'), async (signal) => {
  // The past needs the recorded counters of all ports of each switch.
  const maxGroups = range.isLive ? 100 : 30;
  const page = await loadSharingGroups({ search: parameter('find'), offset: pages.offset, maxGroups }, signal);
  groups.show(page.groups);
  pages.show(maxGroups, page.count);
  const listed = page.groups.filter((group) => group.imbalanced).length;
  const scope = page.groups.length < page.count ? ' on this page' : '';
  render(
    byId('summary'),
    page.count > 0 &&
      (range.isLive
        ? `${count(page.imbalancedCount ?? listed)} of ${count(page.count)} groups imbalanced; latest poll`
        : `${count(listed)} of ${count(page.groups.length)} groups${scope} imbalanced; mean of the range`),
  );
}, { interval: 5_000 });
showCurl([['ECMP groups and LAGs', 'fabric/ecmp/json']]);
