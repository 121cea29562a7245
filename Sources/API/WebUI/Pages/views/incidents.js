// @ts-check
// The one list of what went wrong in the time range. On request it includes configuration changes and threshold events.

import { write } from '../address.js';
import { count, counted, plain, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { Poll } from '../server.js';
import { get } from '../data/api.js';
import { loadAttackLocations } from '../data/attack-locations.js';
import { currentProblems } from '../data/fabric.js';
import { explorerState } from '../data/explorer-state.js';
import { topFlows } from '../data/flows.js';
import { changeText, eventsInRange, eventsPath, setBandScope } from '../data/incidents.js';
import { loadHostNames, loadNames } from '../data/names.js';
import { around, range } from '../data/time-range.js';
import { isPort, metricURL, pageURL, parameter, portURL } from '../data/urls.js';
import { currentVerdict } from '../components/current-verdict.js';
import { byId, element, link, muted, render } from '../components/elements.js';
import { incidentButtons } from '../components/incident-actions.js';
import { incidentList, incompleteness } from '../components/incident-table.js';
import { locationText } from '../components/mentions.js';
import { caveats, RangeChart } from '../components/range-chart.js';
import { refresh } from '../components/refresh.js';
import { textFilter } from '../components/text-filter.js';

/** @typedef {import('../components/incident-table.js').Entry} Entry */
/**
 * @typedef {{eventID: number, timestamp: number, thresholdID: string, metric: string, value: number, threshold: number,
 *   agent: string, dataSource: string, flowKey?: string}} ThresholdEvent
 */

const eventsMax = 500;
/** The events of further switches show an ifIndex, because names are loaded for all ports of a switch. */
const namedSwitchesMax = 50;
/** Limits the list to the events of one threshold. */
const threshold = parameter('threshold');

setBandScope({}, () => true);
const chart = new RangeChart(byId('chart'), 'Traffic', (value) => scaled(value, 'bit/s'));

refresh(byId('traffic'), async (signal) => {
  const result = await topFlows({ keys: [] }, signal),
    label = result.isLowerBound ? 'Lower bound of the total traffic' : 'Total traffic';
  chart.show(result, result.flows.map((flow) => ({ label, kind: 'line', colour: '--accent', values: flow.points })), {
    flows: { keys: [], mode: result.mode },
  });
  render(byId('traffic-note'), `${label}. `, caveats(result));
}, { interval: 10_000 });

/** @param {'change' | 'event'} kind @param {number} time @param {Partial<Entry>} details */
const moment = (kind, time, details) => /** @type {Entry} */ ({
  kind,
  severity: kind,
  state: 'resolved',
  start: time,
  end: time,
  ...details,
});

/** @param {import('../data/incidents.js').Change} change */
const changeEntry = (change) =>
  moment('change', change.time, {
    id: JSON.stringify(change),
    summary: changeText(change),
    url: pageURL('index', {}, around(change.time)),
  });

/** The page that shows the cause of an event at its moment. @param {ThresholdEvent} event @param {any} flows */
function eventURL({ timestamp, metric, agent, dataSource, flowKey }, flows) {
  const times = around(timestamp);
  if (Object.hasOwn(flows, metric)) return pageURL('flows', explorerState(flows[metric], flowKey), times);
  return isPort(dataSource) ? portURL(agent, dataSource, times) : metricURL(agent, dataSource, metric, times);
}

/** @param {AbortSignal} signal */
async function eventEntries(signal) {
  /** @type {[ThresholdEvent[], object]} */
  const [events, flows] = await Promise.all([
    get('events/json', { maxEvents: eventsMax, thresholdID: threshold }, signal),
    get('flow/json', {}, signal),
  ]);
  const { from, to } = range.interval;
  const shown = events.filter(({ timestamp }) => timestamp >= from && (range.isLive || timestamp < to));
  const agents = [...new Set(shown.map((event) => event.agent))];
  await loadNames(agents.slice(0, namedSwitchesMax));
  await loadHostNames(agents);
  return shown.map((event) => {
    const subject = event.flowKey ? `${event.metric} of ${event.flowKey}` : event.metric;
    return moment('event', event.timestamp, {
      id: String(event.eventID),
      summary: `${event.thresholdID}: ${subject} was ${plain(event.value)}, above ${plain(event.threshold)}`,
      // A total of the fabric has no location.
      location: event.agent === '0.0.0.0' ? undefined : { agent: event.agent, ifindex: event.dataSource },
      url: eventURL(event, flows),
    });
  });
}

/** @type {Entry[]} */
let all = [];
const matches = textFilter(byId('find'), show);
const list = incidentList(byId('incidents'), {
  limit: 50,
  buttons: (incident) => incidentButtons(incident, reload),
  empty: () => muted(parameter('find') ? 'Nothing matches the filter.' : 'Nothing to list in this time range.'),
});

function show() {
  const text = (/** @type {Entry} */ { severity, summary, state, location, muted }) =>
    `${severity} ${summary} ${state} ${locationText(location)} ${muted ? 'muted' : ''}`;
  list.show(all.filter((entry) => matches(text(entry))));
}

/** A checkbox whose state is a parameter of the page. @param {string} name */
function option(name) {
  const box = /** @type {HTMLInputElement} */ (byId(name));
  box.checked = threshold ? name === 'events' : Boolean(parameter(name));
  box.disabled = Boolean(threshold);
  box.addEventListener('change', () => {
    write({ [name]: box.checked }, { [name]: 'false' });
    reload();
  });
  return box;
}
const withChanges = option('changes'), withEvents = option('events');

/** @param {Entry[]} incidents */
function headline(incidents) {
  if (threshold) return [`Events of ${threshold}`, element('small', {}, link('all incidents', pageURL('incidents')))];
  const faults = incidents.filter((incident) => incident.severity !== 'info');
  const open = faults.filter((incident) => incident.state !== 'resolved');
  return [`${count(open.length)} open`, element('small', {}, `${count(faults.length - open.length)} resolved`)];
}

let suppressed = 0;
new Poll(60_000, async (/** @type {AbortSignal} */ signal) => {
  ({ suppressed } = await get('alerts/json', { limit: 0 }, signal));
});

const reload = refresh(byId('list'), async (signal) => {
  const [recorded, destinations] = await Promise.all([
    eventsInRange({}, signal, parameter('find').split(/[\s,]/)[0].slice(0, 60)),
    get('notification/json', {}, signal),
  ]);
  await loadAttackLocations(recorded.incidents);
  all = [
    ...threshold ? [] : recorded.incidents,
    ...withChanges.checked ? recorded.changes.map(changeEntry) : [],
    ...withEvents.checked ? await eventEntries(signal) : [],
  ];
  show();
  render(byId('summary'), headline(recorded.incidents));
  render(
    byId('caveats'),
    incompleteness(recorded),
    suppressed > 0 && ` Not listed: ${counted(suppressed, 'condition')} beyond the limit of open incidents.`,
    withEvents.checked && ` At most the latest ${eventsMax} events are listed.`,
    recorded.durable === false && ' Without --data-dir, the list begins at the last restart.',
    Object.keys(destinations).length === 0 &&
      [' Nobody is notified: add a destination in ', link('Settings', pageURL('settings')), '.'],
  );
  showCurl([
    ['Incidents and changes', eventsPath({})],
    ['Incidents that notify a destination', 'alerts/json'],
    ['Threshold events (long poll)', 'events/json?maxEvents=10&timeout=60'],
  ]);
  // The check of a large fabric takes seconds, so the list does not wait for it.
  render(byId('verdict'), !threshold && currentVerdict(await currentProblems(signal), recorded.incidents));
}, { isTimed: false });
