// @ts-check
// What happened in the time range: incidents and configuration changes, the latest first.

import { counted, dateTime, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { topFlows } from '../data/flows.js';
import { changeText, eventsInRange, eventsPath, incompleteness } from '../data/incidents.js';
import { around, range } from '../data/time-range.js';
import { incidentURL, pageURL } from '../data/urls.js';
import { exported, table, timeColumn, viewColumn, wide } from '../components/columns.js';
import { badge, byId, element, notice, render, sentence } from '../components/elements.js';
import { outcomeText } from '../components/incident-table.js';
import { severityBadge } from '../components/problem-table.js';
import { caveats, RangeChart } from '../components/range-chart.js';
import { refresh } from '../components/refresh.js';
import { spanBars } from '../components/spans.js';
import { textFilter } from '../components/text-filter.js';

/**
 * @typedef {{id: string, severity: string, summary: string, start: number, end?: number, outcome: string, url: string}}
 *   Entry
 */

const chart = new RangeChart(byId('chart'), 'Traffic', (value) => scaled(value, 'bit/s'));

refresh(byId('traffic'), async (signal) => {
  const result = await topFlows({ keys: [] }, signal),
    label = result.isLowerBound ? 'Lower bound of the total traffic' : 'Total traffic';
  chart.show(result, result.flows.map((flow) => ({ label, kind: 'line', colour: '--accent', values: flow.points })), {
    flows: { keys: [], mode: result.mode },
  });
  render(byId('traffic-note'), `${label}. `, caveats(result));
}, { interval: 10_000 });

const matches = textFilter(byId('find'), show);
/** @type {Entry[]} */
let all = [];
/** @type {import('../components/columns.js').Table<Entry>} */
const entries = table(byId('entries'), {
  label: 'Timeline',
  key: (entry) => entry.id,
  sort: { column: 0, isDescending: true },
  limit: 50,
  columns: [
    timeColumn('Start', (entry) => entry.start),
    viewColumn('Severity', (entry) => entry.severity, (entry) => severityBadge(entry.severity)),
    viewColumn(
      'Event',
      (entry) => entry.summary,
      (entry) => element('a', { href: entry.url }, sentence(entry.summary)),
    ),
    wide(
      viewColumn(
        'State',
        (entry) => entry.outcome,
        ({ outcome }) => outcome && badge(outcome, outcome === 'failing' ? 'bad' : ''),
      ),
    ),
    wide(
      viewColumn('In the time range', undefined, ({ start, end, severity }) =>
        spanBars(
          range.interval,
          [{ from: start, to: end ?? Infinity, kind: severity }],
          `${dateTime(start)} – ${end ? dateTime(end) : 'now'}`,
        )),
    ),
    exported(timeColumn('End', (entry) => entry.end)),
  ],
  empty: () =>
    notice(
      all.length > 0 ? 'Nothing matches the filter.' : 'No incidents or changes were recorded in this time range.',
    ),
});

function show() {
  entries.show(all.filter(({ severity, summary, outcome }) => matches(`${severity} ${summary} ${outcome}`)));
}

refresh(byId('events'), async (signal) => {
  const events = await eventsInRange({}, signal), { incidents, changes } = events;
  all = [
    ...incidents.map((incident) => ({ ...incident, outcome: outcomeText(incident), url: incidentURL(incident.id) })),
    ...changes.map((change) => ({
      id: JSON.stringify(change),
      severity: 'change',
      summary: changeText(change),
      start: change.time,
      end: change.time,
      outcome: '',
      url: pageURL('index', {}, around(change.time)),
    })),
  ];
  show();
  render(
    byId('summary'),
    `${counted(events.count, 'incident')} and ${counted(changes.length, 'change')} to Weir’s configuration`,
  );
  render(
    byId('caveats'),
    incompleteness(events),
    events.durable === false && ' Without --data-dir, the timeline begins at the last restart.',
  );
  showCurl([['Incidents and changes', eventsPath({})]]);
}, { interval: 5_000, isTimed: false });
